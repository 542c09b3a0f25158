using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Implements watches. A watch normally uses the client's <see cref="WatchMultiplexer"/>, and falls back to long polls of the
/// history if it starts far back, reads too slowly or is rejected. The revision is the cursor, so after any failure a watch
/// resumes from the same revision on any node without losing or duplicating events.
/// </summary>
internal sealed class Watches(DoozerClientOptions options, RetryPolicy retryPolicy, NodePicker nodes)
{
    private WatchMultiplexer? _stream;

    /// <summary>Streams a cluster's changes from a revision until it is canceled.</summary>
    /// <param name="watch">The pattern, and what to report.</param>
    /// <param name="from">The first revision of interest.</param>
    /// <param name="cluster">The cluster that the revision belongs to.</param>
    /// <param name="completesTransactions">
    /// True never to wait in the middle of a transaction. Its end is then read from the history, because the stream stays silent
    /// if the remaining changes do not match. The enumeration completes if the history does not show that end either.
    /// </param>
    /// <param name="cancellationToken">Cancels the watch.</param>
    public async IAsyncEnumerable<WatchPage> ReadAsync(
        WatchTarget watch, Revision from, string? cluster, bool completesTransactions,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var next = Revision.Max(from, new(1));
        var refused = new HashSet<string>(StringComparer.Ordinal);
        Revision lastEvent = default;
        var needsEnd = false;
        while (!needsEnd)
        {
            var (stream, isCompacted) = (StreamOf(cluster), false);
            WatchNode? source = null;
            if (options.UsesWatchStream && stream.TryAttach(watch.Glob, next, watch.ProgressInterval) is { } subscription)
            {
                try
                {
                    while (!needsEnd && await subscription.ReadAsync(cancellationToken).ConfigureAwait(false) is { } page)
                    {
                        yield return Track(page);
                    }
                }
                finally
                {
                    stream.Detach(subscription);
                }

                // A subscription that was left early can have unread events.
                next = needsEnd ? lastEvent.Next : subscription.Next;

                // The node that sent the start of a transaction has all of it. Another node may not have applied it yet.
                source = needsEnd ? subscription.Source : null;
                if (subscription.Refusal is { } refusal)
                {
                    if (!IsLeftToPoll(refusal))
                    {
                        ThrowUnlessRetryable(refusal.Error, refusal.Detail, refusal.Node, refused);
                    }

                    isCompacted = refusal.Error == DoozerErrorCode.TooLate;
                    source = null;
                }
            }

            var replies = PollAsync(source, watch, next, isCompacted, refused, cluster, cancellationToken);
            await foreach (var reply in replies.ConfigureAwait(false))
            {
                yield return Track(new(reply.Events, reply.CompleteThrough));

                // The cursor must not move backward, even if the node is lagging.
                next = Revision.Max(next, reply.Next);
            }
        }

        // A stream is shared by all watches, so it cannot include purged changes for some. The same node's poll can.
        bool IsLeftToPoll(WatchRefusal refusal) =>
            watch.IncludesPurged && refusal is { Error: DoozerErrorCode.TooLate, Node: not null };

        WatchPage Track(WatchPage page)
        {
            if (completesTransactions && page.Events is [.., var last])
            {
                lastEvent = last.Revision;
                needsEnd = true;
            }

            needsEnd &= page.CompleteThrough < lastEvent;
            return page;
        }
    }

    /// <summary>
    /// Returns the multiplexer for a cluster. Watches of a previous cluster keep theirs until they detect that it was replaced.
    /// </summary>
    private WatchMultiplexer StreamOf(string? cluster)
    {
        var stream = Volatile.Read(ref _stream);
        while (stream is null || stream.Cluster != cluster)
        {
            var next = new WatchMultiplexer(options, retryPolicy, nodes, cluster);
            var found = Interlocked.CompareExchange(ref _stream, next, stream);
            stream = found == stream ? next : found;
        }

        return stream;
    }

    /// <summary>
    /// Reads the history from a revision to its end, and starts at <paramref name="node"/> if one is given. After a
    /// rejection or without a stream, the first poll waits.
    /// </summary>
    private async IAsyncEnumerable<WatchReply> PollAsync(
        WatchNode? node, WatchTarget watch, Revision from, bool isCompacted, HashSet<string> refused, string? cluster,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var wait = refused.Count > 0 || !options.UsesWatchStream ? options.WatchWait : TimeSpan.Zero;
        var request = new WatchRequest(watch.Glob.Pattern, from, wait, options.PageSize)
        {
            IncludesPurged = watch.IncludesPurged,
        };
        string? failed = null;
        for (var failures = 0; ;)
        {
            node ??= await nodes.PickAsync(failed, failures, refused, cluster, cancellationToken).ConfigureAwait(false);
            var reply = node is null ? null : await PollOnceAsync(node, request, cancellationToken).ConfigureAwait(false);
            isCompacted |= reply?.Status.Error == DoozerErrorCode.TooLate;
            if (isCompacted
                && reply is { Status.Error: DoozerErrorCode.None, Events: [] }
                && reply.Status.Revision < request.From)
            {
                // This node lacks a revision that another has already discarded. It may be partitioned, so it counts as failed.
                node?.RecordFailure();
                reply = null;
            }

            if (reply?.Status.Error == DoozerErrorCode.None)
            {
                refused.Clear();
                yield return reply;
                if (reply.Events.Length == 0 || reply.Next > reply.Status.Revision)
                {
                    yield break;
                }

                failures = 0;
                request = request with { From = Revision.Max(request.From, reply.Next), MaxWait = TimeSpan.Zero };
                continue;
            }

            // One node may have too many watches, or less history because it recently copied its state. A rejection is therefore
            // final only when all nodes have rejected the watch.
            ThrowUnlessRetryable(reply?.Status.Error, reply?.Status.Detail, node?.Id, refused);
            if (reply is { Status.Error: DoozerErrorCode.Unavailable })
            {
                node?.RecordFailure();
            }

            (failed, node) = (node?.Id, null);
            if (reply is null && !isCompacted)
            {
                // The scan may have taken too long. A poll with a wait reports the progress of its scan when the wait is over.
                request = request with { MaxWait = options.WatchWait };
            }

            await retryPolicy.BackOffAsync(failures++, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Throws a rejection unless another node may accept the request.</summary>
    public static void ThrowUnlessRetryable(DoozerErrorCode? error, string? detail, string? node, HashSet<string> refused)
    {
        switch (error)
        {
            case null or DoozerErrorCode.Unavailable:
                break;
            case DoozerErrorCode.TooLate or DoozerErrorCode.LimitExceeded when node is not null && refused.Add(node):
                break;
            default:
                throw DoozerException.From(error.Value, detail);
        }
    }

    /// <summary>Sends one poll, and returns null if the node does not answer.</summary>
    public static async Task<WatchReply?> PollOnceAsync(
        WatchNode node, WatchRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var call = node.Watches.Wait(request, cancellationToken);
            var timeout = node.PollTimeout(request.MaxWait);
            return await node.WaitAsync(call, timeout, pushed: null, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (RetryPolicy.IsTransient(exception, cancellationToken))
        {
            node.RecordFailure(exception);
            return null;
        }
    }
}
