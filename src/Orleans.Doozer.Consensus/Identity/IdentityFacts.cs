namespace Orleans.Doozer.Consensus.Identity;

/// <summary>A cluster as one of its nodes reports it.</summary>
/// <param name="Id">The cluster's id.</param>
/// <param name="Members">How many nodes are known to have joined, including the first. Non-voters count.</param>
/// <param name="IsSoleAcceptor">Whether the node created the cluster and has always been its only register acceptor.</param>
/// <param name="HasQuorum">Whether a linearizable read of the membership register through the node just succeeded.</param>
internal sealed record ClusterFacts(ClusterIncarnation Id, int Members, bool IsSoleAcceptor, bool HasQuorum);

/// <summary>What a node that belongs to a cluster knows about itself.</summary>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Address">Its own register address.</param>
/// <param name="NodeList">The register addresses that it was given with <c>-a</c>.</param>
internal sealed record NodeFacts(ClusterFacts Cluster, string Address, IReadOnlyList<string> NodeList)
{
    /// <summary>Gets whether the node has not yet passed its startup check, and so serves no client.</summary>
    public bool IsStarting { get; init; }

    /// <summary>Gets whether the node finds its peers through a boot cluster.</summary>
    public bool UsesDiscovery { get; init; }

    /// <summary>Gets the age of the node's cluster, or null if it is unknown.</summary>
    public TimeSpan? Age { get; init; }

    /// <summary>Gets the address at which the register lists this node, if another process answers there as this node.</summary>
    public string? DuplicateAt { get; init; }
}

/// <summary>The answer of another node that belongs to a cluster.</summary>
/// <param name="Address">The register address at which it answered.</param>
/// <param name="Node">Its id.</param>
/// <param name="Cluster">Its cluster.</param>
internal sealed record PeerFacts(string Address, NodeId Node, ClusterFacts Cluster)
{
    /// <summary>Gets whether it is an acceptor of its cluster's register, as far as it knows.</summary>
    public bool IsVoter { get; init; }

    /// <summary>Gets whether it recently probed this node, which shows that its cluster claims this node's address.</summary>
    public bool ProbesThisNode { get; init; }

    /// <summary>Gets whether its cluster has been visible for long enough to have noticed the conflict and stopped.</summary>
    public bool IsOverdue { get; init; }

    /// <summary>
    /// Gets whether both clusters have had a quorum and probed each other for so long that each must believe it ranks higher.
    /// </summary>
    public bool IsStalemate { get; init; }
}

/// <summary>What the data directory of a stopped node says about its cluster.</summary>
/// <param name="Cluster">The cluster's id.</param>
/// <param name="Self">The node.</param>
/// <param name="Members">The nodes that had joined. The list may be arbitrarily stale.</param>
/// <param name="Voters">Those of them that voted.</param>
internal sealed record SurvivorFacts(
    ClusterIncarnation Cluster, NodeId Self, IReadOnlyCollection<NodeId> Members, IReadOnlyCollection<NodeId> Voters)
{
    /// <summary>Gets whether the node's data is damaged, so that it cannot vote.</summary>
    public bool IsDamaged { get; init; }
}
