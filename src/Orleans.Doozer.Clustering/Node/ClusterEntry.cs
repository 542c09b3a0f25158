using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering;

/// <summary>Brings a starting register into its cluster: it restarts in one, joins one or bootstraps one.</summary>
internal sealed class ClusterEntry(
    RegisterNodeOptions options, KnownPeers peers, DurableAcceptor acceptor, ClusterFinder finder, IdentityMonitor monitor,
    ILogger logger)
{
    private string ClusterId => acceptor.Votes.ClusterId;

    /// <summary>Loads the votes and checks them against the options, before the node listens.</summary>
    public void Load(string? clusterId)
    {
        if (options.Mistakes().FirstOrDefault() is { } error)
        {
            throw new RegisterConfigurationException(error);
        }

        acceptor.Load();
        RequireOwnVotes(acceptor.Votes, clusterId);
        peers.Learn(acceptor.Votes);
        if (ClusterId.Length == 0 && IsOwnSource(clusterId) && string.IsNullOrEmpty(clusterId))
        {
            throw new RegisterConfigurationException(
                "This node has no data and no Attach address, so it would bootstrap a cluster: give it a new ClusterId, "
                + "or an address to attach to.");
        }
    }

    public async Task EnterAsync(string? clusterId, CancellationToken cancellationToken)
    {
        if (ClusterId.Length > 0)
        {
            await monitor.CheckStartAsync(cancellationToken);
            var acceptors = string.Join(", ", peers.Acceptors.Select(peer => peer.Address));
            logger.Restarted(ClusterId, options.ClusterName, peers.Self.Address, acceptors);
        }
        else if (IsOwnSource(clusterId))
        {
            await BootstrapAsync(clusterId!, cancellationToken);
        }
        else
        {
            await JoinOrCreateAsync(clusterId, cancellationToken);
        }

        peers.Learn(acceptor.Votes);
        monitor.MarkStarted();
    }

    private async Task JoinOrCreateAsync(string? clusterId, CancellationToken cancellationToken)
    {
        var host = monitor.Host;
        var mustJoin = host.MustJoin || options.IsRouting || options.CreateCluster is null;
        var creation = IdentityRules.MayCreateCluster(mustJoin, host.Doubts.Count > 0, host.HasCluster);
        if (await finder.AttachAsync(clusterId, creation, cancellationToken))
        {
            return;
        }

        if (creation == ClusterCreation.Doubtful)
        {
            throw new OrleansConfigurationException(
                $"UseEmbeddedDoozer: this silo creates no cluster with a doubtful setting: {string.Join(' ', host.Doubts)}");
        }

        await BootstrapAsync(await options.CreateCluster!(cancellationToken), cancellationToken);
    }

    private async Task BootstrapAsync(string clusterId, CancellationToken cancellationToken)
    {
        await acceptor.ChangeAsync(_ => RegisterVotes.Bootstrap(peers.Self, clusterId, options.ClusterName), cancellationToken);
        logger.Bootstrapped(ClusterId, options.ClusterName, peers.Self.Address);
        if (options.Attach.Count == 0)
        {
            logger.BootstrappedAlone();
        }
    }

    private bool IsOwnSource(string? clusterId) => ClusterSource.Self
        == IdentityRules.ChooseSource(!string.IsNullOrEmpty(clusterId), options.Attach.Count > 0, options.Discover is not null);

    private void RequireOwnVotes(RegisterVotes stored, string? clusterId)
    {
        if (!IdentityRules.MayAdopt(options.Self.Value, stored.Node.Value))
        {
            throw new RegisterConfigurationException(
                $"The stored votes are those of node {stored.Node}, not of {options.Self}: "
                + "one node's data was given to another.");
        }

        if (stored.ClusterId.Length > 0 && !IdentityRules.MayAdopt(clusterId, stored.ClusterId))
        {
            throw new RegisterConfigurationException(
                $"This node belongs to cluster {stored.ClusterId}; it cannot start in cluster {clusterId}.");
        }

        if (stored.ClusterId.Length > 0 && !IdentityRules.MayAdopt(options.ClusterName, stored.ClusterName))
        {
            throw new RegisterConfigurationException(
                $"This node belongs to the cluster named '{stored.ClusterName}'; it cannot start in '{options.ClusterName}'.");
        }
    }
}
