using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>Chooses which nodes should vote: so that as few voters as possible share a zone, then a host; the fault that takes one of
/// these away then takes few votes with it.</summary>
internal sealed class QuorumPlanner
{
    private readonly StoreView? _view;
    private readonly Dictionary<NodeId, PlacementNode> _places = [];

    /// <summary>Makes a planner.</summary>
    /// <param name="view">Tells each node's zone and host.</param>
    public QuorumPlanner(StoreView view) => _view = view;

    /// <summary>Creates a planner for the specified nodes only.</summary>
    public QuorumPlanner(IEnumerable<PlacementNode> nodes) => _places = nodes.ToDictionary(node => node.Id);

    /// <summary>Chooses up to <paramref name="count"/> candidates, the best first: by zone, then host, then
    /// <paramref name="rank"/>, then id. Each counts as a voter for those after it.</summary>
    public List<NodeId> Choose<TRank>(
        IReadOnlyList<NodeId> voters, IReadOnlyList<NodeId> candidates, int count, Func<NodeId, TRank> rank)
    {
        var chosen = voters.ToList();
        var left = candidates.ToList();
        while (left.Count > 0 && chosen.Count < voters.Count + count)
        {
            var best = left.MinBy(node => (Neighbours(chosen, node), rank(node), node));
            left.Remove(best);
            chosen.Add(best);
        }

        return chosen[voters.Count..];
    }

    /// <summary>Returns how a move changes the number of voter pairs that share a zone, and a host. Less is better.</summary>
    public (int Zone, int Host) OverlapChange(IReadOnlyList<NodeId> voters, NodeId from, NodeId to)
    {
        var others = voters.Where(voter => voter != from).ToList();
        var (before, after) = (Neighbours(others, from), Neighbours(others, to));
        return (after.Zone - before.Zone, after.Host - before.Host);
    }

    /// <summary>Finds the vote that would help most elsewhere: its holder shares a zone or host with more voters than the candidate would. Each such move
    /// leaves fewer voters that share one, so a few moves end it, and none is ever taken back.</summary>
    /// <param name="voters">Who votes.</param>
    /// <param name="movable">Whose votes may move.</param>
    /// <param name="candidates">Who could vote.</param>
    /// <returns>Who gives its vote to whom; null when all votes are where they should be.</returns>
    public (NodeId From, NodeId To)? FindMove(IReadOnlyList<NodeId> voters, IReadOnlyList<NodeId> movable, IReadOnlyList<NodeId> candidates)
    {
        (int, int) best = default;
        (NodeId, NodeId)? move = null;
        foreach (var from in movable)
        {
            foreach (var to in candidates)
            {
                var gain = OverlapChange(voters, from, to);

                // A node that tells no zone may be in any.
                if (gain.CompareTo(best) < 0 && (PlaceOf(to).Zone.Length > 0 || PlaceOf(from).Zone.Length == 0))
                {
                    (best, move) = (gain, (from, to));
                }
            }
        }

        return move;
    }

    /// <summary>How many voters share a node's zone, and its host. A node that tells none shares none.</summary>
    private (int Zone, int Host) Neighbours(List<NodeId> voters, NodeId node)
    {
        var (_, zone, host) = PlaceOf(node);
        return (zone.Length == 0 ? 0 : voters.Count(voter => PlaceOf(voter).Zone == zone), host.Length == 0 ? 0 : voters.Count(voter => PlaceOf(voter).Host == host));
    }

    private PlacementNode PlaceOf(NodeId node)
    {
        if (!_places.TryGetValue(node, out var place))
        {
            _places[node] = place = PlacementFiles.Describe(_view!, node);
        }

        return place;
    }
}
