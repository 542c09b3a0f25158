namespace Orleans.Doozer.Consensus.Identity;

/// <summary>How much evidence there is that an operator wants a cluster. One mistake can create the first two kinds.</summary>
internal enum ClusterStanding
{
    /// <summary>Bootstrapped, and never joined by a second node.</summary>
    Lone,

    /// <summary>Restored from a backup, and not yet joined by a majority of its node list.</summary>
    Provisional,

    /// <summary>Joined by other nodes, or recovered with an operator's confirmation.</summary>
    Established,
}

/// <summary>One cluster in a conflict, summarized over those of its nodes that answer.</summary>
/// <param name="Peer">The node that represents it.</param>
/// <param name="Standing">The highest standing that one of its nodes reports.</param>
/// <param name="HasQuorum">Whether one of its nodes has a quorum.</param>
/// <param name="Running">How many of its nodes answer.</param>
internal sealed record ClusterSide(PeerFacts Peer, ClusterStanding Standing, bool HasQuorum, int Running)
{
    public ClusterIncarnation Id => Peer.Cluster.Id;

    /// <summary>Summarizes a node's own cluster.</summary>
    public static ClusterSide Of(NodeFacts self, IReadOnlyList<PeerFacts> peers) => new(
        new(self.Address, NodeId.None, self.Cluster),
        IdentityRules.StandingOf(self.Cluster),
        self.Cluster.HasQuorum,
        1 + peers.Where(peer => peer.Cluster.Id.Text == self.Cluster.Id.Text).DistinctBy(peer => peer.Node).Count());

    /// <summary>Summarizes each cluster that the peers belong to.</summary>
    public static IEnumerable<ClusterSide> Group(IReadOnlyList<PeerFacts> peers) =>
        peers.GroupBy(peer => peer.Cluster.Id.Text).Select(nodes => new ClusterSide(
            nodes.MaxBy(peer => (peer.ProbesThisNode, peer.Cluster.IsSoleAcceptor))!,
            nodes.Max(peer => IdentityRules.StandingOf(peer.Cluster)),
            nodes.Any(peer => peer.Cluster.HasQuorum),
            nodes.DistinctBy(peer => peer.Node).Count()));
}
