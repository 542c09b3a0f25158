using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>The matching changes from a revision on.</summary>
/// <param name="Changes">The changes, in order.</param>
/// <param name="Last">The last revision that the page covers.</param>
/// <param name="IsPurged">Whether the page stands for one matching change that a purge has erased.</param>
internal readonly record struct ChangePage(IReadOnlyList<DoozerEvent> Changes, Revision Last, bool IsPurged = false);

/// <summary>
/// Reads the history up to a known revision. A watch is silent while nothing matches, but a page of this reader also proves that
/// no change is missing.
/// </summary>
internal sealed class HistoryReader(DoozerClientOptions options, RetryPolicy retryPolicy, NodePicker nodes)
{
    private volatile KnownNode? _usual;

    /// <summary>Returns a page that covers at least one revision. It retries until a node answers.</summary>
    /// <param name="glob">The pattern.</param>
    /// <param name="from">The first revision.</param>
    /// <param name="last">A reply with the cluster's ID, and the last revision of interest.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="DoozerTooLateException">
    /// No node has the revision, the cluster was replaced, or the change was purged and the client may not read the purges.
    /// </exception>
    public async Task<ChangePage> ReadAsync(string glob, Revision from, ReadStatus last, CancellationToken cancellationToken)
    {
        var request = new WatchRequest(glob, from, TimeSpan.Zero, options.PageSize);
        if (_usual is { } usual && usual.Cluster == last.Cluster)
        {
            if ((await TryReadAsync(usual.Node, request, last.Revision, cancellationToken).ConfigureAwait(false)).Page is { } page)
            {
                return page;
            }
        }

        var refused = new HashSet<string>(StringComparer.Ordinal);
        string? failed = null;
        for (var failures = 0; ; failures++)
        {
            var node = await nodes.PickAsync(failed, failures, refused, last.Cluster, cancellationToken).ConfigureAwait(false);
            if (node is not null)
            {
                var (page, status) = await TryReadAsync(node, request, last.Revision, cancellationToken).ConfigureAwait(false);
                if (page is not null)
                {
                    // The first choice also serves the client's reads, so it rarely lags behind their revisions.
                    _usual = failed is null ? new(last.Cluster, node) : null;
                    return page.Value;
                }

                if (status is { Error: not DoozerErrorCode.None } refusal)
                {
                    Watches.ThrowUnlessRetryable(refusal.Error, refusal.Detail, node.Id, refused);
                }
            }

            failed = node?.Id;
            await retryPolicy.BackOffAsync(failures, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<(ChangePage? Page, ReadStatus? Status)> TryReadAsync(
        WatchNode node, WatchRequest request, Revision last, CancellationToken cancellationToken)
    {
        var reply = await Watches.PollOnceAsync(node, request, cancellationToken).ConfigureAwait(false);
        if (reply is { Status.Error: DoozerErrorCode.None } && reply.Next > request.From)
        {
            var changes = Array.FindAll(reply.Events, change => change.Revision <= last);
            return (new(changes, new(Math.Min(last.Value, reply.Next.Value - 1))), reply.Status);
        }

        if (reply is { Status.Error: DoozerErrorCode.TooLate })
        {
            // If this node still has the revision for another file, only a purge can have caused the refusal.
            var purges = request with { Glob = ControlPaths.PurgedVersions, Limit = 1 };
            if (await Watches.PollOnceAsync(node, purges, cancellationToken).ConfigureAwait(false) is { Events: [_] })
            {
                return (new([], request.From, IsPurged: true), reply.Status);
            }
        }

        return (null, reply?.Status);
    }

    private sealed record KnownNode(string? Cluster, WatchNode Node);
}
