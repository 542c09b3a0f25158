namespace Orleans.Doozer.Clustering;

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
internal enum Naming
{
    /// <summary>The node records itself as the first, unless another node does so before it.</summary>
    TakeName,

    /// <summary>The node publishes its address.</summary>
    Publish,

    /// <summary>The node bootstraps the cluster.</summary>
    Found,

    /// <summary>The node withdraws its address, because another node is first.</summary>
    Withdraw,

    /// <summary>The node waits for another node's cluster and joins it.</summary>
    Join,
}
