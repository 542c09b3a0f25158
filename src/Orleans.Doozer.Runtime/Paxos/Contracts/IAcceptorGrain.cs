using System.ComponentModel;
using Orleans.Concurrency;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// A node's Paxos acceptor for one store. It calls no other grain, and its votes are in the silo's journal.
/// The key is <c>store/node</c>, and the grain is activated only on that node.
/// </summary>
/// <remarks>Both phases carry batches, so their timeouts allow for a slow link. The replica retries on its own timers.</remarks>
[Alias("doozer.IAcceptorGrain")]
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IAcceptorGrain : IGrainWithStringKey
{
    /// <summary>Handles a request of Paxos phase 1.</summary>
    [Alias("Prepare"), AlwaysInterleave, ResponseTimeout("00:01:00")]
    Task<Message> Prepare(Envelope envelope, Prepare prepare);

    /// <summary>Handles requests of Paxos phase 2 for several slots, and returns one reply for each.</summary>
    [Alias("Accept"), AlwaysInterleave, ResponseTimeout("00:01:00")]
    Task<Message[]> Accept(Envelope envelope, Accept[] accepts);

    /// <summary>Returns the highest slot in which this node has accepted a value.</summary>
    [Alias("HighestAccepted"), AlwaysInterleave, ResponseTimeout("00:00:02")]
    Task<Message> HighestAccepted(Envelope envelope, HighestAcceptedQuery query);
}
