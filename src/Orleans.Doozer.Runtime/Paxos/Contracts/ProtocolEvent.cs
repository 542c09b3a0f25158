using System.ComponentModel;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>Specifies the kind of a protocol event: a message of Consensus/Messages.cs, or a resulting state change.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ProtocolKind
{
    /// <summary>A node asks whether it would be elected.</summary>
    PreVote,

    /// <summary>The reply to a pre-vote.</summary>
    PreVoteReply,

    /// <summary>The request of Paxos phase 1.</summary>
    Prepare,

    /// <summary>The reply to a prepare, sent once the promise is durable.</summary>
    Promise,

    /// <summary>The request of Paxos phase 2.</summary>
    Accept,

    /// <summary>The reply to an accept, sent once the vote is durable.</summary>
    Accepted,

    /// <summary>A ballot was rejected in favor of a higher one.</summary>
    Rejected,

    /// <summary>The slot lies below the acceptor's snapshot.</summary>
    AlreadyDecided,

    /// <summary>A replica asks for decided slots.</summary>
    Fetch,

    /// <summary>The reply to a fetch.</summary>
    Fetched,

    /// <summary>Slots were decided and applied here.</summary>
    Decided,

    /// <summary>The leader or its ballot changed, or the leader was lost.</summary>
    Leader,

    /// <summary>The voters changed.</summary>
    Voters,

    /// <summary>The leader's heartbeat. It is only counted.</summary>
    Heartbeat,

    /// <summary>The reply to a heartbeat. It is only counted.</summary>
    HeartbeatReply,

    /// <summary>A linearizable read's query for the highest accepted slot. It is only counted.</summary>
    HighestAcceptedQuery,

    /// <summary>The reply with the highest accepted slot. It is only counted.</summary>
    HighestAccepted,

    /// <summary>The leader's query for the applied slot of a future voter. It is only counted.</summary>
    AppliedQuery,

    /// <summary>The reply with the applied slot. It is only counted.</summary>
    AppliedReply,
}

/// <summary>A protocol event on one node. Properties that do not apply to its kind have their default values.</summary>
[GenerateSerializer, Immutable, Alias("doozer.ProtocolEvent")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProtocolEvent
{
    /// <summary>Gets the sequence number, which starts at 1 whenever the node starts.</summary>
    [Id(0)]
    public long Number { get; init; }

    /// <summary>Gets the time of the event by the node's clock.</summary>
    [Id(1)]
    public DateTimeOffset At { get; init; }

    /// <summary>Gets the kind of event.</summary>
    [Id(2)]
    public ProtocolKind Kind { get; init; }

    /// <summary>Gets whether the message came from <see cref="Peer"/> or was sent to it; null if it is not a message.</summary>
    [Id(3)]
    public bool? IsIncoming { get; init; }

    /// <summary>Gets the peer, which may be this node. For <see cref="ProtocolKind.Leader"/>, it is the leader.</summary>
    [Id(4)]
    public NodeId Peer { get; init; }

    /// <summary>Gets the ballot.</summary>
    [Id(5)]
    public Ballot Ballot { get; init; }

    /// <summary>Gets the slot.</summary>
    [Id(6)]
    public Slot Slot { get; init; }

    /// <summary>Gets the higher ballot that caused a rejection.</summary>
    [Id(7)]
    public Ballot Promised { get; init; }

    /// <summary>Gets the size in bytes of the batch in an Accept message.</summary>
    [Id(8)]
    public int? Bytes { get; init; }

    /// <summary>Gets the number of entries in a Promise or Fetched message.</summary>
    [Id(9)]
    public int? Entries { get; init; }

    /// <summary>Gets whether a pre-vote was granted.</summary>
    [Id(10)]
    public bool? IsGranted { get; init; }

    /// <summary>Gets the new voters.</summary>
    [field: Id(11)]
    public IReadOnlyList<NodeId>? Voters { get; init => field = SerializableList.From(value); }
}

/// <summary>A page of a node's protocol events.</summary>
/// <param name="Status">The node's status.</param>
/// <param name="Counts">The number of events since recording began, indexed by <see cref="ProtocolKind"/>.</param>
/// <param name="Events">The newest events after the requested number, in order. Older ones that did not fit are omitted.</param>
/// <param name="Last">The number of the last event so far.</param>
[GenerateSerializer, Immutable, Alias("doozer.ProtocolPage")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProtocolPage(
    [property: Id(0)] NodeStatus Status,
    [property: Id(1)] long[] Counts,
    [property: Id(2)] ProtocolEvent[] Events,
    [property: Id(3)] long Last);
