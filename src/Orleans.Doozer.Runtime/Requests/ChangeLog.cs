using System.ComponentModel;
using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>Reads a node's history of changes without waiting for future ones.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ChangeLog
{
    private const int PageEvents = 1000;

    /// <summary>Enumerates the matching changes in a range of revisions, oldest first, one page at a time.</summary>
    /// <param name="node">The store.</param>
    /// <param name="glob">The pattern of the files.</param>
    /// <param name="first">The first revision.</param>
    /// <param name="last">The last revision, which the node must have applied.</param>
    /// <param name="skipCompacted">Whether to skip revisions that have left the history or were purged, rather than fail.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <exception cref="DoozerTooLateException">A revision has left the history, and may not be skipped.</exception>
    /// <exception cref="DoozerException">The node cannot serve the history.</exception>
    public static IAsyncEnumerable<DoozerEvent> ReadRangeAsync(
        IStoreNode node, string glob, Revision first, Revision last, bool skipCompacted, CancellationToken cancellationToken) =>
        ScanAsync(node, glob, first, last, skipCompacted, includesCurrent: false, cancellationToken);

    /// <summary>
    /// Returns the newest matching changes before a revision, newest first, and whether there are older ones. They come from the
    /// history and from the versioned directories.
    /// </summary>
    /// <exception cref="DoozerException">The node cannot serve the history.</exception>
    /// <remarks>With <c>includesCurrent</c>, the change that wrote a file's current value is listed even after its purge.</remarks>
    public static async Task<(IReadOnlyList<DoozerEvent> Changes, bool More)> ReadAsync(
        IStoreNode node, string glob, Revision before, int limit, CancellationToken cancellationToken, bool includesCurrent = false)
    {
        ArgumentNullException.ThrowIfNull(node);
        var last = new Revision(Math.Min(node.Current.Revision.Value, Math.Max(before.Value, 0) - 1));

        // One extra change shows whether there are more.
        var recent = await ReadNewestAsync(node, glob, last, limit + 1, includesCurrent, cancellationToken);

        // If the history fills the page, older versions cannot be on it.
        var first = recent.Count > limit ? recent[0].Revision : default;
        var versions = await ReadVersionsAsync(new(node.Current), Glob.Parse(glob), first, last, cancellationToken)
            .Take(limit + 1).ToListAsync(cancellationToken);
        var newest = recent.UnionBy(versions, change => change.Revision)
            .OrderByDescending(change => change.Revision).Take(limit + 1).ToList();
        return ([.. newest.Take(limit)], newest.Count > limit);
    }

    /// <summary>
    /// Returns a revision at which the matching files were as they were at a time: the one before their first later change, or
    /// <paramref name="view"/>'s if there is none. For several patterns, use the lowest result.
    /// </summary>
    /// <param name="node">The store.</param>
    /// <param name="view">A recent state of the node.</param>
    /// <param name="glob">The pattern of the files.</param>
    /// <param name="timeMs">The store's time, in Unix milliseconds.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    /// <exception cref="DoozerTooLateException">Neither the history nor the versions reach back to that time.</exception>
    public static async Task<Revision> FindRevisionAsync(
        IStoreNode node, StoreView view, Glob glob, long timeMs, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(view);
        ArgumentNullException.ThrowIfNull(glob);
        var versions = new StoreVersions(view);
        var oldest = CompleteFrom(node, glob.Scope);
        var usesHistory = !versions.IsCompleteSince(glob.Scope, timeMs)
            && await ReachesAsync(node, oldest, view.Revision, timeMs, cancellationToken);
        var changes = usesHistory
            ? ReadRangeAsync(node, glob.Pattern, oldest, view.Revision, skipCompacted: true, cancellationToken)
            : ReadVersionsAsync(versions, glob, first: default, view.Revision, cancellationToken);
        var first = await changes.Where(change => change.TimeMs > timeMs)
            .MinByAsync(change => change.Revision, cancellationToken: cancellationToken);

        // The history may have been compacted during the scan.
        var isComplete = usesHistory
            ? await ReachesAsync(node, CompleteFrom(node, glob.Scope), view.Revision, timeMs, cancellationToken)
            : versions.IsCompleteSince(glob.Scope, timeMs);
        return isComplete
            ? new(first?.Revision.Value - 1 ?? view.Revision.Value)
            : throw new DoozerTooLateException(
                $"the state of {glob.Scope} at that time is not known, because its history and versions start later; "
                + "choose a later time, or a revision from 'doozer log'");
    }

    /// <summary>Returns the revision from which the history has every change at and below a path.</summary>
    public static Revision CompleteFrom(IStoreNode node, string scope)
    {
        ArgumentNullException.ThrowIfNull(node);
        var oldest = node.Status.OldestRevision;
        return node.History.FindLastPurged(new(scope), oldest)?.Next ?? oldest;
    }

    private static async IAsyncEnumerable<DoozerEvent> ScanAsync(
        IStoreNode node, string glob, Revision first, Revision last, bool skipCompacted, bool includesCurrent,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(node);

        // The first page has one change, so that a caller who wants only that one does not pay for a longer scan.
        var limit = 1;
        for (var next = first; next <= last;)
        {
            var request = new WatchRequest(glob, next, TimeSpan.Zero, limit) { IncludesPurged = includesCurrent };
            var reply = await node.ScanAsync(request, last, cancellationToken);
            if (reply.Status.Error == DoozerErrorCode.TooLate && skipCompacted)
            {
                next = Revision.Max(Revision.Max(next, reply.Next).Next, node.Status.OldestRevision);
                continue;
            }

            if (reply.Status.Error != DoozerErrorCode.None)
            {
                throw DoozerException.From(reply.Status.Error, reply.Status.Detail);
            }

            var changes = reply.Events.Where(change => change.Kind != DoozerEventKind.Purged);
            foreach (var change in changes.TakeWhile(change => change.Revision <= last))
            {
                yield return change;
            }

            (next, limit) = (reply.Next, PageEvents);
        }
    }

    /// <summary>Determines whether the history contains every change after a time.</summary>
    private static async Task<bool> ReachesAsync(
        IStoreNode node, Revision oldest, Revision last, long timeMs, CancellationToken cancellationToken)
    {
        // A store's first changes have no time.
        var first = await ReadRangeAsync(node, Glob.Everything.Pattern, oldest, last, skipCompacted: true, cancellationToken)
            .Where(change => change.TimeMs > 0).FirstOrDefaultAsync(cancellationToken);
        return first?.TimeMs <= timeMs;
    }

    /// <summary>
    /// Returns the last matching changes of the history up to a revision, oldest first. The history is read forward, so this
    /// steps back in ranges that double, and scans about twice the revisions that the result spans.
    /// </summary>
    private static async Task<List<DoozerEvent>> ReadNewestAsync(
        IStoreNode node, string glob, Revision last, int count, bool includesCurrent, CancellationToken cancellationToken)
    {
        var oldest = node.Status.OldestRevision;
        List<DoozerEvent> found = [];
        for (long length = count; found.Count < count && last >= oldest; length *= 2)
        {
            var first = Revision.Max(oldest, new(last.Value - length + 1));
            var older = await ScanAsync(node, glob, first, last, skipCompacted: true, includesCurrent, cancellationToken)
                .TakeLast(count - found.Count).ToListAsync(cancellationToken);
            found.InsertRange(0, older);
            last = new(first.Value - 1);
        }

        return found;
    }

    /// <summary>Enumerates the matching changes of the versioned directories in a range of revisions, newest first.</summary>
    private static async IAsyncEnumerable<DoozerEvent> ReadVersionsAsync(
        StoreVersions versions, Glob glob, Revision first, Revision last,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var work = new SlowWorkLimiter();
        foreach (var change in versions.ScanBackward(glob, first, last))
        {
            if (work.ShouldYield)
            {
                await work.YieldAsync(cancellationToken);
            }

            if (change is not null)
            {
                yield return change;
            }
        }
    }
}
