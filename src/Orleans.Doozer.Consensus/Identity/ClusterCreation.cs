namespace Orleans.Doozer.Consensus.Identity;

/// <summary>The result of <see cref="IdentityRules.MayCreateCluster"/>.</summary>
internal enum ClusterCreation
{
    Allowed,

    /// <summary>The node is no bootstrap candidate, and waits for a cluster.</summary>
    JoinOnly,

    /// <summary>The start fails instead of creating a cluster.</summary>
    Doubtful,
}
