using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>
/// The deletions that end a directory's history. The store does not record which transactions belong to one command, so they are
/// those of one author without a long pause or a write between them. Ephemeral files do not count: a restore omits them, and
/// <c>doozer rm --recursive</c> leaves those with a lease, which can change or expire at any later time.
/// </summary>
/// <param name="Before">The revision before the first of them.</param>
/// <param name="IsShort">Whether more of them may have left the history.</param>
internal sealed record LastDeletion(Revision Before, bool IsShort)
{
    private const int PageChanges = 1000;

    // A command that is interrupted by an election or a restart continues within this time.
    private static readonly TimeSpan LongPause = TimeSpan.FromMinutes(1);

    /// <exception cref="ViewerException">The last change below the path is not a deletion.</exception>
    public static async Task<LastDeletion> FindAsync(
        ServingNode serving, string path, Revision at, CancellationToken cancellationToken)
    {
        var files = DirectoryComparison.FilesBelow(path).Pattern;
        DoozerEvent? first = null;
        var before = at.Next;
        bool isWholePage;
        bool hasMore;
        do
        {
            (var page, hasMore) = await ChangeLog.ReadAsync(serving.Store, files, before, PageChanges, cancellationToken);
            isWholePage = true;
            foreach (var change in page)
            {
                before = change.Revision;
                if (!AffectsPersistentFile(change))
                {
                    continue;
                }

                if (!IsPartOfDeletion(change, first))
                {
                    isWholePage = false;
                    break;
                }

                first = change;
            }
        }
        while (isWholePage && hasMore);

        if (first is null)
        {
            throw ViewerException.NotFound(
                $"the last known change below {path} is not the deletion of a persistent file; compare with a revision");
        }

        var isShort = isWholePage && await IsNearStartOfHistoryAsync(serving, path, first, cancellationToken);
        return new(new(first.Revision.Value - 1), isShort);
    }

    private static bool AffectsPersistentFile(DoozerEvent change) =>
        change is { Previous.Lease: 0 } or { Kind: DoozerEventKind.Set, Lease: 0 };

    private static bool IsPartOfDeletion(DoozerEvent change, DoozerEvent? next)
    {
        if (change.Kind != DoozerEventKind.Delete)
        {
            return false;
        }

        if (next is null)
        {
            return true;
        }

        return change.Author == next.Author && (next.Time - change.Time).GetValueOrDefault() <= LongPause;
    }

    private static async Task<bool> IsNearStartOfHistoryAsync(
        ServingNode serving, string path, DoozerEvent change, CancellationToken cancellationToken)
    {
        var oldest = ChangeLog.CompleteFrom(serving.Store, path);
        var startMs = await DirectoryComparison.FirstTimeAsync(serving, oldest, cancellationToken);
        return startMs >= (change.Time - LongPause)?.ToUnixTimeMilliseconds();
    }
}
