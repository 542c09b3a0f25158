using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Watches: each is one of the client's <see cref="WatchMultiplexer"/>, and reads the history by long polls where that does not help, because it
/// begins far back, was too slow or was refused. The revision is the cursor, so whatever happens to a node, a gateway or an answer,
/// asking again from the same revision, there or elsewhere, loses and doubles nothing.
/// </summary>
internal sealed class Watches(DoozerClientOptions options, Attempts attempts, NodePicker nodes)
{
    private WatchMultiplexer? _stream;

    /// <summary>Gets whether watches share a stream. Otherwise, each uses long polls, which older nodes serve too.</summary>
    public bool UsesStream { get; init; } = true;

    /// <summary>The changes from a revision of a cluster on, until cancelled.</summary>
    public async IAsyncEnumerable<DoozerEvent> ReadAsync(
        Glob glob, Revision from, string? cluster, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var next = Revision.Max(from, new(1));
        var refused = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            var (stream, isCompacted) = (StreamOf(cluster), false);
            if (UsesStream && stream.TryAttach(glob, next) is { } subscription)
            {
                try
                {
                    while (await subscription.ReadAsync(cancellationToken).ConfigureAwait(false) is { } changes)
                    {
                        foreach (var change in changes)
                        {
                            yield return change;
                        }
                    }
                }
                finally
                {
                    stream.Detach(subscription);
                }

                next = subscription.Next;
                if (subscription.Refusal is { } refusal)
                {
                    RequireWorthTrying(refusal.Error, refusal.Detail, refusal.Node, refused);
                    isCompacted = refusal.Error == DoozerErrorCode.TooLate;
                }
            }

            await foreach (var reply in PollAsync(glob, next, isCompacted, refused, cluster, cancellationToken).ConfigureAwait(false))
            {
                foreach (var change in reply.Events)
                {
                    yield return change;
                }

                // A node that is behind answers with the question's own revision at least.
                next = Revision.Max(next, reply.Next);
            }
        }
    }

    /// <summary>The stream for the watches of a cluster. Those of another one go on in theirs, until they find out that it is gone.</summary>
    private WatchMultiplexer StreamOf(string? cluster)
    {
        var stream = Volatile.Read(ref _stream);
        while (stream is null || stream.Cluster != cluster)
        {
            var next = new WatchMultiplexer(options, attempts, nodes, cluster);
            var found = Interlocked.CompareExchange(ref _stream, next, stream);
            stream = found == stream ? next : found;
        }

        return stream;
    }

    /// <summary>Reads the history from a revision on to its end; waits there once when a node has refused.</summary>
    private async IAsyncEnumerable<WatchReply> PollAsync(
        Glob glob, Revision from, bool isCompacted, HashSet<string> refused, string? cluster,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var wait = refused.Count > 0 || !UsesStream ? options.WatchWait : TimeSpan.Zero;
        var request = new WatchRequest(glob.Pattern, from, wait, options.PageSize);
        WatchNode? node = null;
        string? failed = null;
        for (var failures = 0; ;)
        {
            node ??= await nodes.PickAsync(failed, failures, refused, cluster, cancellationToken).ConfigureAwait(false);
            var reply = node is null ? null : await AskAsync(node, request, cancellationToken).ConfigureAwait(false);
            isCompacted |= reply?.Status.Error == DoozerErrorCode.TooLate;
            if (isCompacted && reply is { Status.Error: DoozerErrorCode.None, Events: [] } && reply.Status.Revision < request.From)
            {
                // This node lacks a revision that another has already discarded. It may be partitioned, so it counts as failed.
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

                (failures, request) = (0, request with { From = Revision.Max(request.From, reply.Next), MaxWait = TimeSpan.Zero });
                continue;
            }

            // A node may keep less history than the others, because it copied its state lately, or have too many watches: the
            // refusal counts when all nodes have refused.
            RequireWorthTrying(reply?.Status.Error, reply?.Status.Detail, node?.Id, refused);
            (failed, node) = (node?.Id, null);
            await attempts.PauseAsync(failures++, cancellationToken).ConfigureAwait(false);
        }
    }

    private static void RequireWorthTrying(DoozerErrorCode? error, string? detail, string? node, HashSet<string> refused)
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

    private static async Task<WatchReply?> AskAsync(WatchNode node, WatchRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var call = node.Watches.Wait(request, cancellationToken);
            return await node.WaitAsync(call, request.MaxWait + WatchMultiplexer.Margin, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (Attempts.IsLost(exception, cancellationToken))
        {
            return null;
        }
    }
}
