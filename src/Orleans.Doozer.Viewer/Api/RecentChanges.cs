using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Finds the most recently changed files. It scans backward from the newest change until it has enough.</summary>
internal sealed class RecentChanges(TimeProvider time)
{
    public const int DefaultLimit = 20;
    public const int MaxLimit = 200;
    private const int InitialWindow = 1000;
    private const int WindowGrowth = 8;

    /// <summary>The directories that the cluster, locks and jobs write constantly. They have their own pages.</summary>
    private static readonly string[] SystemPrefixes =
        [ControlPaths.Root + "/", LockFile.Locks + "/", LockFile.Semaphores + "/", JobFiles.Directory + "/"];

    // Every open page sends the same query, so the result is cached.
    private readonly CachedQuery<ChangesReply> _cache = new(TimeSpan.FromSeconds(1), time);

    /// <summary>Returns the newest change of each file.</summary>
    /// <param name="serving">The node.</param>
    /// <param name="files">The files to include, or null for all application files.</param>
    /// <param name="token">The access token whose files alone are included, or null.</param>
    /// <param name="limit">The maximum number of files.</param>
    /// <param name="atLeast">The applied revision that the result must include; an older shared result is not used.</param>
    /// <param name="head">The revision that the request reads; later changes are omitted.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public async Task<ChangesReply> ReadAsync(
        ServingNode serving, Glob? files, Principal? token, int limit, Revision atLeast, Revision head,
        CancellationToken cancellationToken)
    {
        if (files is not null || token is not null)
        {
            bool IsWanted(string path) => token.Shows(path) && (files is not null || IsAppFile(path));
            return await ScanAsync(serving, head, (files ?? Glob.Everything).Pattern, IsWanted, limit, cancellationToken);
        }

        var all = await _cache
            .GetAsync(
                serving, () => ScanAsync(serving, head, Glob.Everything.Pattern, IsAppFile, MaxLimit, serving.Stopped))
            .WaitAsync(cancellationToken);
        return all.At >= atLeast.Value && all.At <= head.Value
            ? all with { Changes = [.. all.Changes.Take(limit)] }
            : await ScanAsync(serving, head, Glob.Everything.Pattern, IsAppFile, limit, cancellationToken);
    }

    /// <summary>Returns the newest changes in a range, oldest first, and the revision from which they are complete.</summary>
    public static async Task<(DoozerEvent[] Changes, Revision From)> ReadNewestAsync(
        ServingNode serving, PathSearch search, Principal? token, int limit, Revision first, Revision head,
        CancellationToken cancellationToken)
    {
        List<DoozerEvent> newest = [];
        foreach (var window in ReadBackward(serving, search.Candidates.Pattern, first, head, cancellationToken))
        {
            // One extra change shows that there are more.
            var found = window
                .Where(change => search.Selects(change.Path) && token.Shows(change.Path))
                .TakeLast(limit + 1 - newest.Count);
            newest.InsertRange(0, await found.ToListAsync(cancellationToken));
            if (newest.Count > limit)
            {
                first = newest[0].Revision.Next;
                break;
            }
        }

        // The history may have been compacted during the scan.
        var from = Revision.Max(first, serving.Store.Status.OldestRevision);
        return ([.. newest.Where(change => change.Revision >= from)], from);
    }

    /// <summary>Enumerates ever wider windows of the history, newest first. Each window's changes are in order.</summary>
    private static IEnumerable<IAsyncEnumerable<DoozerEvent>> ReadBackward(
        ServingNode serving, string glob, Revision first, Revision head, CancellationToken cancellationToken)
    {
        var end = head.Next;
        for (long width = InitialWindow; end > first; width *= WindowGrowth)
        {
            var from = Revision.Max(first, new(end.Value - width));
            yield return ChangeLog.ReadRangeAsync(
                serving.Store, glob, from, new(end.Value - 1), skipCompacted: true, cancellationToken);
            end = from;
        }
    }

    private static bool IsAppFile(string path) =>
        !Array.Exists(SystemPrefixes, other => path.StartsWith(other, StringComparison.Ordinal));

    private static async Task<ChangesReply> ScanAsync(
        ServingNode serving, Revision head, string glob, Func<string, bool> isWanted, int limit,
        CancellationToken cancellationToken)
    {
        var newest = new Dictionary<string, (DoozerEvent Change, int Count)>(StringComparer.Ordinal);
        var oldest = serving.Store.Status.OldestRevision;
        foreach (var window in ReadBackward(serving, glob, oldest, head, cancellationToken))
        {
            var found = new Dictionary<string, (DoozerEvent Change, int Count)>(StringComparer.Ordinal);
            await foreach (var change in window.Where(change => change.Kind != DoozerEventKind.Nop && isWanted(change.Path)))
            {
                found[change.Path] = (change, found.TryGetValue(change.Path, out var before) ? before.Count + 1 : 1);
            }

            foreach (var (path, (change, count)) in found)
            {
                newest[path] = newest.TryGetValue(path, out var later) ? (later.Change, later.Count + count) : (change, count);
            }

            if (newest.Count >= limit)
            {
                break;
            }
        }

        var budget = 0;
        var changes = newest.Values
            .OrderByDescending(entry => entry.Change.Revision)
            .Take(limit)
            .Select(entry => EventWriter.Describe(entry.Change, ref budget) with { Changes = entry.Count });
        return new(head.Value, oldest.Value, [.. changes]);
    }
}
