using Orleans.Doozer.Consensus;

namespace Orleans.Doozer;

/// <summary>Chooses the acceptors (voters) and the preferred leader of every store in a cluster.</summary>
/// <remarks>
/// The leader of each store evaluates the policy on its own silo and moves its store toward the result, one step at a time.
/// <see cref="Place"/> must therefore be a pure function: fast, thread-safe, and with the same result for the same request on
/// every silo. A policy cannot endanger stored data, because its choice takes effect only through each store's log.
/// </remarks>
public interface IQuorumPlacementPolicy
{
    /// <summary>Gets a name that identifies the policy and its settings. Rebalancing pauses while the members of a store record
    /// different names, so change the name whenever the results change.</summary>
    string Name { get; }

    /// <summary>Returns one placement for each store of the request, in the same order.</summary>
    IReadOnlyList<StorePlacement> Place(PlacementRequest request);
}

/// <summary>The input of an <see cref="IQuorumPlacementPolicy"/>.</summary>
/// <param name="Stores">The names of all stores, in ordinal order.</param>
/// <param name="Nodes">The nodes that may vote, ordered by id.</param>
/// <param name="AcceptorCount">The number of acceptors for each store: at least 1, and at most the number of nodes.</param>
public sealed record PlacementRequest(IReadOnlyList<string> Stores, IReadOnlyList<PlacementNode> Nodes, int AcceptorCount);

/// <summary>A node and its failure domains.</summary>
/// <param name="Id">The node's permanent id.</param>
/// <param name="Zone">The node's zone, or an empty string if it has none.</param>
/// <param name="Host">The name of the node's machine, or an empty string if it is unknown.</param>
public sealed record PlacementNode(NodeId Id, string Zone, string Host);

/// <summary>The nodes on which one store should run.</summary>
/// <param name="Acceptors">Exactly <see cref="PlacementRequest.AcceptorCount"/> distinct nodes of the request.</param>
/// <param name="Leader">The preferred leader, which must be one of the acceptors.</param>
public sealed record StorePlacement(IReadOnlyList<NodeId> Acceptors, NodeId Leader);
