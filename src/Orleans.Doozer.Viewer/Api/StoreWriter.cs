using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Operations.Rollback;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>A conditional change of one file.</summary>
/// <param name="Path">The file's path.</param>
/// <param name="Revision">The expected revision, or 0 if the file must not exist.</param>
/// <param name="Value">The new value, or null to delete the file.</param>
/// <param name="Lease">The lease to attach the file to.</param>
internal sealed record FileChange(string Path, long Revision, ReadOnlyMemory<byte>? Value, LeaseId Lease = default);

/// <summary>Writes files with an atomic compare-and-swap: either all changes are applied, or none.</summary>
internal static class StoreWriter
{
    /// <summary>Commits the result of <see cref="ToTransaction"/>.</summary>
    public static Task<long?> WriteAsync(
        HttpContext context, ServingNode serving, IReadOnlyList<FileChange> changes,
        IReadOnlyList<(string Path, long Revision)> checks) => WriteAsync(context, serving, ToTransaction(changes, checks));

    /// <summary>Commits a transaction. Once submitted, the write continues even if the client disconnects.</summary>
    /// <returns>The new revision, or null if there was a conflict and nothing was changed.</returns>
    /// <exception cref="ViewerException">The write was rejected.</exception>
    public static async Task<long?> WriteAsync(HttpContext context, ServingNode serving, DoozerTransaction transaction)
    {
        var token = TokenAuthorization.CallerOf(context).Token;
        var request = new WriteRequest(serving.Store.NewRequestId(), transaction)
        {
            By = DenialAudit.IdentityOf(context),
            Author = AuthorOf(context),
        };
        if (token is not null)
        {
            (request, var denial) = await token.AuthorizeAsync(request, serving.Store, context.RequestAborted);
            TokenAuthorization.Require(denial);
        }

        var reply = await token.SubmitAsync(request, serving.Store);
        if (reply.RetryAfterMs > 0)
        {
            context.Response.Headers.RetryAfter = $"{(reply.RetryAfterMs + 999L) / 1000}";
        }

        return reply.Error switch
        {
            DoozerErrorCode.None => reply.Revision.Value,
            DoozerErrorCode.LeaseEnded when !transaction.Then.Any(HasLeaseFile) =>
                throw ViewerException.BadRequest(Expiry.Unsupported),
            var error when RollbackPlan.IsConflict(error) => null,
            var error => throw ViewerException.From(error, reply.Detail),
        };
    }

    /// <summary>Creates a transaction that requires the expected revisions of the changed and the checked files.</summary>
    public static DoozerTransaction ToTransaction(
        IReadOnlyList<FileChange> changes, IEnumerable<(string Path, long Revision)> checks)
    {
        var compares = changes.Select(static change => (change.Path, change.Revision)).Concat(checks)
            .Select(static seen => new DoozerCompare(seen.Path, CompareKind.At, new(seen.Revision)));
        var writes = changes.Select(static change => new DoozerWrite(
            change.Value is null ? WriteKind.Delete : WriteKind.Set, change.Path, change.Value ?? default, change.Lease));
        return new([.. compares], [.. writes], []);
    }

    /// <summary>Returns the author that is recorded with the changes of a request.</summary>
    public static string AuthorOf(HttpContext context) => TokenAuthorization.CallerOf(context).Token?.Token is { } token
        ? AuthorName.OfToken(token)
        : AuthorName.OfWebUi($"{context.Connection.RemoteIpAddress}");

    private static bool HasLeaseFile(DoozerWrite write) => !write.Lease.IsNone && !Expiry.Contains(write.Lease);

    /// <summary>Writes the <see cref="OrleansFiles.RepairFence"/> of each storage with unique keys, as far as the caller may.</summary>
    public static async Task MarkRepairAsync(HttpContext context, ServingNode serving, IEnumerable<RollbackChange> changes)
    {
        foreach (var storage in changes.Select(static change => OrleansFiles.FindStorage(change.Path)).OfType<string>().Distinct())
        {
            var fence = OrleansFiles.RepairFence(storage);
            if (serving.Store.Current.Stat(OrleansFiles.FenceDirectory(storage)).IsDirectory && context.MayWrite([fence]))
            {
                await WriteAsync(context, serving, new([], [new(WriteKind.Set, fence)], []));
            }
        }
    }
}
