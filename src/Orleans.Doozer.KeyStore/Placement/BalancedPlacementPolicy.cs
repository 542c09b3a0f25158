using System.IO.Hashing;
using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer;

/// <summary>The default policy. It spreads each store's acceptors across zones, then across hosts, and then prefers the nodes
/// with the fewest votes so far. The acceptor that leads the fewest stores so far becomes the preferred leader.</summary>
public sealed class BalancedPlacementPolicy : IQuorumPlacementPolicy
{
    /// <inheritdoc/>
    public string Name => "balanced-2";

    /// <inheritdoc/>
    public IReadOnlyList<StorePlacement> Place(PlacementRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var planner = new QuorumPlanner(request.Nodes);

        // A node that reports no zone may be in any zone, so it gets no vote while each vote can have a known zone of its own.
        var zoned = request.Nodes.Where(node => node.Zone.Length > 0).ToList();
        var zones = zoned.DistinctBy(node => node.Zone).Count();
        var nodes = (zones >= request.AcceptorCount ? zoned : request.Nodes).Select(node => node.Id).ToList();
        var votes = nodes.ToDictionary(node => node, _ => 0);
        var leads = nodes.ToDictionary(node => node, _ => 0);
        var placements = new List<StorePlacement>();
        foreach (var store in request.Stores)
        {
            var acceptors = planner.Choose([], nodes, request.AcceptorCount, node => (votes[node], Affinity(store, node)));
            var leader = acceptors.MinBy(node => (leads[node], Affinity(store, node)));
            acceptors.ForEach(node => votes[node]++);
            leads[leader]++;
            placements.Add(new(acceptors, leader));
        }

        return placements;
    }

    // Breaking ties by a hash of the pair, as in rendezvous hashing, keeps more votes in place when a node joins or leaves.
    private static ulong Affinity(string store, NodeId node) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{store}/{node}"));
}
