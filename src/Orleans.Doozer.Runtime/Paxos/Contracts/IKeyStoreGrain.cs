using System.ComponentModel;
using Orleans.Concurrency;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// A node's replica of a store, which proposes commands and learns and applies the decided log. The activation owns the running
/// replica. The key is <c>store/node</c>, and the grain is activated only on that node.
/// </summary>
[Alias("doozer.IKeyStoreGrain")]
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IKeyStoreGrain : IGrainWithStringKey
{
    /// <summary>Handles the leader's heartbeat.</summary>
    [Alias("Heartbeat"), AlwaysInterleave, ResponseTimeout("00:00:02")]
    Task<Message> Heartbeat(Envelope envelope, Heartbeat heartbeat);

    /// <summary>Reports this replica's durable progress to the leader.</summary>
    [Alias("Applied"), AlwaysInterleave, ResponseTimeout("00:00:02")]
    Task<Message> Applied(Envelope envelope, AppliedQuery query);

    /// <summary>Handles a prospective candidate's pre-vote request.</summary>
    [Alias("PreVote"), AlwaysInterleave, ResponseTimeout("00:00:02")]
    Task<Message> PreVote(Envelope envelope, PreVote preVote);

    /// <summary>Returns decided slots to another replica. The timeout allows for a full page on a slow link.</summary>
    [Alias("Fetch"), AlwaysInterleave, ResponseTimeout("00:01:00")]
    Task<Message> Fetch(Envelope envelope, Fetch fetch);

    /// <summary>Proposes commands that another node forwarded. Returns when each is applied or abandoned.</summary>
    [Alias("Propose"), AlwaysInterleave, ResponseTimeout("00:00:05")]
    Task<ProposeReply> Propose(Envelope envelope, ProposeRequest request);

    /// <summary>Renews or queries leases on behalf of another node.</summary>
    /// <returns>The remaining milliseconds of each lease, or -1 if it has expired; null if this node is not the leader.</returns>
    [Alias("Leases"), AlwaysInterleave, ResponseTimeout("00:00:03")]
    Task<int[]?> Leases(Envelope envelope, LeaseRequest request);

    /// <summary>Returns a chunk of the base snapshot. A joining replica reads the chunks in order, starting at 0.</summary>
    [Alias("FetchSnapshot"), AlwaysInterleave, ResponseTimeout("00:00:10")]
    Task<SnapshotChunk> FetchSnapshot(Envelope envelope, int chunk);

    /// <summary>Returns this node's status to another node.</summary>
    [Alias("Status"), AlwaysInterleave, ResponseTimeout("00:00:02")]
    Task<NodeStatus> Status(Envelope envelope);

    /// <summary>Returns this node's protocol events, for another node's web UI.</summary>
    [Alias("Protocol"), AlwaysInterleave, ResponseTimeout("00:00:02")]
    Task<ProtocolPage> Protocol(Envelope envelope, long after, int limit);
}
