using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>A change of one file that says what it replaces.</summary>
/// <param name="Path">The file.</param>
/// <param name="Revision">The revision that it has; 0 when there is none.</param>
/// <param name="Value">What it is to hold; null deletes it.</param>
/// <param name="Lease">With what it vanishes.</param>
internal sealed record FileChange(string Path, long Revision, ReadOnlyMemory<byte>? Value, LeaseId Lease = default);

/// <summary>Writes, in one step with the comparison, so that nobody comes in between; all changes or none.</summary>
internal static class StoreWriter
{
    /// <summary>Once sent it is carried out, whether the caller waits or not.</summary>
    /// <param name="context">Whose request it is.</param>
    /// <param name="serving">The node.</param>
    /// <param name="changes">What to change.</param>
    /// <param name="checks">Revisions of other files on which it rests.</param>
    /// <returns>The revision; null when one of the files has another one, and nothing was changed.</returns>
    /// <exception cref="ViewerException">It was refused.</exception>
    public static async Task<long?> WriteAsync(
        HttpContext context, ServingNode serving, IReadOnlyList<FileChange> changes, IReadOnlyList<(string Path, long Revision)> checks)
    {
        var caller = TokenLimits.CallerOf(context);
        List<TransactionWrite> writes =
        [
            .. changes.Select(static change => new TransactionWrite
            {
                Kind = (int)(change.Value is null ? WriteKind.Delete : WriteKind.Set),
                Path = change.Path,
                Value = ByteString.CopyFrom((change.Value ?? default).Span),
                Lease = change.Lease.Value,
            }),
        ];
        if (caller.Token is { } token)
        {
            changes.Select(static change => change.Path).ToList().ForEach(context.RequireWrite);
            checks.Select(static check => check.Path).ToList().ForEach(context.RequireRead);
            TokenLimits.Require(await LeaseOwners.ClaimAsync(token, serving.Store, writes, context.RequestAborted));
        }

        DoozerCompare[] compares = [.. changes.Select(static change => (change.Path, change.Revision)).Concat(checks).Select(static seen => new DoozerCompare(seen.Path, CompareKind.At, new(seen.Revision)))];
        var transaction = new DoozerTransaction(
            compares, [.. writes.Select(static write => new DoozerWrite((WriteKind)write.Kind, write.Path, write.Value.Memory, new(write.Lease)))], []);
        var address = $"{context.Connection.RemoteIpAddress}";
        var request = new WriteRequest(serving.Store.NewRequestId(), transaction, By: caller.Token is { Token: var name } ? $"{address} with the access token '{name}'" : $"{address} in the web UI")
        {
            Author = caller.Token is { Token: { } holder } ? AuthorName.OfToken(holder) : AuthorName.OfWebView(address),
        };
        var reply = await serving.Store.WriteAsync(request, CancellationToken.None);
        return reply.Error switch
        {
            DoozerErrorCode.None => reply.Revision.Value,
            DoozerErrorCode.RevisionMismatch or DoozerErrorCode.IsDirectory or DoozerErrorCode.NotDirectory => null,
            var error => throw ViewerException.From(error, reply.Detail),
        };
    }

    /// <exception cref="ViewerException">The value is too large.</exception>
    public static void RequireSize(ServingNode serving, long bytes)
    {
        if (bytes > serving.Options.MaxValueBytes)
        {
            throw new ViewerException(
                StatusCodes.Status413PayloadTooLarge, "limit", $"the write is too large: its values total {bytes} bytes, and the limit is {serving.Options.MaxValueBytes}");
        }
    }
}
