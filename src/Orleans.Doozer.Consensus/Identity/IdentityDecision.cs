namespace Orleans.Doozer.Consensus.Identity;

/// <summary>What a node does, in order of severity.</summary>
internal enum IdentityOutcome
{
    /// <summary>The node starts or keeps running.</summary>
    Continue,

    /// <summary>The node answers its peers, serves no client, and checks again.</summary>
    Wait,

    /// <summary>The node exits. It can start again once the cause is gone.</summary>
    Refuse,

    /// <summary>The node exits and writes a marker that prevents later starts with the same data.</summary>
    Fence,
}

/// <summary>Why a node does not continue.</summary>
internal enum IdentityReason
{
    None,

    /// <summary>The other cluster was recovered from this one.</summary>
    Recovered,

    /// <summary>The other cluster was restored from a backup over this one's addresses.</summary>
    Restored,

    /// <summary>This node restored a backup, and an established cluster has a quorum at its addresses.</summary>
    RestoreAbandoned,

    /// <summary>This node and the other one were both given a backup to restore.</summary>
    RestoredTwice,

    /// <summary>The other node serves a restored backup that a majority has not joined yet.</summary>
    RestorePending,

    /// <summary>This node created a cluster at an address where another cluster expects a member.</summary>
    Displaced,

    /// <summary>The other node belongs to another cluster, and no rule says which of the two is obsolete.</summary>
    OtherCluster,

    /// <summary>Another process runs on a copy of this node's data.</summary>
    Duplicate,

    /// <summary>The cluster that an operator wants to replace can still make progress.</summary>
    ClusterIsRunning,

    /// <summary>Other nodes of the cluster still have data, which may be newer.</summary>
    OtherSurvivors,
}

/// <summary>The result of an identity rule.</summary>
/// <param name="Outcome">What the node does.</param>
/// <param name="Reason">Why.</param>
/// <param name="Peer">The node whose answer decided it, if any.</param>
internal sealed record IdentityDecision(IdentityOutcome Outcome, IdentityReason Reason, PeerFacts? Peer = null)
{
    public static IdentityDecision Continue { get; } = new(IdentityOutcome.Continue, IdentityReason.None);
}
