using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Executes a step's effects in the order in which <see cref="ReplicaDriver"/> calls it. The driver owns the lists, so an
/// implementation must copy anything that it needs later.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IReplicaEffects
{
    /// <summary>
    /// Sends a reply, after completing it if it is a <see cref="JournalRead"/>. A reply to this node becomes an input of a
    /// later step. An <see cref="InvalidMessage"/> is reported to the operator instead, and <see cref="Refused"/> fails the call.
    /// </summary>
    void Reply(PendingReply reply);

    /// <summary>
    /// Sends messages to other nodes. Messages to this node are included only for observation; the replica already has them.
    /// The host reports each reply and each rejected call to <see cref="FlowControl.OnReply"/>.
    /// </summary>
    void Send(List<Outgoing> messages);

    /// <summary>
    /// Appends writes to the journal in order, and sends the replies once these and all earlier writes are durable. The host
    /// must call <see cref="Acceptor.RecordVote"/> before it sends each <see cref="Accepted"/>. If it cannot complete a write,
    /// it must stop the node, never skip the write. Both lists may be empty.
    /// </summary>
    void Append(List<JournalWrite> writes, List<PendingReply> replies);

    /// <summary>Reports the completion of a command.</summary>
    void Complete(CommandCompletion completion);

    /// <summary>Answers a request about leases.</summary>
    void CompleteLease(LeaseAnswer answer);

    /// <summary>Notifies a reader that it may now read <see cref="StateMachine.Current"/>.</summary>
    void CompleteRead(long reader);

    /// <summary>Begins to fetch a snapshot.</summary>
    void FetchSnapshot(NodeId source);

    /// <summary>Begins to save a base snapshot.</summary>
    void SaveSnapshot(CapturedState state, IReadOnlyList<ConfigurationChange> configurations);

    /// <summary>Schedules a call to <see cref="Replica.Tick"/> at the given time, even if no input arrives.</summary>
    void WakeAt(long atMs);
}

/// <summary>A reply to send.</summary>
/// <param name="Message">The reply.</param>
/// <param name="To">The destination.</param>
/// <param name="Caller">The context that the host supplied with the request.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PendingReply(Message Message, NodeId To, object? Caller)
{
    /// <summary>
    /// Gets the size of the batches in the reply, which the host adds to the disk's backlog while the reply waits for a sync.
    /// Otherwise a hung disk would collect a promise for every retry of a candidate, and release them all at once.
    /// </summary>
    public long BacklogBytes => Message is Promise promise ? promise.Entries.Sum(entry => (long)entry.Batch.Length) : 0;
}
