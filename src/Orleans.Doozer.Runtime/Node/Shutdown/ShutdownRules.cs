using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Shutdown;

/// <summary>What a stopping silo knows about another one.</summary>
internal enum PeerPhase
{
    /// <summary>The peer has not begun to stop. If it does, it will notice this silo and wait for it.</summary>
    Serving,

    /// <summary>The peer is listed as active, but did not answer. A routing silo is never asked.</summary>
    Silent,

    /// <summary>The peer has begun to stop, and still votes.</summary>
    Stopping,

    /// <summary>Orleans is deactivating all of the peer's grains, so it no longer votes or answers.</summary>
    ShuttingDown,
}

/// <summary>Another silo, and whether it may have application grains, or stop hooks that call grains.</summary>
internal sealed record PeerSilo(NodeId Node, PeerPhase Phase, bool HasGrains, bool RunsStopHooks = false)
{
    /// <summary>Gets whether this is a routing silo that reports its stop. Its hooks run until it leaves the cluster.</summary>
    public bool ReportsStop { get; init; }

    public bool IsStopping => ReportsStop || Phase is PeerPhase.Stopping or PeerPhase.ShuttingDown;
}

/// <summary>Decides how a silo stops, from the voters of each store and the state of the other silos.</summary>
internal sealed class ShutdownRules(NodeId self, IReadOnlyList<IReadOnlyList<NodeId>> stores, IReadOnlyList<PeerSilo> peers)
{
    /// <summary>Gets whether a serving peer stops only after this silo, so that its grace period is useless.</summary>
    public bool SilosStopInTurn { get; init; }

    /// <summary>Gets whether a store can serve now, but may not outlive this silo's grains if they deactivate as usual.</summary>
    public bool MustDrain => stores.Any(IsAtRisk);

    /// <summary>Gets whether no store has a majority without this silo and the others that are stopping.</summary>
    public bool AreAllStoresLost => stores.All(
        voters => voters.Count > 0 && !HasQuorum(voters, NodesIn(PeerPhase.Serving, PeerPhase.Silent)));

    /// <summary>Determines whether this silo's grains stay active, because another silo's stop hooks may call them.</summary>
    /// <remarks>A routing silo gets only the grace period, so that a slow one does not endanger these grains.</remarks>
    public bool MustDelayDrain(TimeSpan elapsed, TimeSpan limit) => MustDrain && elapsed < limit
        && peers.Any(peer => peer.RunsStopHooks
            || (peer is { Phase: PeerPhase.Silent, HasGrains: true } && elapsed < ShutdownSchedule.Grace));

    /// <summary>Determines whether another silo's services or hooks may call grains here, which the drain would reject.</summary>
    public bool MustAcceptCalls(TimeSpan elapsed, TimeSpan limit) =>
        elapsed < limit && peers.Any(peer => peer.RunsStopHooks || peer.ReportsStop);

    /// <summary>Determines whether another silo's grains still need this silo's vote.</summary>
    public bool MustWait(TimeSpan elapsed) => stores.Any(voters => voters.Contains(self) && IsAtRisk(voters))
        && peers.Any(peer => peer.HasGrains && MayStopToo(peer, elapsed));

    private static bool HasQuorum(IReadOnlyList<NodeId> voters, List<NodeId> nodes) =>
        voters.Count > 0 && new VotingConfiguration(voters).IsQuorum(nodes.Contains);

    private bool MayStopToo(PeerSilo peer, TimeSpan elapsed) => peer switch
    {
        { IsStopping: true } => true,
        { Phase: PeerPhase.Serving } when SilosStopInTurn => false,
        _ => elapsed < ShutdownSchedule.Grace,
    };

    private bool IsAtRisk(IReadOnlyList<NodeId> voters) => !HasQuorum(voters, NodesIn(PeerPhase.Serving))
        && HasQuorum(voters, [self, .. NodesIn(PeerPhase.Serving, PeerPhase.Silent, PeerPhase.Stopping)]);

    private List<NodeId> NodesIn(params PeerPhase[] phases) =>
        [.. peers.Where(peer => phases.Contains(peer.Phase)).Select(peer => peer.Node)];
}
