using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// A message between nodes. Any message may be lost, duplicated, delayed or reordered, so each carries what the receiver needs
/// to evaluate it in isolation: a ballot, a slot or a round. Its envelope carries the cluster id, the store and the sender.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.Message")]
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record Message
{
    /// <summary>
    /// Gets whether this reply may be sent only after all of the sender's earlier writes are durable. Other replies report what
    /// a majority has made durable, or promise nothing.
    /// </summary>
    public virtual bool RequiresSync => false;
}

/// <summary>A message that has exactly one reply and can safely be resent if none arrives.</summary>
[GenerateSerializer, Immutable, Alias("doozer.PeerRequest")]
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record PeerRequest : Message;

/// <summary>
/// Phase 1a, sent by a candidate to each voter, starting with its own acceptor. The acceptor promises to reject lower ballots
/// and reports its accepted entries starting at <paramref name="From"/>. Each further page is requested by a Prepare with a
/// later slot.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.Prepare")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Prepare([property: Id(0)] Ballot Ballot, [property: Id(1)] Slot From) : PeerRequest;

/// <summary>
/// Phase 1b, sent by an acceptor once its promise is durable. For each slot, the candidate or leader adopts the batch with the
/// highest ballot.
/// </summary>
/// <param name="Ballot">The promised ballot.</param>
/// <param name="From">The first slot that this page covers.</param>
/// <param name="Entries">The accepted entries from that slot on, in slot order.</param>
/// <param name="ReleasedTo">Slots up to this one are decided and omitted. A node that lacks them must fetch them.</param>
/// <param name="More">Whether more pages follow. The promise counts only after the last page.</param>
[GenerateSerializer, Immutable, Alias("doozer.Promise")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Promise(
    [property: Id(0)] Ballot Ballot,
    [property: Id(1)] Slot From,
    [property: Id(2)] AcceptedEntry[] Entries,
    [property: Id(3)] Slot ReleasedTo,
    [property: Id(4)] bool More) : Message
{
    /// <summary>Gets the sender's clock in Unix milliseconds. Older nodes send 0.</summary>
    [Id(5)]
    public long WallMs { get; init; }

    /// <inheritdoc/>
    public override bool RequiresSync => true;
}

/// <summary>
/// Phase 2a, sent by the leader to every voter of the slot, including itself, and resent until the voter replies. The acceptor
/// accepts unless it has promised a higher ballot, and its replica then also treats the message as a heartbeat.
/// </summary>
/// <param name="Entry">The slot, the leader's ballot and the batch.</param>
/// <param name="DecidedTo">The last decided slot. Under steady writes, this saves a separate announcement.</param>
/// <param name="IsReported">The leader will report its own vote to this receiver (<see cref="Heartbeat.VotedTo"/>).</param>
[GenerateSerializer, Immutable, Alias("doozer.Accept")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Accept(
    [property: Id(0)] AcceptedEntry Entry,
    [property: Id(1)] Slot DecidedTo,
    [property: Id(2)] bool IsReported = false) : PeerRequest;

/// <summary>Phase 2b, sent by an acceptor once the batch is durable. The leader counts the vote.</summary>
[GenerateSerializer, Immutable, Alias("doozer.Accepted")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Accepted([property: Id(0)] Ballot Ballot, [property: Id(1)] Slot Slot) : Message
{
    /// <inheritdoc/>
    public override bool RequiresSync => true;
}

/// <summary>
/// An acceptor's reply to a ballot below its promise. The proposer abandons the ballot and chooses its next one above
/// <paramref name="Promised"/>.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.Rejected")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Rejected([property: Id(0)] Ballot Ballot, [property: Id(1)] Ballot Promised) : Message;

/// <summary>
/// An acceptor's reply to an Accept for a decided slot whose batch it has released from memory. A leader that has not applied
/// up to <paramref name="ReleasedTo"/> steps down and catches up; otherwise the Accept merely arrived late.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.AlreadyDecided")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AlreadyDecided([property: Id(0)] Ballot Ballot, [property: Id(1)] Slot ReleasedTo) : Message;

/// <summary>Sent by a reader to the acceptors of every configuration that may be in force. They reply immediately.</summary>
[GenerateSerializer, Immutable, Alias("doozer.HighestAcceptedQuery")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HighestAcceptedQuery([property: Id(0)] long Round) : PeerRequest;

/// <summary>
/// An acceptor's reply to a reader. Every write acknowledged before the round began is at or below the highest slot that a
/// majority of replies reports.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.HighestAccepted")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HighestAccepted([property: Id(0)] long Round, [property: Id(1)] Slot Slot) : Message;

/// <summary>
/// Sent by the leader to voters and non-voters, periodically and when slots are decided. The receiver postpones its election,
/// applies its accepted entries of this ballot up to <paramref name="DecidedTo"/>, and fetches the others.
/// </summary>
/// <param name="Ballot">The leader's ballot.</param>
/// <param name="DecidedTo">All slots up to here are decided.</param>
/// <param name="ConfigurationFrom">The first slot of the latest configuration as of <paramref name="DecidedTo"/>. Replicas must
/// agree on it.</param>
/// <param name="Hash">The leader's chain hash after <paramref name="DecidedTo"/>. Replicas must agree on it.</param>
/// <param name="Round">Echoed in the reply, which proves that the reply was sent after the round began.</param>
/// <param name="IsLast">The sender has resigned, so receivers need not wait for the election timeout.</param>
/// <param name="Confirmed">The last slot that the receiver accepted under this ballot, 0 if it has only promised, or null if
/// the leader has seen neither. A receiver whose log has less was started with an old copy of its disk.</param>
/// <param name="RestMs">The time until the next heartbeat if the leader stays idle, or 0 for the normal interval. Set only
/// where all members can read it.</param>
/// <param name="OffersLeadership">The receiver should take over once it has applied <paramref name="DecidedTo"/>. Set only where
/// all members can read it.</param>
/// <param name="VotedTo">The leader's own votes for its proposals up to this slot are durable; 0 reports nothing. With its own
/// durable vote, one of three voters then knows that those slots are decided. Set only where all members can read it.</param>
[GenerateSerializer, Immutable, Alias("doozer.Heartbeat")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Heartbeat(
    [property: Id(0)] Ballot Ballot,
    [property: Id(1)] Slot DecidedTo,
    [property: Id(2)] Slot ConfigurationFrom,
    [property: Id(3)] ulong Hash,
    [property: Id(4)] long Round,
    [property: Id(5)] bool IsLast = false,
    [property: Id(6)] Slot? Confirmed = null,
    [property: Id(7)] long RestMs = 0,
    [property: Id(8)] bool OffersLeadership = false,
    [property: Id(9)] Slot VotedTo = default) : PeerRequest;

/// <summary>
/// A follower's reply, which reports its liveness and progress. The leader fills the slots up to the follower's highest
/// accepted one, where a failed leader's entry may remain.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.HeartbeatReply")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HeartbeatReply(
    [property: Id(0)] Ballot Ballot,
    [property: Id(1)] Slot Applied,
    [property: Id(2)] Slot HighestAccepted,
    [property: Id(3)] long Round) : Message
{
    /// <summary>
    /// Gets whether clients watch this follower, which then asks for reports (<see cref="Heartbeat.VotedTo"/>).
    /// </summary>
    [Id(4)]
    public bool HasWatches { get; init; }

    /// <summary>Gets the last slot that this follower will decide without an announcement, once its vote is durable.</summary>
    [Id(5)]
    public Slot DecidesTo { get; init; }

    /// <inheritdoc cref="Promise.WallMs"/>
    [Id(6)]
    public long WallMs { get; init; }
}

/// <summary>
/// Asks a replica for its applied slot. The leader sends it to every voter of an upcoming configuration, including itself, and
/// resends it while a voter is silent or behind.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.AppliedQuery")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AppliedQuery : PeerRequest;

/// <summary>
/// Sent by a replica once everything that it applied is durable. The leader proposes in the new configuration's first slot once
/// a quorum holds all earlier slots.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.AppliedReply")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AppliedReply([property: Id(0)] Slot Applied) : Message
{
    /// <inheritdoc/>
    public override bool RequiresSync => true;
}

/// <summary>
/// Sent by a voter that has lost contact with the leader, before it chooses a ballot. It asks whether the receiver would vote
/// for it, so that a partitioned node cannot unseat a healthy leader.
/// </summary>
/// <param name="Round">The number of the sender's attempt.</param>
/// <param name="Applied">The sender's last applied slot.</param>
/// <param name="OfferedBy">The ballot of the leader that offered leadership to the sender, or zero. That leader's followers grant
/// the pre-vote although they still hear it.</param>
[GenerateSerializer, Immutable, Alias("doozer.PreVote")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PreVote(
    [property: Id(0)] long Round, [property: Id(1)] Slot Applied, [property: Id(2)] Ballot OfferedBy = default) : PeerRequest;

/// <summary>The reply to a pre-vote. The candidate proceeds once a majority has granted it.</summary>
/// <param name="Round">The number of the attempt.</param>
/// <param name="Granted">Whether the receiver has also lost the leader, and the candidate is not far behind it.</param>
/// <param name="Promised">The receiver's promise. The candidate chooses a higher ballot.</param>
[GenerateSerializer, Immutable, Alias("doozer.PreVoteReply")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PreVoteReply(
    [property: Id(0)] long Round, [property: Id(1)] bool Granted, [property: Id(2)] Ballot Promised) : Message;

/// <summary>
/// Sent by a replica that lacks decided slots. Any replica replies with its applied entries starting at
/// <paramref name="From"/>. Slot 0 requests a snapshot.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.Fetch")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Fetch([property: Id(0)] Slot From) : PeerRequest;

/// <summary>The reply to a fetch. The receiver learns the entries as decided.</summary>
/// <param name="Entries">Decided entries in order, without holes, at most about 1 MiB; empty when there is nothing newer.</param>
/// <param name="DecidedTo">The sender's last applied slot.</param>
/// <param name="SnapshotNeeded">The sender has truncated the requested slots, so the receiver must fetch a snapshot.</param>
/// <param name="Leader">The leader known to the sender. A node that gets no heartbeats yet finds the leader this way.</param>
/// <param name="Ballot">That leader's ballot.</param>
[GenerateSerializer, Immutable, Alias("doozer.Fetched")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Fetched(
    [property: Id(0)] AcceptedEntry[] Entries,
    [property: Id(1)] Slot DecidedTo,
    [property: Id(2)] bool SnapshotNeeded,
    [property: Id(3)] NodeId Leader,
    [property: Id(4)] Ballot Ballot) : Message;

/// <summary>
/// The result of receiving an invalid message from a faulty or malicious sender. No state has changed. This result is never
/// sent: the host reports it to the operator, and the sender gets no reply.
/// </summary>
/// <param name="Reason">Why the message is invalid.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InvalidMessage(string Reason) : Message;

/// <summary>
/// The result of a request that the node has no capacity for. No state has changed. This result is never sent: the host fails the
/// call, and the sender treats it as a lost message.
/// </summary>
/// <param name="Reason">Why the node refuses the request.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Refused(string Reason) : Message;

/// <summary>A message to send, and its destination.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Outgoing(NodeId To, Message Message)
{
    /// <summary>Gets the position in the sender's order of requests, which flow control assigns. It is not sent.</summary>
    public long Sequence { get; init; }
}
