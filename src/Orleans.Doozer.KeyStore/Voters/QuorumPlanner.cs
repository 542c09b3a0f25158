using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Chooses voters so that as few as possible share a zone, and then a host. The failure of one zone or host then costs few
/// votes.
/// </summary>
internal sealed class QuorumPlanner
{
    private readonly StoreView? _view;
    private readonly Dictionary<NodeId, PlacementNode> _nodes = [];

    /// <summary>Creates a planner that reads each node's zone and host from a view.</summary>
    public QuorumPlanner(StoreView view) => _view = view;

    /// <summary>Creates a planner for the specified nodes only.</summary>
    public QuorumPlanner(IEnumerable<PlacementNode> nodes) => _nodes = nodes.ToDictionary(node => node.Id);

    /// <summary>Chooses up to <paramref name="count"/> candidates, the best first: by zone, then host, then
    /// <paramref name="rank"/>, then id. Each counts as a voter for those after it.</summary>
    public List<NodeId> Choose<TRank>(
        IReadOnlyList<NodeId> voters, IReadOnlyList<NodeId> candidates, int count, Func<NodeId, TRank> rank)
    {
        var chosen = voters.ToList();
        var left = candidates.ToList();
        while (left.Count > 0 && chosen.Count < voters.Count + count)
        {
            var best = left.MinBy(node => (CountShared(chosen, node), rank(node), node));
            left.Remove(best);
            chosen.Add(best);
        }

        return chosen[voters.Count..];
    }

    /// <summary>Returns how a move changes the number of voter pairs that share a zone, and a host. Less is better.</summary>
    public (int Zone, int Host) OverlapChange(IReadOnlyList<NodeId> voters, NodeId from, NodeId to)
    {
        var others = voters.Where(voter => voter != from).ToList();
        var (before, after) = (CountShared(others, from), CountShared(others, to));
        return (after.Zone - before.Zone, after.Host - before.Host);
    }

    /// <summary>
    /// Finds the move of a vote, from a movable voter to a candidate, that most reduces the sharing of zones and hosts. Every
    /// move strictly reduces it, so the process terminates after a few moves and never reverses one.
    /// </summary>
    /// <returns>The move, or null if none improves the spread.</returns>
    public (NodeId From, NodeId To)? FindMove(
        IReadOnlyList<NodeId> voters, IReadOnlyList<NodeId> movable, IReadOnlyList<NodeId> candidates)
    {
        (int, int) best = default;
        (NodeId, NodeId)? move = null;
        foreach (var from in movable)
        {
            foreach (var to in candidates)
            {
                var gain = OverlapChange(voters, from, to);

                // A node that reports no zone may be in any zone.
                if (gain.CompareTo(best) < 0 && (DomainsOf(to).Zone.Length > 0 || DomainsOf(from).Zone.Length == 0))
                {
                    (best, move) = (gain, (from, to));
                }
            }
        }

        return move;
    }

    /// <summary>
    /// Counts the voters that share a node's zone, and its host. An unreported zone or host is shared with no voter.
    /// </summary>
    private (int Zone, int Host) CountShared(List<NodeId> voters, NodeId node)
    {
        var (_, zone, host) = DomainsOf(node);
        var inZone = zone.Length == 0 ? 0 : voters.Count(voter => DomainsOf(voter).Zone == zone);
        var onHost = host.Length == 0 ? 0 : voters.Count(voter => DomainsOf(voter).Host == host);
        return (inZone, onHost);
    }

    private PlacementNode DomainsOf(NodeId node)
    {
        if (!_nodes.TryGetValue(node, out var domains))
        {
            _nodes[node] = domains = PlacementFiles.Describe(_view!, node);
        }

        return domains;
    }
}
