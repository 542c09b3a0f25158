using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <content>Moves votes and leadership toward the store's placement while no voter needs to be replaced.</content>
internal sealed partial class VoterReconciler
{
    /// <summary>Gets the voter that should take over leadership according to the last plan, or none.</summary>
    public NodeId Successor { get; private set; }

    /// <summary>Plans one step: returns a vote to move, or sets <see cref="Successor"/>, or does neither.</summary>
    private (NodeId From, NodeId To)? Rebalance(
        StoreView view, QuorumPlanner planner, List<NodeId> candidates, NodeId self, long nowMs)
    {
        var slots = ControlFiles.VoterSlots(view);
        var voters = ControlFiles.Voters(view);

        // A stopped voter without a successor keeps its mark, which must not pause the balancing of leaders for good.
        if (voters.Any(voter => Departures.IsLeaving(view, voter) && !PlacementFiles.HasDeparted(view, voter)))
        {
            return null;
        }

        candidates = candidates.FindAll(node => VoteEligibility.MayTake(view, node));
        var movable = candidates.Count > 0 && !voters.Any(_badDiskMs.ContainsKey) && MayMove(voters, self, nowMs)
            ? voters.Where(voter => slots.Count(slot => slot.Voter == voter) == 1).ToList()
            : [];
        if (options.Placement is null)
        {
            return planner.FindMove(voters, movable.FindAll(voter => voter != self), candidates);
        }

        if (options.Placement.FindTarget(options.Store, view, out _) is not { } target)
        {
            return null;
        }

        var move = target.FindMove(planner, voters, movable, candidates, self);
        if (move is { } found && found.From != self)
        {
            return move;
        }

        // A leader never moves its own vote, which would force an undirected election. It transfers leadership to a voter that
        // stays, and that voter moves the vote.
        var successors = voters.Contains(target.Leader) ? [target.Leader]
            : move is null ? []
            : voters.Intersect(target.Voters);
        Successor = successors.FirstOrDefault(voter =>
            voter != self && !_badDiskMs.ContainsKey(voter) && IsSteady(voter, options.SuccessorSteadyMs, nowMs));

        // A pin exempts a vote from load balancing, but not from the spread across zones and hosts. The move removes the pin, so
        // this rule and the policy cannot undo each other's moves indefinitely.
        return Successor.IsNone && !target.Voters.Except(voters).Any()
            ? planner.FindMove(voters, movable.FindAll(voter => voter != self && target.Kept.Contains(voter)), candidates)
            : null;
    }

    /// <summary>Records which members have departed or returned, and deletes stale pins.</summary>
    private List<Command> UpdatePlacementFiles(StoreView view, NodeId self, long nowMs)
    {
        if (options.Placement is null)
        {
            return [];
        }

        var writes = PlacementFiles.DeleteStalePins(view).ToList();
        foreach (var node in PlacementFiles.Members(view))
        {
            var path = ControlFiles.NodeFile(node, PlacementFiles.Departed);
            var revision = view.Get(path).Revision;
            var hasTimedOut = HasDiskTimedOut(node, nowMs) || (node != self && IsSilent(node, options.SilenceMs, nowMs));
            var hasReturned = !_badDiskMs.ContainsKey(node) && (node == self || IsSteady(node, options.SilenceMs, nowMs));
            if (revision == Revision.Missing && hasTimedOut)
            {
                writes.Add(new(null, WriteKind.Set, path, "true"u8.ToArray(), revision));
            }
            else if (revision.IsFile && hasReturned)
            {
                // A node must stay for a full timeout before it counts again, so that a flapping node does not churn the votes.
                writes.Add(new(null, WriteKind.Delete, path, default, revision));
            }
        }

        return writes;
    }
}
