using System.ComponentModel;
using System.Text.Json.Serialization;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// A request to a register node. Its frame carries the cluster id, and requests from other clusters are rejected.
/// </summary>
[JsonDerivedType(typeof(PrepareRequest), "prepare")]
[JsonDerivedType(typeof(AcceptRequest), "accept")]
[JsonDerivedType(typeof(QueryRequest), "query")]
[JsonDerivedType(typeof(HelloRequest), "hello")]
[JsonDerivedType(typeof(HeartbeatRequest), "heartbeat")]
[JsonDerivedType(typeof(ReadRequest), "read")]
[JsonDerivedType(typeof(VotingRequest), "voting")]
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record RegisterRequest;

/// <summary>Phase 1: asks the acceptor to promise <paramref name="Ballot"/> and to report its accepted value.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PrepareRequest(Ballot Ballot) : RegisterRequest;

/// <summary>Phase 2: asks the acceptor to accept <paramref name="State"/> under <paramref name="Ballot"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AcceptRequest(Ballot Ballot, RegisterState State) : RegisterRequest;

/// <summary>Asks for the accepted value without a promise, so that a read needs no disk write.</summary>
/// <param name="Id">Echoed in the reply, so that a reply to an earlier query is not mistaken for one to this query.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QueryRequest(long Id) : RegisterRequest;

/// <summary>A reply from a register node.</summary>
[JsonDerivedType(typeof(PromiseReply), "promise")]
[JsonDerivedType(typeof(AcceptedReply), "accepted")]
[JsonDerivedType(typeof(RefusedReply), "refused")]
[JsonDerivedType(typeof(HoldingReply), "holding")]
[JsonDerivedType(typeof(RejectedReply), "rejected")]
[JsonDerivedType(typeof(WelcomeReply), "welcome")]
[JsonDerivedType(typeof(AliveReply), "heartbeat")]
[JsonDerivedType(typeof(ReadReply), "read")]
[JsonDerivedType(typeof(VotingReply), "voting")]
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record RegisterReply;

/// <summary>Confirms a durable promise for <paramref name="Ballot"/>, and reports the accepted value.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PromiseReply(Ballot Ballot, Ballot AcceptedBallot, RegisterState? Accepted) : RegisterReply;

/// <summary>The value of <paramref name="Ballot"/> is durably accepted.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AcceptedReply(Ballot Ballot) : RegisterReply;

/// <summary>Refuses a ballot because a higher one was promised.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RefusedReply(Ballot Ballot, Ballot Promised) : RegisterReply;

/// <summary>Reports the accepted value in reply to a query.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HoldingReply(long Id, Ballot AcceptedBallot, RegisterState? Accepted) : RegisterReply;

/// <summary>Rejects a request that is invalid, or is meant for another node or cluster.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RejectedReply(string Reason) : RegisterReply;
