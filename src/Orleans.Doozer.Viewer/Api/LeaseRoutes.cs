using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The routes that grant, renew and revoke leases. Files attached to a lease are deleted when it expires.</summary>
internal sealed class LeaseRoutes(ViewerNode node)
{
    private const int OwnerMax = 200;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/lease", GrantAsync).WithMetadata(AccessRequirement.WriteFiles);
        routes.MapPut("/api/lease", RenewAsync).WithMetadata(AccessRequirement.WriteFiles);
        routes.MapDelete("/api/lease", RevokeAsync).WithMetadata(AccessRequirement.WriteFiles);
    }

    /// <summary>Returns what a written file is bound to: a lease, a TTL in seconds, or nothing.</summary>
    /// <exception cref="ViewerException">The parameters are invalid, or both are set.</exception>
    public static LeaseId Choose(string? lease, double? ttl)
    {
        if (ttl is not { } seconds)
        {
            return lease is null ? LeaseId.None : Parse(lease);
        }

        if (lease is not null)
        {
            throw ViewerException.BadRequest("a file cannot have both a lease and a ttl; leave one out");
        }

        if (seconds is not (> 0 and < int.MaxValue) || !Expiry.IsValid(TimeSpan.FromSeconds(seconds)))
        {
            throw ViewerException.BadRequest($"ttl must be a number of seconds, {Expiry.Range}");
        }

        return LeaseId.ExpiringAfter(TimeSpan.FromSeconds(seconds));
    }

    /// <exception cref="ViewerException">The text is not a lease ID.</exception>
    private static LeaseId Parse(string? text) => LeaseId.TryParse(text, out var lease)
        ? lease
        : throw ViewerException.BadRequest("invalid lease ID; use the ID that POST /api/lease returned");

    private async Task GrantAsync(HttpContext context, double? seconds, string? owner)
    {
        var serving = node.Require(context);
        var time = TimeSpan.FromSeconds(double.IsFinite(seconds ?? 30) ? Math.Clamp(seconds ?? 30, 0, LeaseFile.LongestMs) : 0);
        if (time.TotalMilliseconds is < LeaseFile.ShortestMs or > LeaseFile.LongestMs || owner is { Length: > OwnerMax })
        {
            throw ViewerException.BadRequest(
                $"seconds must be between {LeaseFile.ShortestMs / 1000} and {LeaseFile.LongestMs / 1000}, "
                + $"and owner must have at most {OwnerMax} characters");
        }

        var lease = LeaseId.Create();
        var content = LeaseFile.Format(time, owner ?? $"{context.Connection.RemoteIpAddress}");
        _ = await StoreWriter.WriteAsync(context, serving, [new(lease.Path, 0, content)], [])
            ?? throw ViewerException.Unavailable("the lease was not granted; retry");
        await AnswerAsync(context, lease, (int)time.TotalMilliseconds);
    }

    private async Task RenewAsync(HttpContext context, string? lease)
    {
        var id = Parse(lease);
        var reply = await node.Require(context).Store.RequestLeasesAsync(new LeaseRequest([id], Prolong: true));
        if (reply.Status.Error != DoozerErrorCode.None)
        {
            throw ViewerException.From(reply.Status.Error, reply.Status.Detail);
        }

        await (reply.RemainingMs[0] >= 0 ? AnswerAsync(context, id, reply.RemainingMs[0]) : throw LeaseNotFound(id));
    }

    private async Task RevokeAsync(HttpContext context, string? lease)
    {
        var (serving, id) = (node.Require(context), Parse(lease));
        var view = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
        var file = view.GetEntry(id.Path) ?? throw LeaseNotFound(id);
        _ = await StoreWriter.WriteAsync(context, serving, [new(id.Path, file.Revision.Value, null)], [])
            ?? throw LeaseNotFound(id);
        await AnswerAsync(context, id, 0);
    }

    private static ViewerException LeaseNotFound(LeaseId lease) =>
        ViewerException.NotFound($"the lease {lease} has expired or was revoked, and its files were deleted");

    private static Task AnswerAsync(HttpContext context, LeaseId lease, int leftMs) =>
        context.Response.WriteAsJsonAsync(
            new LeaseResult($"{lease}", leftMs), ViewerJson.Shapes.LeaseResult, cancellationToken: context.RequestAborted);
}
