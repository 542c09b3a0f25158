namespace Orleans.Doozer.Consensus.Identity;

/// <summary>What a node that cannot trust its disk knows about itself.</summary>
/// <param name="Node">Its ID.</param>
/// <param name="ClusterId">The cluster that its data belongs to, or null if it cannot tell.</param>
/// <param name="Stores">The stores that it is configured to host.</param>
internal sealed record DamagedNode(NodeId Node, string? ClusterId, IReadOnlyList<string> Stores)
{
    /// <summary>Gets the configured name of the cluster, or null if it is unknown.</summary>
    public string? ClusterName { get; init; }

    /// <summary>Gets whether its node list has an address besides its own.</summary>
    public bool ListsOthers { get; init; }

    public bool HasDoubtfulSettings { get; init; }

    /// <summary>Gets whether it has recorded that another cluster replaced its own.</summary>
    public bool IsClusterOver { get; init; }

    /// <summary>Gets whether its directory still holds the copy from an earlier self-replacement.</summary>
    public bool HasDamagedCopy { get; init; }

    /// <summary>Gets the free space beyond the journal's reserve, which is negative on a full disk.</summary>
    public long SpareBytes { get; init; }
}

/// <summary>One store as a node with an intact replica sees it. This type is wire format.</summary>
/// <param name="Name">The store's name.</param>
/// <param name="Leader">The leader that the node follows, or none.</param>
/// <param name="Voters">The voters of the next slot.</param>
/// <param name="NextVoters">The voters once all decided changes have taken effect.</param>
/// <param name="Bytes">The size of the store's snapshot.</param>
internal sealed record StoreVote(
    string Name, NodeId Leader, IReadOnlyList<NodeId> Voters, IReadOnlyList<NodeId> NextVoters, long Bytes = 0);

/// <summary>A node's own account of where it can vote. This type is wire format.</summary>
/// <param name="Node">Its ID in the stores.</param>
/// <param name="ClusterId">The cluster of its stores, or an empty string if it has none yet.</param>
/// <param name="CanWrite">Whether its journal accepts votes.</param>
/// <param name="Stores">The stores that it is configured to host.</param>
/// <param name="Intact">Those of them in which it can vote and has caught up.</param>
internal sealed record VotingReport(
    NodeId Node, string ClusterId, bool CanWrite, IReadOnlyList<string> Stores, IReadOnlyList<StoreVote> Intact);

/// <summary>The answers of a node that belongs to some cluster. An embedded silo can have other IDs in the register.</summary>
/// <param name="RegisterNode">Its ID in the membership register.</param>
/// <param name="RegisterCluster">The cluster of that register.</param>
/// <param name="ClusterName">The name of that cluster.</param>
/// <param name="IsListed">Whether it answered at an address of the damaged node's list.</param>
internal sealed record ReplacementPeer(NodeId RegisterNode, string RegisterCluster, string ClusterName, bool IsListed)
{
    /// <summary>Gets its report, or null if it gave none, as an older version does.</summary>
    public VotingReport? Report { get; init; }

    /// <summary>Gets the register's acceptors from a linearizable read through it, or null if that read failed.</summary>
    public IReadOnlyList<NodeId>? Acceptors { get; init; }
}

/// <summary>What a damaged node does.</summary>
internal enum ReplacementStep
{
    /// <summary>It leaves the damage to the operator.</summary>
    Refuse,

    /// <summary>It keeps its files, and asks again.</summary>
    Wait,

    /// <summary>It moves its files aside, and joins as a new node.</summary>
    Replace,
}

/// <summary>The result of <see cref="ReplacementRules.Decide"/>.</summary>
/// <param name="Step">What the node does.</param>
/// <param name="Reason">Why, as a clause for the operator.</param>
internal sealed record ReplacementDecision(ReplacementStep Step, string Reason);
