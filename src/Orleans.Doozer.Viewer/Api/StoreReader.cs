using Microsoft.AspNetCore.Http;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Validates read parameters and reads the state that a request specifies.</summary>
internal static class StoreReader
{
    /// <summary>Returns at least a path and everything below it, as of a revision that this node has applied.</summary>
    /// <exception cref="ViewerException">The revision has been compacted or does not exist yet.</exception>
    public static async Task<StoreView> ReadAsync(
        ServingNode serving, string scope, long wanted, CancellationToken cancellationToken)
    {
        var current = serving.Store.Current;
        if (wanted == current.Revision.Value)
        {
            return current;
        }

        if (wanted < 1 || wanted > current.Revision.Value)
        {
            throw ViewerException.BadRequest($"the revision must be between 1 and {current.Revision}");
        }

        try
        {
            return await serving.Store.ReadWithinAsync(scope, DoozerRead.At(new(wanted)), cancellationToken);
        }
        catch (DoozerTooLateException exception)
        {
            throw TooLate(serving, scope, exception.Message);
        }
    }

    /// <summary>Returns a file as of a revision, or null if it did not exist, and its lease if that is still known. The revision
    /// may precede the history if the file did not change between that revision and the start of the history.</summary>
    /// <exception cref="ViewerException">The file's state at that revision is no longer known.</exception>
    public static async Task<(DoozerEntry? File, LeaseId Lease)> FindStateAsync(
        ServingNode serving, string path, long revision, CancellationToken cancellationToken)
    {
        try
        {
            var view = await ReadAsync(serving, path, revision, cancellationToken);
            return (view.GetEntry(path), view.LeaseOf(path));
        }
        catch (ViewerException refusal) when (refusal.Status == StatusCodes.Status410Gone)
        {
            var oldest = ChangeLog.CompleteFrom(serving.Store, path);
            var current = serving.Store.Current;
            var first = await ChangeLog
                .ReadRangeAsync(serving.Store, path, oldest, current.Revision, skipCompacted: false, cancellationToken)
                .FirstOrDefaultAsync(cancellationToken);
            var before = first is null ? current.GetEntry(path) : first.Previous;
            if (before?.Revision.Value <= revision || (before is null && first is not null && revision == oldest.Value - 1))
            {
                return (before, LeaseId.None);
            }

            throw;
        }
    }

    /// <summary>Creates the error that names the revision from which the history of a path is complete.</summary>
    public static ViewerException TooLate(ServingNode serving, string scope, string message) =>
        new(StatusCodes.Status410Gone, "tooLate", message)
        {
            Oldest = ChangeLog.CompleteFrom(serving.Store, scope).Value,
            Revision = serving.Store.Status.Revision.Value,
        };

    /// <exception cref="ViewerException">The path is invalid.</exception>
    public static string RequirePath(ServingNode serving, string? path)
    {
        if (DoozerPath.Describe(path, serving.Options.MaxPathLength) is { } problem)
        {
            throw new ViewerException(StatusCodes.Status400BadRequest, "badPath", problem);
        }

        return path!;
    }

    /// <exception cref="ViewerException">The glob is invalid.</exception>
    public static Glob RequireGlob(string? glob) => Glob.TryParse(glob, out var parsed) ? parsed : throw new ViewerException(
        StatusCodes.Status400BadRequest,
        "badPath",
        Glob.DescribeNames(glob ?? "")
            ?? "invalid glob; use a path in which ? matches one character, * any characters except /, and ** any characters");

    /// <exception cref="ViewerException">The limit is out of range.</exception>
    public static int RequireLimit(int? limit, int defaultLimit, int max) => limit switch
    {
        null => defaultLimit,
        >= 1 when limit <= max => limit.Value,
        _ => throw ViewerException.BadRequest($"the limit must be between 1 and {max}"),
    };

    /// <summary>Returns a file's JSON representation, or null if the file does not exist.</summary>
    public static FileInfoReply? FindFile(StoreView view, string path) =>
        view.GetEntry(path) is { } file ? Describe(file, view.Revision.Value, view.LeaseOf(path)) : null;

    /// <summary>Converts a file that was read at revision <paramref name="at"/> to its JSON representation.</summary>
    public static FileInfoReply Describe(DoozerEntry file, long at, LeaseId lease)
    {
        var value = ValuePreview.OfFile(file.Value.Span);
        var isTombstone = !lease.IsNone && OrleansFiles.IsLeftByClear(file.Path, file.Value.Span);
        return new(
            at, file.Path, file.Revision.Value, value.Length, value.Encoding, value.Value, value.Truncated,
            file.Time?.ToUnixTimeMilliseconds(), file.Author, Ephemeral: lease.IsNone ? null : true,
            Expires: Expiry.FindTime(lease)?.ToUnixTimeMilliseconds(), Tombstone: isTombstone ? true : null);
    }
}
