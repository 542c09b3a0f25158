namespace Orleans.Doozer;

/// <summary>Finds a node to watch at. A node's id belongs to one cluster, so a watch that was begun in another never comes to it.</summary>
internal sealed class NodePicker(IStoreDoors ways, StoreCaller caller, Attempts attempts)
{
    private Known _known = new(null, []);

    /// <summary>After a failure the first other node that answers. Else the node where a front door stands, as long as it is not the one that just failed or
    /// one that refused. When all have refused, one of those, whose word is then the last. Null when nobody answers.</summary>
    /// <param name="failed">The node that just failed.</param>
    /// <param name="failures">How many have failed one after the other: the next one may be silent for longer.</param>
    /// <param name="refused">Those that refused.</param>
    /// <param name="cluster">The cluster of the watch; null while it is not known.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="DoozerTooLateException">Another cluster is there than the one of the watch.</exception>
    public async Task<WatchNode?> PickAsync(string? failed, int failures, HashSet<string> refused, string? cluster, CancellationToken cancellationToken)
    {
        var silence = attempts.ProbeTimeout(failures);
        if (failed is not null && await FindAliveAsync(Others(_known, cluster), silence, cancellationToken).ConfigureAwait(false) is { } alive)
        {
            return alive;
        }

        try
        {
            var route = await caller.RouteAsync(cancellationToken).ConfigureAwait(false);
            if (cluster is not null && route.Status.Cluster is { } found && found != cluster)
            {
                throw new DoozerTooLateException("this is another store: the cluster was bootstrapped again or restored after "
                    + "the watch began, and the revisions of the old one mean "
                    + "nothing here; read the current state, and watch from its revision");
            }

            _known = new(route.Status.Cluster, route.Nodes);
            string[] others = [.. Others(_known, cluster)];
            var isUsable = route.Node != failed && !refused.Contains(route.Node);
            return At(isUsable || others.Length == 0 ? route.Node : others[Random.Shared.Next(others.Length)], silence);
        }
        catch (DoozerUnavailableException)
        {
            // A watch outlives a store that is away for a while.
            return null;
        }

        IEnumerable<string> Others(Known known, string? of) =>
            known.Cluster == of || of is null ? known.Nodes.Where(node => node != failed && !refused.Contains(node)) : [];
    }

    private WatchNode At(string node, TimeSpan silence) =>
        new(node, () => ways.WatchAt(node), attempts, silence);

    /// <summary>The first that answers. The front doors may stand at the gateway that is frozen, and so may the way to one of these.</summary>
    private async Task<WatchNode?> FindAliveAsync(IEnumerable<string> nodes, TimeSpan silence, CancellationToken cancellationToken)
    {
        await foreach (var answer in Task.WhenEach(nodes.Select(AskAsync)).ConfigureAwait(false))
        {
            if (await answer.ConfigureAwait(false) is { } alive)
            {
                return alive;
            }
        }

        return null;

        async Task<WatchNode?> AskAsync(string id)
        {
            var node = At(id, silence);
            return await node.IsAliveAsync(cancellationToken).ConfigureAwait(false) ? node : null;
        }
    }

    private sealed record Known(string? Cluster, string[] Nodes);
}
