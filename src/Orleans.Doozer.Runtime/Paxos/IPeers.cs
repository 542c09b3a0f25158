using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>The transport from a store's host to the other nodes.</summary>
internal interface IPeers
{
    /// <summary>Returns a proxy for a node's replica of a store, or null if the node is not active.</summary>
    IPeer? Find(string store, NodeId node);

    /// <summary>Lists the nodes that are active, including this one.</summary>
    IReadOnlyList<NodeId> ActiveNodes();

    /// <summary>Determines whether a node is active.</summary>
    bool IsActive(NodeId node) => ActiveNodes().Contains(node);

    /// <summary>Returns a proxy like <see cref="Find"/>.</summary>
    /// <exception cref="DoozerUnavailableException">The node is not active.</exception>
    IPeer Get(string store, NodeId node) =>
        Find(store, node) ?? throw new DoozerUnavailableException($"node {node} is not active");
}

/// <summary>Another node's replica of a store. A failed call is treated as a lost message.</summary>
internal interface IPeer
{
    Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts);

    Task<Message> SendAsync(Envelope envelope, Message request);

    Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request);

    Task<int[]?> RequestLeasesAsync(Envelope envelope, LeaseRequest request);

    Task<SnapshotChunk> FetchSnapshotAsync(Envelope envelope, int chunk);

    Task<NodeStatus> GetStatusAsync(Envelope envelope);

    Task<ProtocolPage> GetProtocolAsync(Envelope envelope, long after, int limit);
}
