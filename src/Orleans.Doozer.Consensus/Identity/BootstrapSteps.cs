namespace Orleans.Doozer.Consensus.Identity;

/// <summary>Where a starting node learns which cluster it belongs to.</summary>
internal enum ClusterSource
{
    /// <summary>The node keeps the cluster of its data, or bootstraps one if it has no data.</summary>
    Self,

    /// <summary>The node asks its node list; see <see cref="IdentityRules.Bootstrap"/>.</summary>
    NodeList,

    /// <summary>The node asks a boot cluster; see <see cref="IdentityRules.ClaimName"/>.</summary>
    BootCluster,
}

/// <summary>The next step of an empty node that looks up its cluster's name in a boot cluster.</summary>
internal enum NamingStep
{
    /// <summary>The node records itself as the first, unless another node does so before it.</summary>
    TakeName,

    /// <summary>The node publishes its address.</summary>
    Publish,

    /// <summary>The node bootstraps the cluster.</summary>
    Bootstrap,

    /// <summary>The node withdraws its address, because another node is first.</summary>
    Withdraw,

    /// <summary>The node waits for another node's cluster and joins it.</summary>
    Join,
}

/// <summary>What a node that belongs to no cluster does next.</summary>
internal enum BootstrapStep
{
    /// <summary>It joins the cluster of a node that has one.</summary>
    Join,

    /// <summary>It bootstraps a cluster.</summary>
    Bootstrap,

    /// <summary>It waits for a cluster: its own address is not on its list, so it may only join.</summary>
    AwaitCluster,

    /// <summary>It waits until all others have answered: an unreachable node may belong to a cluster.</summary>
    AwaitAnswers,

    /// <summary>
    /// It waits for the node that bootstraps: the first on the list, or one that is first on a list of its own.
    /// </summary>
    AwaitCandidate,
}
