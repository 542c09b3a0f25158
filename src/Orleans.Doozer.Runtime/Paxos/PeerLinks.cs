using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>One incarnation of a node. The first round after its restart begins a new count.</summary>
internal sealed record ProbedPeer(NodeId Node, SiloAddress Silo);

/// <summary>Decides from rounds of probes which peers this node cannot reach. It has one writer and many readers.</summary>
internal sealed class PeerLinks
{
    // Rounds are counted instead of time, so that a pause of this process cuts no link.
    private const int FailuresUntilCut = 3;
    private volatile Dictionary<ProbedPeer, int> _failures = [];

    /// <summary>Returns the IDs of the nodes that have failed several consecutive probes.</summary>
    public string[] ListUnreachable() =>
        [.. _failures.Where(peer => peer.Value >= FailuresUntilCut).Select(peer => peer.Key.Node.Value)];

    /// <summary>Records the peers that failed a round. All others have answered, or are no longer probed.</summary>
    public void RecordRound(IEnumerable<ProbedPeer> failed) =>
        _failures = failed.ToDictionary(peer => peer, peer => _failures.GetValueOrDefault(peer) + 1);
}
