using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <content>Elections, leading, following and stepping down.</content>
public sealed partial class Replica
{
    /// <summary>
    /// Reports that a peer is unreachable and its process appears to have exited. If it is the leader, this node starts an
    /// election immediately. The suspicion may be wrong, so the node keeps following the leader and forwarding writes to it
    /// until a majority has lost the leader too.
    /// </summary>
    public void OnPeerExited(NodeId node, long nowMs, Effects effects)
    {
        if (node == _leadership.Leader && IsVoter && _proposer.Phase == ProposerPhase.Idle)
        {
            OnLeaderLost(nowMs, effects);
        }
    }

    /// <summary>Determines whether this node may stop, after it has marked itself as leaving.</summary>
    /// <param name="mark">The revision of its mark, or null while that is undecided.</param>
    /// <param name="mayBeRunning">False only for nodes that are known to have stopped.</param>
    public bool MayStop(Revision? mark, Predicate<NodeId> mayBeRunning)
    {
        if (_machine?.Current is not { } view)
        {
            return true;
        }

        return view.Revision.Value >= mark?.Value
            ? Departures.MayStop(view, _self, isSettled: Applied >= _schedule!.Latest.From, mayBeRunning, _options.Voters)
            : Departures.MayStopUnmarked(
                view, _self, isChanging: Applied.Next < _schedule!.Latest.From, mayBeRunning, _options.Voters);
    }

    private void OnLeaderLost(long nowMs, Effects effects)
    {
        _election.OnLeaderLost(nowMs);
        effects.WakeAtMs = _election.DueMs;
    }

    private void StartPreVote(long nowMs, Effects effects)
    {
        if (!_election.IsFastElection(nowMs))
        {
            _leadership.ClearLeader();
        }

        SendToVoters(_election.StartPreVote(Applied, nowMs), effects);
    }

    /// <summary>Accepts an offer of leadership once this node has caught up. The pre-vote comes first, so a successor that cannot
    /// reach a majority does not unseat the leader.</summary>
    private void OnLeadershipOffered(Heartbeat offer, long nowMs, Effects effects)
    {
        if (IsVoter && CanLead && _proposer.Phase == ProposerPhase.Idle && Applied >= offer.DecidedTo
            && _leadership.Leader == offer.Ballot.Node && _leadership.Ballot == offer.Ballot)
        {
            SendToVoters(_election.StartSuccessorPreVote(offer.Ballot, Applied, nowMs), effects);
        }
    }

    private void SendToVoters(PreVote preVote, Effects effects)
    {
        foreach (var voter in _schedule!.For(Applied.Next).Voters)
        {
            effects.Messages.Add(new(voter, preVote));
        }
    }

    private void TickProposer(long nowMs, Effects effects)
    {
        // A leader steps down in two cases:
        // 1. It is losing its vote or may no longer lead, and its proposals are decided. If it left them undecided, the next
        //    leader would inherit them, and with a disk slower than a tick, each leader in turn could abandon them.
        // 2. A majority has stopped replying. Clients would otherwise keep sending it writes that it cannot commit.
        var coming = _schedule!.For(_proposer.Next);
        var done = (!coming.Contains(_self) || !CanLead) && _proposer.InFlight == 0;
        var voters = coming.Contains(_self) ? coming : _schedule.For(Applied.Next);
        if (done || _leadership.IsLost(_proposer.IsLeading, voters, _self, nowMs))
        {
            if (_proposer.IsLeading && !CanLead)
            {
                SendHeartbeat(nowMs, effects, isLast: true);
            }

            StepDown(nowMs, effects);
        }
        else if (_proposer.IsLeading)
        {
            _transfer.Tick(nowMs);
            if (_leadership.IsRefreshDue(nowMs))
            {
                RefreshFollowers();
                ReconcileVoters(nowMs);
            }

            _commands.AddOwn(_leases.Tick(_machine!.Leases, mayExpire: _commands.OwnCount == 0, nowMs));
            if (_commands.OwnCount == 0 && _admission.PlanVersionLimit(_machine.Current, Memory, Disk.Share) is { } limit)
            {
                _commands.AddOwn([limit]);
            }

            // This comes last, so that a backlog of expired files cannot starve the leader's other commands.
            var storeMs = StampClock.Next(_machine.TimeMs, ReadClock(nowMs, effects));
            if (_commands.OwnCount == 0 && _machine.Leases.Expiring.IsAnyDue(storeMs))
            {
                _commands.AddOwn(_machine.Leases.Expiring.PlanDeletions(storeMs));
            }

            if (_leadership.IsHeartbeatDue(nowMs))
            {
                SendHeartbeat(nowMs, effects);
            }
        }
    }

    /// <summary>Returns the time for a batch. If that is no longer this node's, the voters are asked for their clocks at once.</summary>
    private long ReadClock(long nowMs, Effects effects)
    {
        var wallMs = Math.Clamp(WallMs, 0, StoreTime.MaxMs);
        var timeMs = Math.Clamp(_clock.Read(wallMs, _schedule!.For(Applied.Next), nowMs), 0, StoreTime.MaxMs);
        if (_clock.TakeDoubt(wallMs - timeMs))
        {
            SendHeartbeat(nowMs, effects);
        }

        return timeMs;
    }

