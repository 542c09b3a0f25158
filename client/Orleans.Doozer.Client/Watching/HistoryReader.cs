using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Reads the history page by page, without waiting for future changes. A watch reports its progress only periodically, whereas
/// each of these pages does.
/// </summary>
internal sealed class HistoryReader(DoozerClientOptions options, RetryPolicy retryPolicy, NodePicker nodes)
{
    private volatile KnownNode? _usual;

    /// <summary>Returns a page that covers at least one revision. It retries until a node answers.</summary>
    /// <param name="glob">The pattern.</param>
    /// <param name="from">The first revision.</param>
    /// <param name="cluster">The ID of the cluster that the revision belongs to.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="DoozerTooLateException">
    /// No node has the revision, the cluster was replaced, or a change was purged and all nodes are too old to report that.
    /// </exception>
    public async Task<ChangePage> ReadAsync(string glob, Revision from, string? cluster, CancellationToken cancellationToken)
    {
        var request = new WatchRequest(glob, from, TimeSpan.Zero, options.PageSize) { IncludesPurged = true };
        if (_usual is { } usual && usual.Cluster == cluster)
        {
            if ((await TryReadAsync(usual.Node, request, cancellationToken).ConfigureAwait(false)).Page is { } page)
            {
                return page;
            }
        }

        var refused = new HashSet<string>(StringComparer.Ordinal);
        string? failed = null;
        for (var failures = 0; ; failures++)
        {
            var node = await nodes.PickAsync(failed, failures, refused, cluster, cancellationToken).ConfigureAwait(false);
            if (node is not null)
            {
                var (page, status) = await TryReadAsync(node, request, cancellationToken).ConfigureAwait(false);
                if (page is not null)
                {
                    // The first choice also serves the client's reads, so it rarely lags behind their revisions.
                    _usual = failed is null ? new(cluster, node) : null;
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
        WatchNode node, WatchRequest request, CancellationToken cancellationToken)
    {
        var reply = await Watches.PollOnceAsync(node, request, cancellationToken).ConfigureAwait(false);
        if (reply is { Status.Error: DoozerErrorCode.None } && reply.Next > request.From)
        {
            return (ChangePage.Of(reply), reply.Status);
        }

        return (null, reply?.Status);
    }

    private sealed record KnownNode(string? Cluster, WatchNode Node);
}
