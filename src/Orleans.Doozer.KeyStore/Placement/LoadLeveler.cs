using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Evens out the load that rendezvous hashing leaves. It prefers the move that departs least from the hash order, so nearly
/// the same moves result when a node joins or leaves.
/// </summary>
internal sealed class LoadLeveler(IReadOnlyList<string> stores, List<NodeId> nodes)
{
    // Among many nodes, an exact balance needs long chains of moves, which triple the votes that a join moves.
    private const int NodesPerToleratedRole = 7;

    // For the same reason, chains would double the leaders that a join moves among 100 nodes.
    private const int MaxNodesForChains = 13;

    private readonly Dictionary<NodeId, int> _indexOf = nodes.Index().ToDictionary(node => node.Item, node => node.Index);
    private readonly long[][] _costs =
        [.. stores.Select(store => nodes.Select(node => (long)(BalancedPlacementPolicy.Affinity(store, node) >> 2)).ToArray())];

    /// <summary>Moves roles to nodes that have clearly fewer. Each step lowers the sum of the squared loads.</summary>
    /// <param name="holders">The nodes that have the role in each store.</param>
    /// <param name="mayMove">Whether the role in the store with this index may move from one node to another.</param>
    /// <param name="usesChains">
    /// Whether, in a small cluster, load may pass through other nodes when no single move helps. Each store must then have only
    /// one holder.
    /// </param>
    public void Level(List<List<NodeId>> holders, Func<int, NodeId, NodeId, bool> mayMove, bool usesChains = false)
    {
        var loads = new int[nodes.Count];
        foreach (var holder in holders.SelectMany(store => store))
        {
            loads[_indexOf[holder]]++;
        }

        var tolerance = Math.Max(1, Math.Min(nodes.Count / NodesPerToleratedRole, loads.Sum() / nodes.Count / 2));
        var allowed = Enumerable.Range(0, stores.Count).Select(ListMoves).ToArray();
        while (FindCheapest(allowed, loads, tolerance) is { } move)
        {
            Make(move);
        }

        while (usesChains && nodes.Count <= MaxNodesForChains && FindChain(allowed, loads, tolerance) is { } chain)
        {
            chain.ForEach(Make);
        }

        void Make(Move move)
        {
            holders[move.Store].Remove(nodes[move.From]);
            holders[move.Store].Add(nodes[move.To]);
            loads[move.From]--;
            loads[move.To]++;
            allowed[move.Store] = ListMoves(move.Store);
        }

        Move[] ListMoves(int store) =>
        [
            .. from source in holders[store]
               from target in nodes
               where !holders[store].Contains(target) && mayMove(store, source, target)
               let cost = _costs[store][_indexOf[target]] - _costs[store][_indexOf[source]]
               orderby cost
               select new Move(store, _indexOf[source], _indexOf[target], cost),
        ];
    }

    private static Move? FindCheapest(Move[][] allowed, int[] loads, int tolerance)
    {
        Move? best = null;
        foreach (var moves in allowed)
        {
            for (var i = 0; i < moves.Length && (best is null || moves[i].Cost < best.Cost); i++)
            {
                if (loads[moves[i].From] - loads[moves[i].To] > tolerance)
                {
                    best = moves[i];
                }
            }
        }

        return best;
    }

    /// <summary>Finds moves that pass one role from a node to one that has clearly fewer, by a breadth-first search.</summary>
    private static List<Move>? FindChain(Move[][] allowed, int[] loads, int tolerance)
    {
        var movesFrom = allowed.SelectMany(moves => moves).OrderBy(move => move.Cost).ToLookup(move => move.From);

        // The nodes that a search has reached lead to no target for a source with less load either.
        var reached = new SortedSet<int>();
        foreach (var source in Enumerable.Range(0, loads.Length).OrderByDescending(node => loads[node]))
        {
            var pending = new Queue<(int Node, List<Move> Chain)>();
            if (reached.Add(source))
            {
                pending.Enqueue((source, []));
            }

            while (pending.TryDequeue(out var next))
            {
                if (loads[source] - loads[next.Node] > tolerance)
                {
                    return next.Chain;
                }

                foreach (var move in movesFrom[next.Node])
                {
                    if (reached.Add(move.To))
                    {
                        pending.Enqueue((move.To, [.. next.Chain, move]));
                    }
                }
            }
        }

        return null;
    }

    private sealed record Move(int Store, int From, int To, long Cost);
}
