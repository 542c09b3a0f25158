using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>Reads a node's history of changes without waiting for future ones.</summary>
public static class ChangeLog
{
    private const int PageEvents = 1000;

    /// <summary>Enumerates the matching changes in a range of revisions, oldest first, one page at a time.</summary>
    /// <param name="node">The store.</param>
    /// <param name="glob">The pattern of the files.</param>
    /// <param name="first">The first revision.</param>
    /// <param name="last">The last revision, which the node must have applied.</param>
    /// <param name="skipCompacted">Whether to skip revisions that have left the history, rather than fail.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <exception cref="DoozerTooLateException">A revision has left the history, and may not be skipped.</exception>
    /// <exception cref="DoozerException">The node cannot serve the history.</exception>
    public static async IAsyncEnumerable<DoozerEvent> ReadRangeAsync(
        IStoreNode node, string glob, Revision first, Revision last, bool skipCompacted,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(node);

        // The first page has one change, so that a caller who wants only that one does not pay for a longer scan.
        var limit = 1;
        for (var next = first; next <= last;)
        {
            var reply = await node.WatchAsync(new WatchRequest(glob, next, TimeSpan.Zero, limit), cancellationToken);
            if (reply.Status.Error == DoozerErrorCode.TooLate && skipCompacted)
            {
                next = Revision.Max(next.Next, node.Status.OldestRevision);
                continue;
            }

            if (reply.Status.Error != DoozerErrorCode.None)
            {
                throw DoozerException.From(reply.Status.Error, reply.Status.Detail);
            }

            foreach (var change in reply.Events.TakeWhile(change => change.Revision <= last))
            {
                yield return change;
            }

            (next, limit) = (reply.Next, PageEvents);
        }
    }

    /// <summary>Returns the newest matching changes before a revision, newest first, and whether there are older ones.</summary>
    /// <exception cref="DoozerException">The node cannot serve the history.</exception>
    public static async Task<(IReadOnlyList<DoozerEvent> Changes, bool More)> ReadAsync(
        IStoreNode node, string glob, Revision before, int limit, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(node);
        var last = new Revision(Math.Min(node.Current.Revision.Value, Math.Max(before.Value, 0) - 1));

        // One extra change shows whether there are more.
        var newest = await ReadRangeAsync(node, glob, node.Status.OldestRevision, last, skipCompacted: true, cancellationToken)
            .TakeLast(limit + 1).Reverse().ToListAsync(cancellationToken);
        return ([.. newest.Take(limit)], newest.Count > limit);
    }
}
