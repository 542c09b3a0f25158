using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>The other nodes, as the host of a store reaches them.</summary>
internal interface IPeers
{
    /// <summary>The way to a node's part in a store; null when there is none now.</summary>
    IPeer? Find(string store, NodeId node);
}

/// <summary>Another node's part in a store. A call that fails is a lost message.</summary>
internal interface IPeer
{
    Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts);

    Task<Message> AskAsync(Envelope envelope, Message request);

    Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request);

    Task<int[]?> AskLeasesAsync(Envelope envelope, LeaseRequest request);
}
