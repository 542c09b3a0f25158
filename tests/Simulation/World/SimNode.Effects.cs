using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <content>Executes a step's effects. The node may crash at each one, which loses the rest of the step.</content>
internal sealed partial class SimNode : IReplicaEffects
{
    void IReplicaEffects.Send(List<Outgoing> messages)
    {
        for (var i = 0; i < messages.Count && IsUp; i++)
        {
            _world.Checker.Sent(this, messages[i]);
            if (messages[i].To != Id)
            {
                Send(messages[i]);
            }
        }
    }

    void IReplicaEffects.Append(List<JournalWrite> writes, List<PendingReply> replies)
    {
        if (!IsUp)
        {
            return;
        }

        if (_world.InjectedBug == InjectedBug.ReplyBeforeWrites)
        {
            replies.ForEach(ReplyWhenDurable);
            replies.Clear();
        }

        if (_world.InjectedBug == InjectedBug.OwnVoteCountedBeforeSync)
        {
            var votes = replies.Where(reply => reply.To == Id).Select(reply => reply.Message).OfType<Accepted>();
            foreach (var own in votes.Where(vote => vote.Ballot.Node != Id))
            {
                RunLater(0, () => Take(Id, Caller.None, own));
            }
        }

        if (!Disk.Append(writes))
        {
            _world.Trace.Add("full", Index);
            Crash();
            return;
        }

        var truncates = writes.Exists(write => write is TruncateWrite);
        if (writes.Count == 0 || !_world.DiesAt(this, truncates ? "truncated" : "appended"))
        {
            replies.ForEach(ReplyWhenDurable);
        }

        if (IsUp && writes.OfType<TruncateWrite>().LastOrDefault(write => write.Erases) is { } erasure)
        {
            Erase(erasure);
        }
    }

    void IReplicaEffects.Complete(CommandCompletion completion)
    {
        if (_commands.Remove(completion.Token, out var completed))
        {
            completed(completion);
        }
    }

    void IReplicaEffects.CompleteLease(LeaseAnswer answer)
    {
        if (_leases.Remove(answer.Token, out var completed))
        {
            completed(answer.RemainingMs);
        }
    }

    void IReplicaEffects.CompleteRead(long reader)
    {
        // If the same step discarded the state to load a snapshot, the runtime reports that the node is unavailable.
        if (_reads.Remove(reader, out var completed) && Replica!.Machine is { } machine)
        {
            completed(machine.Current);
        }
    }

    void IReplicaEffects.FetchSnapshot(NodeId source) => RunLater(0, () => Transfers.Fetch(source));

    void IReplicaEffects.SaveSnapshot(CapturedState state, IReadOnlyList<ConfigurationChange> configurations)
    {
        if (Replica?.Damage is not null)
        {
            _world.Checker.RepairRequested(state.Revision);
        }

        if (Replica?.Machine?.History.LastPurge.Value > 0)
        {
            _world.Checker.AllowLossOfHistory(state.Revision);
        }

        _lifeOfLastSnapshot = Life;
        RunLater(0, () => Transfers.Save(state, configurations));
    }

    void IReplicaEffects.WakeAt(long atMs) => RunLater(Math.Max(0, atMs - NowMs) * 1000, _tick);

    void IReplicaEffects.Reply(PendingReply reply)
    {
        if (reply.Message is InvalidMessage untrue)
        {
            if (!Caller.None.Equals(reply.Caller) && _world.Options.Upgrades
                && untrue.Reason.Contains("this version cannot read", StringComparison.Ordinal))
            {
                StopOutdated(untrue.Reason);
                return;
            }

            SimFailure.Require(
                Caller.None.Equals(reply.Caller) || _world.Options.ForgedPromise || _world.InjectedBug != InjectedBug.None,
                "message validation", $"node {Index} rejected a valid message from node {reply.To}: {untrue.Reason}");
        }
        else if (reply.Message is JournalRead wanted)
        {
            // This mirrors the runtime's JournalReads.
            RunLater(_random.Between(50, _world.Options.SyncMaxUs), () =>
                Reply(reply with { Message = wanted.Answer with { Entries = Disk.ReadDecided(wanted) } }));
        }
        else if (_world.Options.GateAllReplies)
        {
            ReplyWhenDurable(reply);
        }
        else
        {
            Reply(reply);
        }
    }

    private void Send(Outgoing outgoing)
    {
        if (_world.Find(outgoing.To) is not { } to || _world.Mangler.AnsweredLocally(this, outgoing))
        {
            return;
        }

        if (outgoing.Message is Heartbeat heartbeat)
        {
            _mangler.Leaves(outgoing.To, heartbeat);
        }

        if (_world.InjectedBug == InjectedBug.SendQueueNotCounted)
        {
            Replica!.Flow.OnReply(outgoing, null, NowMs);
        }

        if (!to.IsUp && _world.Options.HangUps)
        {
            // The membership has declared the peer dead.
            Replica!.Flow.Forget(to.Id);
        }

        if (!to.IsUp && _world.Options.HasLimitedResources)
        {
            // A refused connection queues nothing, and the call fails.
            Replica!.Flow.OnReply(outgoing, null, NowMs);
            return;
        }

        // These are the response timeouts of the grain interfaces.
        var deadlineUs = _world.Queue.NowUs + (outgoing.Message is Fetch or Prepare or Accept ? 60_000_000 : 2_000_000);
        var caller = new Caller(Life, outgoing, _world.Options.HasLimitedResources ? deadlineUs : long.MaxValue);
        _world.Network.Send(Index, to.Index, outgoing.Message, () => to.Arrive(this, caller, outgoing.Message));
        if (!_world.DiesAt(this, "sent") && _world.Mangler.PrematureReport(this, outgoing.Message) is { } report)
        {
            _world.Network.Send(Index, to.Index, report, () => to.Arrive(this, Caller.None, report));
        }
    }

    /// <summary>Sends a fetch that neither the replica nor its flow control knows of.</summary>
    private void FetchAgain(SimNode source)
    {
        if (Replica!.IsBehind)
        {
            Send(new Outgoing(source.Id, new Fetch(Replica.Applied.Next)));
        }
    }

    private void ReplyWhenDurable(PendingReply reply)
    {
        var life = Life;
        if (IsUp)
        {
            Disk.WhenDurable(reply.BacklogBytes, () =>
            {
                if (life == Life)
                {
                    Reply(reply);
                }
            });
        }
    }

    private void Reply(PendingReply reply)
    {
        var (message, to, caller) = (reply.Message, reply.To, reply.Caller as Caller ?? Caller.None);
        _world.Checker.Answered(this, message);
        if (message is Accepted vote && _world.InjectedBug != InjectedBug.SentVotesNotRecorded)
        {
            Replica!.Acceptor.RecordVote(vote.Slot);
        }

        if (to == Id)
        {
            // The local acceptor's reply is a separate input, processed after the current step.
            RunLater(0, () => Take(Id, Caller.None, message));
            return;
        }

        var target = _world.Find(to)!;
        var sent = _world.Mangler.Leaves(this, message);
        _world.Network.Send(Index, target.Index, sent, () =>
        {
            if (target.Life == caller.Life && _world.Queue.NowUs <= caller.DeadlineUs)
            {
                target.Arrive(this, caller, sent);
            }
        });
        _world.DiesAt(this, "answered");
    }
}
