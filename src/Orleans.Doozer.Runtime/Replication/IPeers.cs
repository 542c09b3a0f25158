using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Runtime.Replication;

/// <summary>The transport from a store's host to the other nodes.</summary>
internal interface IPeers
{
    /// <summary>Returns a proxy for a node's replica of a store, or null if the node is not active.</summary>
    IPeer? Find(string store, NodeId node);
}

/// <summary>Another node's replica of a store. A failed call is treated as a lost message.</summary>
internal interface IPeer
{
    Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts);

    Task<Message> SendAsync(Envelope envelope, Message request);

    Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request);

    Task<int[]?> RequestLeasesAsync(Envelope envelope, LeaseRequest request);
}
