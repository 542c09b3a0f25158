using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Access;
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
        var token = TokenLimits.CallerOf(context).Token;
        var request = CreateRequest(context, serving, token?.Token, ToTransaction(changes, checks));
        if (token is not null)
        {
            (request, var denial) = await token.AuthorizeAsync(request, serving.Store, context.RequestAborted);
            TokenLimits.Require(denial);
        }

        var reply = await serving.Store.WriteAsync(request, CancellationToken.None);
        return reply.Error switch
        {
            DoozerErrorCode.None => reply.Revision.Value,
            DoozerErrorCode.RevisionMismatch or DoozerErrorCode.IsDirectory or DoozerErrorCode.NotDirectory => null,
            var error => throw ViewerException.From(error, reply.Detail),
        };
    }

    private static DoozerTransaction ToTransaction(
        IReadOnlyList<FileChange> changes, IEnumerable<(string Path, long Revision)> checks)
    {
        var compares = changes.Select(static change => (change.Path, change.Revision)).Concat(checks)
            .Select(static seen => new DoozerCompare(seen.Path, CompareKind.At, new(seen.Revision)));
        var writes = changes.Select(static change => new DoozerWrite(
            change.Value is null ? WriteKind.Delete : WriteKind.Set, change.Path, change.Value ?? default, change.Lease));
        return new([.. compares], [.. writes], []);
    }

    private static WriteRequest CreateRequest(
        HttpContext context, ServingNode serving, string? token, DoozerTransaction transaction)
    {
        var address = $"{context.Connection.RemoteIpAddress}";
        return new(serving.Store.NewRequestId(), transaction)
        {
            By = token is null ? $"{address} in the web UI" : $"{address} with the access token '{token}'",
            Author = token is null ? AuthorName.OfWebView(address) : AuthorName.OfToken(token),
        };
    }
}