    /// <summary>Plans one voter change at a time, after the previous one is applied and its voters are in force.</summary>
    private void ReconcileVoters(long nowMs)
    {
        if (_reconciler.IsDue(nowMs) && _commands.OwnCount == 0 && _schedule!.Latest.From <= Applied.Next && !_transfer.IsActive)
        {
            _commands.AddOwn(_reconciler.Plan(_machine!.Current, _self, nowMs));
            if (!_reconciler.Successor.IsNone)
            {
                _transfer.TryBegin(_reconciler.Successor, nowMs);
            }
        }
    }

    /// <summary>
    /// Checks the reconfiguration barrier for the next slot. A removed leader finishes the old configuration's slots and leaves
    /// the following ones to the new voters.
    /// </summary>
    private bool TryPassBarrier(long nowMs, Effects effects)
    {
        var change = _schedule!.ChangeFor(_proposer.Next);
        if (!change.Configuration.Contains(_self))
        {
            return false;
        }

        var done = _barrier.IsPassed(change, Applied);
        if (!done)
        {
            _barrier.QueryVoters(change, Applied, nowMs, effects.Messages);
        }

        return done;
    }

    private void RefreshFollowers() => _leadership.SetFollowers(
        _self, _schedule!.Between(Applied.Next, Applied + _options.Alpha), ControlFiles.Nodes(_machine!.Current));

    private void SendHeartbeat(long nowMs, Effects effects, bool isLast = false) => _leadership.Send(
        CreateHeartbeat() with { IsLast = isLast }, _proposer,
        mayIdle: !isLast && MayIdle(),
        successor: _transfer.IsOffered ? _transfer.Successor : NodeId.None, nowMs, effects.Messages);

    // An undecided slot is sent again, which returns the followers to their short timeout.
    private bool MayIdle() => !_transfer.IsActive && _proposer.Next <= Applied.Next
        && VoterOptions.IsLongEnough(_options.Voters.SilenceMs, _options.Times.RestMs);

    private Heartbeat CreateHeartbeat() =>
        new(_proposer.Ballot, Applied, _schedule!.Latest.From, _machine!.ChainHash, _leases.Round);

    /// <summary>Reports this leader's votes once they are durable, which is when the proposer has counted them.</summary>
    private void ReportVotes(Effects effects)
    {
        if (!IsLeading || _reporter.TakeRecipients(_proposer.ConfirmedBy(_self) ?? Slot.Zero, Applied) is not { } followers)
        {
            return;
        }

        var report = CreateHeartbeat() with { RestMs = _leadership.IdleHeartbeatMs, VotedTo = _reporter.ReportedTo };
        foreach (var follower in followers)
        {
            effects.Messages.Add(new(follower, report with { Confirmed = _proposer.ConfirmedBy(follower) }));
        }
    }

    /// <summary>Confirms leadership with a majority for the pending lease renewals.</summary>
    private void PumpLeases(long nowMs, Effects effects)
    {
        if (!IsLeading)
        {
            return;
        }

        if (_leases.TryStart(_reporter.ReportedTo))
        {
            SendHeartbeat(nowMs, effects);
        }

        _leases.Complete(_schedule!.Between(Applied.Next, Applied + _options.Alpha), _machine!.Leases, nowMs, effects);
    }

    /// <summary>
    /// Fills the slots in which an earlier leader may have proposed a lease's expiry. Such a proposal may be known only to one
    /// unreachable voter, and could be recovered and decided at any later time, after this leader has renewed the lease. It is
    /// at most alpha slots beyond the decided ones, so those slots are decided first.
    /// </summary>
    private void FillForLeases()
    {
        if (_proposer.FillTo > Applied || _machine!.Leases.All.Any())
        {
            _proposer.Fill(_proposer.FillTo + _options.Alpha);
        }
    }

    private void Follow(NodeId leader, Ballot ballot, long nowMs, Effects effects, long idleHeartbeatMs = 0)
    {
        _proposer.Observe(ballot);
        if (_proposer.Phase != ProposerPhase.Idle && ballot > _proposer.Ballot)
        {
            StepDown(nowMs, effects);
        }

        if (_leadership.Follow(leader, ballot))
        {
            _election.OnLeaderMessage(nowMs, idleHeartbeatMs);
            _election.ExtendTimeout(_backoff.Factor, nowMs);
        }
    }

    private void StepDown(long nowMs, Effects effects)
    {
        _proposer.Stop();
        _transfer.Reset();
        _pacer.Reset();
        _reporter.Reset();
        _leadership.ClearLeader();
        _commands.AbandonAll(effects.Completions);
        _leases.StepDown(effects);
        _election.ResetTimeout(nowMs);
    }
}
