using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Stores;

/// <content>How the effects of a step are carried out, and what others see of the replica.</content>
internal sealed partial class StoreHost
{
    private const long QuietMs = 60_000;
    private long? _toldMs;

    /// <summary>For people only.</summary>
    private void Note(NodeId from, Message message)
    {
        if (message is Rejected)
        {
            _metrics.Rejected();
        }

        if (Tap.IsOn)
        {
            Tap.Received(from, message);
        }
    }

    void IReplicaHost.Send(List<Outgoing> messages)
    {
        foreach (var outgoing in messages)
        {
            if (Tap.IsOn)
            {
                Tap.Sent(outgoing.To, outgoing.Message);
            }

            if (outgoing.To != Self)
            {
                _peers.Add(outgoing);
            }
        }

        _peers.Flush();
    }

    void IReplicaHost.Append(List<JournalWrite> writes, List<PendingReply> replies)
    {
        if (replies.Count > 0)
        {
            PendingReply[] waiting = [.. replies];
            _journal.Append(Store, [.. writes], error => OnDurable(waiting, error));
        }
        else if (writes.Count > 0)
        {
            _journal.Append(Store, [.. writes], null);
        }
    }

    void IReplicaHost.Complete(CommandCompletion completion)
    {
        if (_tokens.Remove(completion.Token, out var command))
        {
            ((ProposeInput)command.Input).Complete(command.Index, completion);
        }
    }

    void IReplicaHost.Answer(LeaseAnswer answer)
    {
        if (_tokens.Remove(answer.Token, out var leases))
        {
            ((LeaseInput)leases.Input).Reply.TrySetResult(answer.RemainingMs);
        }
    }

    void IReplicaHost.Release(long reader)
    {
        if (_tokens.Remove(reader, out var read))
        {
            ((ReadInput)read.Input).Readers.TrySetResult();
        }
    }

    void IReplicaHost.FetchSnapshot(NodeId source) => Snapshots.BeginFetch(source);

    void IReplicaHost.SaveSnapshot(CapturedState state, IReadOnlyList<ConfigurationChange> configurations) =>
        Snapshots.BeginSave(state, configurations);

    void IReplicaHost.WakeAt(long atMs) =>
        _wake?.Change(TimeSpan.FromMilliseconds(Math.Max(1, atMs - NowMs)), Timeout.InfiniteTimeSpan);

    public void Reply(PendingReply reply)
    {
        if (reply.Message is Accepted vote)
        {
            _replica.Acceptor.VoteLeaves(vote.Slot);
        }

        if (reply.Message is Untrue untrue)
        {
            Refuse(reply, untrue.Reason);
        }
        else if (reply.Message is JournalRead wanted)
        {
            _ = ReplyFromJournalAsync(reply, wanted);
        }
        else if (reply.Caller is TaskCompletionSource<Message> caller)
        {
            if (Tap.IsOn)
            {
                Tap.Sent(reply.To, reply.Message);
            }

            caller.TrySetResult(reply.Message);
        }
        else
        {
            _mailbox.Writer.TryWrite(new MessageInput(Self, reply.Message, null));
        }
    }

    /// <summary>Tells the operator once a minute: who sends one such message may send thousands.</summary>
    private void Refuse(PendingReply reply, string reason)
    {
        if (_toldMs is not { } toldMs || NowMs - toldMs >= QuietMs)
        {
            _toldMs = NowMs;
            StoreLog.Refused(_logger, Store, reply.To, reason);
        }

        (reply.Caller as TaskCompletionSource<Message>)?.TrySetException(
            new DoozerException(DoozerErrorCode.Other, $"node {Self} rejected an invalid message: {reason}"));
    }

    private async Task ReplyFromJournalAsync(PendingReply reply, JournalRead wanted)
    {
        try
        {
            Reply(reply with { Message = await _journalReads.ReadAsync(wanted) });
        }
        catch (Exception error)
        {
            // A damaged record: this node's votes rest on that disk.
            Fail(reply, error);
        }
    }

    private void OnDurable(PendingReply[] replies, JournalException? error)
    {
        if (error is not null)
        {
            // Not answering is always allowed; answering without the write never is.
            Array.ForEach(replies, reply => Fail(reply, error));
        }
        else
        {
            Array.ForEach(replies, Reply);
        }
    }

    /// <summary>This node must not go on.</summary>
    private void Fail(PendingReply reply, Exception error)
    {
        Fault(error);
        (reply.Caller as TaskCompletionSource<Message>)?.TrySetException(error);
    }

    private void ShowLeader(NodeId node, Ballot ballot)
    {
        var before = _leader;
        _leader = new LeaderView(node, ballot, new CancellationTokenSource()) { Since = _time.GetTimestamp() };
        _ = before.Source.CancelAsync();
    }

    /// <summary>Shows how the replica stands, after the commands of the step were answered: who waits for an answer gives up when the leader
    /// changes.</summary>
    private void Publish()
    {
        var leader = _leader;
        if (leader.Node != _replica.Leader || leader.Ballot != _replica.Ballot)
        {
            ShowLeader(_replica.Leader, _replica.Ballot);
            _metrics.LeaderChanged();
            Tap.LeaderChanged(_replica.Leader, _replica.Ballot);
        }

        _news.Look(_replica.Leader, _replica.Ballot, _replica.Voters, NowMs);
        if (!Equals(_voters, _replica.Voters))
        {
            _voters = _replica.Voters;
            StoreLog.VotersChanged(_logger, Store, _voters);
            Tap.VotersChanged(_voters, _replica.Applied.Next);
        }

        var status = Status;
        if (status.Applied != _replica.Applied)
        {
            Interlocked.Exchange(ref _appliedSignal, NewSignal()).TrySetResult();
            Watches.Signal();
            if (Tap.IsOn)
            {
                Tap.Decided(_replica.Applied);
            }
        }

        var accepted = _replica.Acceptor.Log.Highest;
        var promised = _replica.Acceptor.Promised;
        var voters = _replica.Voters?.Voters ?? [];
        if (status.Decided != _replica.Decided || status.Promised != promised || status.Applied != _replica.Applied
            || status.Accepted != accepted || status.IsVoter != _replica.IsVoter
            || status.IsBehind != _replica.IsBehind || status.HasJoined != (_replica.Machine is not null)
            || !ReferenceEquals(status.Voters, voters))
        {
            Status = new ReplicaStatus(
                _replica.Machine is not null, _replica.Applied, _replica.Decided, accepted, promised, voters, _replica.IsVoter, _replica.IsBehind);
        }
    }
}
