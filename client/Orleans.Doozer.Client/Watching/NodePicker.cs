namespace Orleans.Doozer;

/// <summary>
/// Selects the node for a watch. Node ids are specific to a cluster, so a watch never moves to another cluster.
/// </summary>
internal sealed class NodePicker(IStoreTransport transport, StoreCaller caller, RetryPolicy retryPolicy)
{
    // This exceeds the time that a watch spends at an isolated node, which may deliver a page before it fails.
    private static readonly TimeSpan MemoryPerAttempt = TimeSpan.FromSeconds(10);
    private KnownNodes _known = new(null, []);

    /// <summary>
    /// Selects a node. After a failure, it is the best other node that answers. Otherwise, it is the node behind a channel,
    /// unless that node has rejected the watch, or has just failed and does not answer through that channel either. If all nodes
    /// have rejected the watch, one of them is returned and its answer is final.
    /// </summary>
    /// <param name="failed">The node that just failed.</param>
    /// <param name="failures">The number of consecutive failures, which lengthens the silence timeout.</param>
    /// <param name="refused">The nodes that rejected the watch.</param>
    /// <param name="cluster">The id of the watch's cluster, or null if it is not known yet.</param>
    /// <param name="cancellationToken">Cancels the selection.</param>
    /// <returns>The node, or null if none answers.</returns>
    /// <exception cref="DoozerTooLateException">The watch's cluster has been replaced.</exception>
    public async Task<WatchNode?> PickAsync(
        string? failed, int failures, HashSet<string> refused, string? cluster, CancellationToken cancellationToken)
    {
        var silence = retryPolicy.ProbeTimeout(failures);
        if (failed is not null
            && await FindAliveAsync(Others(_known, cluster), failures, cancellationToken).ConfigureAwait(false) is { } alive)
        {
            return alive;
        }

        try
        {
            var route = await caller.RouteAsync(cancellationToken).ConfigureAwait(false);
            if (cluster is not null && route.Status.Cluster is { } found && found != cluster)
            {
                throw new DoozerTooLateException("this is another store: the cluster was bootstrapped again or restored after "
                    + "the watch began, and the old revisions no longer apply; read the current state, and watch from its "
                    + "revision");
            }

            _known = new(route.Status.Cluster, route.Nodes);

            // No other known node has answered, so even the failed node is worth trying through another gateway.
            if (failed is not null && refused.Count == 0
                && await FindDirectAsync(route.Node, silence, cancellationToken).ConfigureAwait(false) is { } direct)
            {
                return direct;
            }

            string[] others = [.. Others(_known, cluster)];
            var isUsable = route.Node != failed && !refused.Contains(route.Node);
            return CreateNode(isUsable || others.Length == 0 ? route.Node : others[Random.Shared.Next(others.Length)], silence);
        }
        catch (DoozerUnavailableException)
        {
            // A watch survives temporary outages.
            return null;
        }

        IEnumerable<string> Others(KnownNodes known, string? clusterId) =>
            known.Cluster == clusterId || clusterId is null
                ? known.Nodes.Where(node => node != failed && !refused.Contains(node))
                : [];
    }

    /// <summary>Returns all nodes of the store.</summary>
    public async Task<List<WatchNode>> ListAsync(CancellationToken cancellationToken)
    {
        var route = await caller.RouteAsync(cancellationToken).ConfigureAwait(false);
        return [.. route.Nodes.Prepend(route.Node).Distinct().Select(node => CreateNode(node, retryPolicy.ProbeTimeout(0)))];
    }

    private WatchNode CreateNode(string node, TimeSpan silence) =>
        new(node, () => transport.GetWatchChannel(node), caller.Channels, retryPolicy, silence);

    /// <summary>
    /// Tries the channel that has just reached a node. Each watch grain has only one key, and Orleans may have pinned all of
    /// them to the gateway that has failed.
    /// </summary>
    private async Task<WatchNode?> FindDirectAsync(string id, TimeSpan silence, CancellationToken cancellationToken)
    {
        if (transport.PinnedRoutes?.FindDirectWatches(id) is not { } watches)
        {
            return null;
        }

        try
        {
            var node = new WatchNode(id, () => watches, caller.Channels, retryPolicy, silence);
            return await node.IsAliveAsync(cancellationToken).ConfigureAwait(false) ? node : null;
        }
        catch (Exception exception) when (exception is DoozerException or ArgumentException)
        {
            // The application's call filter rejects the internal interface, so the watch waits for a watch grain.
            return null;
        }
    }

    /// <summary>
    /// Probes nodes in parallel, because a paused gateway may block the route to any of them. An isolated node answers too, so
    /// the oldest failure wins, and the first answer decides only among equals. A watch thus tries every node in turn.
    /// </summary>
    private async Task<WatchNode?> FindAliveAsync(
        IEnumerable<string> nodes, int failures, CancellationToken cancellationToken)
    {
        var silence = retryPolicy.ProbeTimeout(failures);
        var probes = nodes.Select(id => (FailedAt: GetRelevantFailure(id, failures), Answer: ProbeAsync(id))).ToList();
        probes.ForEach(probe => probe.Answer.Abandon());
        foreach (var equals in probes.OrderBy(probe => probe.FailedAt).GroupBy(probe => probe.FailedAt, probe => probe.Answer))
        {
            await foreach (var answer in Task.WhenEach(equals).ConfigureAwait(false))
            {
                if (await answer.ConfigureAwait(false) is { } alive)
                {
                    return alive;
                }
            }
        }

        return null;

        async Task<WatchNode?> ProbeAsync(string id)
        {
            var node = CreateNode(id, silence);
            return await node.IsAliveAsync(cancellationToken).ConfigureAwait(false) ? node : null;
        }
    }

    /// <summary>Returns when a node last failed, or 0 if it is not excluded and has failed no watch recently.</summary>
    private long GetRelevantFailure(string id, int failures)
    {
        var health = caller.Channels.HealthOf(id);
        if (health.IsExcluded)
        {
            return Math.Max(health.FailedAt, health.WatchFailedAt);
        }

        var isRecent = retryPolicy.Time.GetElapsedTime(health.WatchFailedAt) < MemoryPerAttempt * (failures + 1);
        return isRecent ? health.WatchFailedAt : 0;
    }

    private sealed record KnownNodes(string? Cluster, string[] Nodes);
}
