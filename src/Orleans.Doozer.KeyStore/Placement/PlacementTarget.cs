using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>The voters and leader toward which a store is rebalanced.</summary>
/// <param name="Voters">As many voters as the store has now.</param>
/// <param name="Leader">The preferred leader, or none if a kept voter displaced it.</param>
/// <param name="Kept">The voters that the policy may not move, because they are pinned, departed or standbys.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlacementTarget(IReadOnlyList<NodeId> Voters, NodeId Leader, IReadOnlyList<NodeId> Kept)
{
    /// <summary>Chooses the next vote to move. Every move brings in a voter of the target and removes one that is not, so no move
    /// is ever reversed. Among those it takes the one that leaves the best spread across zones and hosts.</summary>
    /// <param name="planner">Knows the failure domains.</param>
    /// <param name="voters">The current voters.</param>
    /// <param name="movable">The voters whose votes can move now.</param>
    /// <param name="candidates">The nodes that can take a vote now.</param>
    /// <param name="leader">The current leader. If its vote is chosen, it must transfer leadership first.</param>
    internal (NodeId From, NodeId To)? FindMove(
        QuorumPlanner planner, IReadOnlyList<NodeId> voters, IEnumerable<NodeId> movable, IEnumerable<NodeId> candidates,
        NodeId leader)
    {
        // The leader's vote waits until there is a successor that will stay.
        var moves = from source in movable.Except(Voters)
                    where source != leader || voters.Intersect(Voters).Any()
                    from destination in candidates.Intersect(Voters)
                    orderby planner.OverlapChange(voters, source, destination), source == leader, destination != Leader
                    select ((NodeId, NodeId)?)(source, destination);
        return moves.FirstOrDefault();
    }
}
