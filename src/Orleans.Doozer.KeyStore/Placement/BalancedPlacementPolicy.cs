using System.IO.Hashing;
using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer;

/// <summary>The default policy. It spreads each store's acceptors across zones, then across hosts, and then evenly across
/// the nodes, as it does the leaders. A node that joins or leaves moves little more than its own share of the votes.</summary>
public sealed class BalancedPlacementPolicy : IQuorumPlacementPolicy
{
    /// <inheritdoc/>
    public string Name => "balanced-4";

    /// <inheritdoc/>
    public IReadOnlyList<StorePlacement> Place(PlacementRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var planner = new QuorumPlanner(request.Nodes);

        // A node that reports no zone may be in any zone, so it gets no vote while each vote can have a known zone of its own.
        var zoned = request.Nodes.Where(node => node.Zone.Length > 0).ToList();
        var zones = zoned.DistinctBy(node => node.Zone).Count();
        var nodes = (zones >= request.AcceptorCount ? zoned : request.Nodes).Select(node => node.Id).ToList();
        var acceptors = request.Stores
            .Select(store => planner.Choose([], nodes, request.AcceptorCount, node => Affinity(store, node))).ToList();
        var leaders = new List<List<NodeId>>();
        var leveler = new LoadLeveler(request.Stores, nodes);
        leveler.Level(acceptors, (store, from, to) => planner.OverlapChange(acceptors[store], from, to).CompareTo((0, 0)) <= 0);
        foreach (var (store, voters) in request.Stores.Zip(acceptors))
        {
            leaders.Add([voters.MinBy(node => Affinity(store, node))]);
        }

        // Only a store's acceptors can lead it, so a node without a store to lead may share none with the busiest node.
        leveler.Level(leaders, (store, _, to) => acceptors[store].Contains(to), usesChains: true);
        return [.. acceptors.Zip(leaders, (voters, leader) => new StorePlacement(voters, leader[0]))];
    }

    /// <summary>Ranks a node for a store, independently of all other nodes (rendezvous hashing). Less is better.</summary>
    internal static ulong Affinity(string store, NodeId node) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{store}/{node}"));
}
