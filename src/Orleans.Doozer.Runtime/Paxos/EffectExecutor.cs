using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Executes the effects of a step in the order in which <see cref="ReplicaDriver"/> calls it: sends messages, appends to the
/// journal and completes the waiting callers. Only <see cref="Reply"/> also runs outside a step.
/// </summary>
internal sealed class EffectExecutor(
    ReplicaHost host, ReplicaRunner runner, ReplicaServices services, Replica replica, ReplicaClock clock)
    : IReplicaEffects, IAsyncDisposable
{
    // A peer that sends one invalid message may send thousands.
    private const long InvalidMessageLogIntervalMs = 60_000;
    private readonly PeerSender _peers = new(host.Store, runner, services, replica.Flow);
    private readonly JournalReads _journalReads = new(host.Store, services.Journal);
    private readonly Dictionary<long, (StoreInput Input, int Index)> _waiters = [];
    private long _lastToken;
    private long? _invalidMessageLoggedMs;

    /// <summary>Registers a caller that waits for an effect.</summary>
    /// <param name="input">The caller's input.</param>
    /// <param name="index">The position of the command, in an input that has several.</param>
    /// <returns>The token with which the replica identifies the caller.</returns>
    public long AddWaiter(StoreInput input, int index = 0)
    {
        _waiters.Add(++_lastToken, (input, index));
        return _lastToken;
    }

    public void RemoveWaiter(long token) => _waiters.Remove(token);

    /// <summary>Fails the callers that still wait after the last step.</summary>
    public void AbandonWaiters()
    {
        foreach (var (input, _) in _waiters.Values)
        {
            input.Abandon();
        }

        _waiters.Clear();
    }

    public void Send(List<Outgoing> messages)
    {
        foreach (var outgoing in messages)
        {
            if (host.ProtocolTap.IsOn)
            {
                host.ProtocolTap.Sent(outgoing.To, outgoing.Message);
            }

            if (outgoing.To != host.Self)
            {
                _peers.Add(outgoing);
            }
        }

        _peers.Flush();
    }

    public void Append(List<JournalWrite> writes, List<PendingReply> replies)
    {
        if (replies.Count > 0 || writes.Count > 0)
        {
            var completed = replies.Count > 0 ? ReplyWhenDurable([.. replies]) : null;
            services.Journal.AppendWithReplies(host.Store, writes.ToArray(), completed, replies.Sum(reply => reply.BacklogBytes));
        }
    }

    public void Complete(CommandCompletion completion)
    {
        if (_waiters.Remove(completion.Token, out var waiter))
        {
            ((ProposeInput)waiter.Input).Complete(waiter.Index, completion);
        }
    }

    public void CompleteLease(LeaseAnswer answer)
    {
        if (_waiters.Remove(answer.Token, out var waiter))
        {
            ((LeaseInput)waiter.Input).Reply.TrySetResult(answer.RemainingMs);
        }
    }

    public void CompleteRead(long reader)
    {
        if (_waiters.Remove(reader, out var waiter))
        {
            ((ReadInput)waiter.Input).Readers.TrySetResult();
        }
    }

    public void FetchSnapshot(NodeId source) => runner.Snapshots.BeginFetch(source);

    public void SaveSnapshot(CapturedState state, IReadOnlyList<ConfigurationChange> configurations) =>
        runner.Snapshots.BeginSave(state, configurations);

    public void WakeAt(long atMs) => clock.WakeAt(atMs);

    public void Reply(PendingReply reply)
    {
        if (reply.Message is Accepted vote)
        {
            replica.Acceptor.RecordVote(vote.Slot);
        }

        if (reply.Message is InvalidMessage invalid)
        {
            RejectInvalidMessage(reply, invalid.Reason);
        }
        else if (reply.Message is Refused refused)
        {
            (reply.Caller as TaskCompletionSource<Message>)?.TrySetException(new DoozerUnavailableException(refused.Reason));
        }
        else if (reply.Message is JournalRead wanted)
        {
            _ = ReplyFromJournalAsync(reply, wanted);
        }
        else if (reply.Caller is TaskCompletionSource<Message> caller)
        {
            if (host.ProtocolTap.IsOn)
            {
                host.ProtocolTap.Sent(reply.To, reply.Message);
            }

            caller.TrySetResult(reply.Message);
        }
        else
        {
            // This node's own vote arrives on the journal thread, which must return to the disk instead of stepping.
            runner.Schedule(new MessageInput(host.Self, reply.Message, null));
        }
    }

    public ValueTask DisposeAsync() => _journalReads.DisposeAsync();

    private Action<JournalException?> ReplyWhenDurable(PendingReply[] replies) => error =>
    {
        foreach (var reply in replies)
        {
            if (error is null)
            {
                Reply(reply);
            }
            else
            {
                // Paxos tolerates a missing reply, but not a reply whose write is missing.
                Fail(reply, error);
            }
        }
    };

    private async Task ReplyFromJournalAsync(PendingReply reply, JournalRead wanted)
    {
        try
        {
            Reply(reply with { Message = await _journalReads.ReadAsync(wanted) });
        }
        catch (JournalException error)
        {
            // The journal verifies itself after a failed read, and reports an error that lasts.
            StoreLogMessages.ReadFailed(services.Logger, host.Store, reply.To, error.Message);
            Reply(reply with { Message = wanted.Answer });
        }
        catch (Exception error)
        {
            Fail(reply, error);
        }
    }

    private void RejectInvalidMessage(PendingReply reply, string reason)
    {
        if (_invalidMessageLoggedMs is not { } loggedMs || clock.NowMs - loggedMs >= InvalidMessageLogIntervalMs)
        {
            _invalidMessageLoggedMs = clock.NowMs;
            StoreLogMessages.Refused(services.Logger, host.Store, reply.To, reason);
        }

        (reply.Caller as TaskCompletionSource<Message>)?.TrySetException(
            new DoozerException(DoozerErrorCode.Other, $"node {host.Self} rejected an invalid message: {reason}"));
    }

    private void Fail(PendingReply reply, Exception error)
    {
        host.Fault(error);
        (reply.Caller as TaskCompletionSource<Message>)?.TrySetException(error);
    }
}
