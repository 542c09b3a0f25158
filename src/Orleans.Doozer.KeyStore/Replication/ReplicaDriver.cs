using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Defines the order in which a <see cref="Replica"/>'s effects run. The runtime and the simulator both use it, so the
/// simulation tests the shipped code. A host passes one or more inputs to the replica, each with <see cref="Effects"/>, and
/// passes the replies to <see cref="Reply"/>. <see cref="Finish"/> completes the step. Only one thread at a time may call it.
/// </summary>
/// <remarks>
/// The order, with the reason for each position:
/// <list type="number">
/// <item>A reply that does not depend on the disk is sent immediately, because a remote reader or candidate is waiting.</item>
/// <item>The replica proposes the waiting commands and processes its messages to itself. This precedes all writes, so that a
/// leader's own vote shares one append with the rest of the step.</item>
/// <item>Messages are sent before the append, so that all nodes write in parallel. This is safe because no message depends on a
/// write of its own step. In particular, a ballot is sent to other nodes only after its local promise is durable
/// (<see cref="Proposer.Begin"/>). <see cref="FlowControl"/> withholds the messages that a peer has no room for.</item>
/// <item>The writes are appended together with the replies that depend on them, never after those replies. The journal releases
/// a reply once everything appended so far is durable.</item>
/// <item>Commands and reads complete while the disk is writing. Their results are durable on a majority, even if this node
/// fails.</item>
/// <item>Snapshots and the next wake-up come last, because no caller waits for them.</item>
/// </list>
/// A node may crash, or its replica may throw, between any two of these: nothing sent by then depends on what is lost.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReplicaDriver(NodeId self, Replica replica, IReplicaEffects host)
{
    private readonly List<PendingReply> _awaitingSync = [];

    /// <summary>Gets the effects that this step's inputs have produced so far.</summary>
    public Effects Effects { get; } = new();

    /// <summary>
    /// Sends or queues the reply, if any, that <see cref="Replica.Receive"/> returned. <paramref name="caller"/> is passed back
    /// to the host with it.
    /// </summary>
    public void Reply(Message? message, NodeId to, object? caller)
    {
        if (message is { RequiresSync: true })
        {
            _awaitingSync.Add(new(message, to, caller));
        }
        else if (message is not null)
        {
            host.Reply(new(message, to, caller));
        }
    }

    /// <summary>Completes the step by executing all of its effects.</summary>
    public void Finish(long nowMs)
    {
        replica.ProcessPending(nowMs, Effects);
        for (var i = 0; i < Effects.Messages.Count; i++)
        {
            var own = Effects.Messages[i];
            if (own.To == self)
            {
                Reply(replica.Receive(self, own.Message, nowMs, Effects), self, null);
            }
        }

        foreach (var vote in Effects.OwnVotes)
        {
            Reply(vote, self, null);
        }

        replica.ApplyFlowControl(nowMs, Effects);
        host.Send(Effects.Messages);
        host.Append(Effects.Writes, _awaitingSync);
        foreach (var completion in Effects.Completions)
        {
            host.Complete(completion);
        }

        foreach (var answer in Effects.Leases)
        {
            host.CompleteLease(answer);
        }

        foreach (var reader in Effects.Reads)
        {
            host.CompleteRead(reader);
        }

        if (Effects.SnapshotFrom is { } source)
        {
            host.FetchSnapshot(source);
        }

        if (Effects.SnapshotDue is { } due)
        {
            host.SaveSnapshot(due.State, due.Configurations);
        }

        if (Effects.WakeAtMs is { } atMs)
        {
            host.WakeAt(atMs);
        }

        _awaitingSync.Clear();
        Effects.Clear();
    }
}
