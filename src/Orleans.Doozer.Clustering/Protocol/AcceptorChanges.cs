using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>Pure functions that change the register's acceptor set. Each returns null if no change is needed.</summary>
internal static class AcceptorChanges
{
    /// <summary>Adds an acceptor, or corrects the address of one that moved.</summary>
    public static RegisterState? Add(RegisterState state, RegisterPeer peer) => state.Acceptors.Contains(peer) ? null
        : state.WithAcceptors(state.Acceptors.Where(other => other.Node != peer.Node).Append(peer));

    /// <summary>
    /// Adds a silo while there are fewer acceptors than wanted, or corrects its address. One acceptor becomes three in a single
    /// step, because two tolerate no failure.
    /// </summary>
    /// <param name="state">The current value.</param>
    /// <param name="ready">The reachable silos: first the one that joins, then others that could join with it.</param>
    /// <param name="wanted">The target number of acceptors.</param>
    public static RegisterState? Join(RegisterState state, IReadOnlyList<RegisterPeer> ready, int wanted)
    {
        if (IsAcceptor(state, ready[0].Node))
        {
            return Add(state, ready[0]);
        }

        var step = state.Acceptors.Length == 1 ? 2 : 1;
        var joining = ready.Where(peer => !IsAcceptor(state, peer.Node)).DistinctBy(peer => peer.Node).Take(step).ToList();
        return joining.Count == step && state.Acceptors.Length + step <= wanted
            ? state.WithAcceptors(state.Acceptors.Concat(joining))
            : null;
    }

    /// <summary>Removes one of the lost acceptors, if a silo is available to replace it.</summary>
    public static RegisterState? DropLost(RegisterState state, NodeId replacement, IReadOnlySet<NodeId> gone)
    {
        if (IsAcceptor(state, replacement))
        {
            return null;
        }

        var dropped = state.Acceptors.FirstOrDefault(peer => gone.Contains(peer.Node)).Node;
        return dropped.IsNone ? null : Drop(state, dropped);
    }

    /// <summary>Removes an acceptor, but never the last one.</summary>
    public static RegisterState? Drop(RegisterState state, NodeId node) =>
        state.Acceptors.Length == 1 || !IsAcceptor(state, node)
            ? null
            : state.WithAcceptors(state.Acceptors.Where(peer => peer.Node != node));

    private static bool IsAcceptor(RegisterState state, NodeId node) => state.Acceptors.Any(peer => peer.Node == node);
}
