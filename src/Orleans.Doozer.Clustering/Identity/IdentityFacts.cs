using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>A cluster as one of its nodes reports it.</summary>
/// <param name="Id">The cluster's id.</param>
/// <param name="Members">How many nodes are known to have joined, including the first. Non-voters count.</param>
/// <param name="IsSoleFounder">Whether the node created the cluster and has always been its only register acceptor.</param>
/// <param name="HasQuorum">Whether a linearizable read of the membership register through the node just succeeded.</param>
internal sealed record ClusterFacts(ClusterIncarnation Id, int Members, bool IsSoleFounder, bool HasQuorum)
{
    // The table also has one row for each store, which records its founder and is no node.
    private const string StoreRowPrefix = "doozer:";

    /// <summary>Derives the facts from messages that every released version sends.</summary>
    /// <param name="welcome">The node's answer to a hello.</param>
    /// <param name="register">The newest known value of its register, if any.</param>
    /// <param name="hasQuorum">Whether that value was just read from a quorum.</param>
    public static ClusterFacts From(WelcomeReply welcome, RegisterState? register, bool hasQuorum)
    {
        var id = ClusterIncarnation.Parse(welcome.ClusterId);
        var rows = (register?.Rows.Values ?? [])
            .Where(row => row.SiloName is { } name && !name.StartsWith(StoreRowPrefix, StringComparison.Ordinal));

        // A restore needs a majority of addresses, so a node whose disk was replaced must not count twice.
        var newest = rows.OrderByDescending(row => row.StartTicks).DistinctBy(row => row.Silo.Split('@')[0]);
        var silos = (id.IsRestored ? newest : rows).Select(row => row.SiloName!);
        var members = silos.Union(welcome.KnownAcceptors.Select(peer => peer.Node.Value), StringComparer.Ordinal).Count();
        var isSoleFounder = welcome.KnownVersion <= 1 && welcome.KnownAcceptors.All(peer => peer.Node == welcome.Node);
        return new(id, Math.Max(members, 1), isSoleFounder, hasQuorum);
    }
}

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

    /// <summary>Derives the facts from its answers to a hello and to a read; the latter is null if it failed.</summary>
    public static PeerFacts From(string address, WelcomeReply welcome, RegisterState? read) =>
        new(address, welcome.Node, ClusterFacts.From(welcome, read, hasQuorum: read is not null))
        {
            IsVoter = welcome.KnownAcceptors.Any(peer => peer.Node == welcome.Node),
        };
}

/// <summary>What the data directory of a stopped node says about its cluster.</summary>
/// <param name="Cluster">The cluster's id.</param>
/// <param name="Self">The node.</param>
/// <param name="Members">The nodes that had joined. The list may be arbitrarily stale.</param>
/// <param name="Voters">Those of them that voted.</param>
internal sealed record SurvivorFacts(
    ClusterIncarnation Cluster, NodeId Self, IReadOnlyCollection<NodeId> Members, IReadOnlyCollection<NodeId> Voters);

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

/// <summary>What a node that belongs to no cluster does next.</summary>
internal enum Founding
{
    /// <summary>It joins the cluster of a node that has one.</summary>
    Join,

    /// <summary>It bootstraps a cluster.</summary>
    Found,

    /// <summary>It waits for a cluster: its own address is not on its list, so it may only join.</summary>
    AwaitCluster,

    /// <summary>It waits until all others have answered: an unreachable node may belong to a cluster.</summary>
    AwaitAnswers,

    /// <summary>
    /// It waits for the node that bootstraps: the first on the list, or one that is first on a list of its own.
    /// </summary>
    AwaitFounder,
}
