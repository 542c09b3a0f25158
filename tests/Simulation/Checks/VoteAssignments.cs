using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Checks which nodes gain and lose votes, in the runs in which only the leader assigns them.</summary>
internal sealed class VoteAssignments(World world)
{
    /// <summary>Gets the number of votes that left a node after it had begun to stop.</summary>
    public int Handovers { get; private set; }

    /// <summary>Checks a slot that changed the voters.</summary>
    public void Changed(StoreView before, StoreView after)
    {
        if (!world.Options.HasGracefulStops)
        {
            return;
        }

        var former = ControlFiles.Voters(before);
        var current = ControlFiles.Voters(after);
        var newSlots = ControlFiles.VoterSlots(after).Count - ControlFiles.VoterSlots(before).Count;
        SimFailure.Require(
            current.Count(IsInMemory) <= former.Count(IsInMemory) + newSlots && 2 * current.Count(IsInMemory) < current.Count,
            "durable votes",
            $"{current.Count(IsInMemory)} of {current.Count} votes are in memory, after {former.Count(IsInMemory)} of {former.Count}");
        foreach (var node in current.Except(former))
        {
            // The same slot may also set or clear the node's files.
            SimFailure.Require(
                !IsExcluded(before, node) || !IsExcluded(after, node),
                "eligibility", $"node {node} got a vote although it is a standby or is stopping");
        }

        var demoted = former.Except(current).ToList();
        SimFailure.Require(
            world.Options.VoterSilenceMs > 0 || demoted.TrueForAll(IsInMemory),
            "fixed votes", $"a durable vote left one of {string.Join(", ", demoted)} although the voter timeout is 0");
        Handovers += demoted.Count(node => Departures.IsLeaving(before, node));
    }

    private static bool IsExcluded(StoreView view, NodeId node) =>
        ControlFiles.IsStandby(view, node) || Departures.IsLeaving(view, node);

    private bool IsInMemory(NodeId node) => world.Find(node)!.IsInMemory;
}
