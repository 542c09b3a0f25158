using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <content>Handles the messages defined in Consensus/Messages.cs.</content>
public sealed partial class Replica
{
    private Message OnPrepare(NodeId from, Prepare prepare, long nowMs, Effects effects)
    {
        var reply = _acceptor.Receive(prepare, effects.Writes);
        _proposer.Observe(prepare.Ballot);
        if (reply is not Promise promise)
        {
            return reply;
        }

        _backoff.OnPromised(prepare.Ballot);
        if (from != _self)
        {
            // Another node has a higher ballot than any with which this node could still succeed.
            _election.ResetTimeout(nowMs);
            if (_proposer.Phase != ProposerPhase.Idle)
            {
                StepDown(nowMs, effects);
            }

            _election.ExtendTimeout(_backoff.Factor, nowMs);
        }

        return promise with { WallMs = WallMs };
    }

    private Message OnAccept(NodeId from, Accept accept, long nowMs, Effects effects)
    {
        if (!_areVotesVerified && from != _self)
        {
            // After a start, the node does not vote until a heartbeat has shown that it lost no votes: a vote in a later slot
            // would hide the loss. The rest of the message is ignored too, because the batch was not compared.
            return accept.Entry.Ballot < _acceptor.Promised
                ? new Rejected(accept.Entry.Ballot, _acceptor.Promised)
                : new HeartbeatReply(accept.Entry.Ballot, Applied, _acceptor.Log.Highest, Round: 0) { WallMs = WallMs };
        }

        if (IsFarBehind(accept))
        {
            // Applying the slots that this message announces as decided may be enough to catch up.
            var withoutVote = OnAcceptWithoutVote(from, accept, nowMs, effects);
            if (IsFarBehind(accept))
            {
                return withoutVote;
            }
        }

        var reply = _acceptor.Receive(accept, effects.Writes);
        _proposer.Observe(accept.Entry.Ballot);
        if (reply is Accepted vote && from != _self)
        {
            Follow(from, accept.Entry.Ballot, nowMs, effects);
            _learner.Announce(accept.Entry.Ballot, accept.DecidedTo);
            if (_machine is not null)
            {
                ApplyDecided(nowMs, effects);
            }

            if (accept.IsReported && _early.CoversEarlierSlots(vote, _acceptor.Log, Applied))
            {
                _early.OnVoteCast(vote);
                effects.OwnVotes.Add(vote);
            }
        }

        return reply;
    }

    private bool IsFarBehind(Accept accept) => accept.Entry.Slot - Applied > _options.VoterLagSlots || ExceedsLagBytes(accept);

    // The limit applies only while decided slots are missing. Fetching them needs no vote, so the refusal always ends. A slot
    // that already has an entry goes to the acceptor, which must compare the two batches.
    private bool ExceedsLagBytes(Accept accept) =>
        Applied < accept.DecidedTo && _acceptor.Log[accept.Entry.Slot] is null
        && _acceptor.Log.Bytes - _options.LogMemoryBytes > _options.VoterLagBytes;

    /// <summary>Learns the leader and the catch-up target from an Accept without voting for it.</summary>
    private Message OnAcceptWithoutVote(NodeId from, Accept accept, long nowMs, Effects effects)
    {
        var ballot = accept.Entry.Ballot;
        if (ballot < _acceptor.Promised)
        {
            return new Rejected(ballot, _acceptor.Promised);
        }

        Follow(from, ballot, nowMs, effects);
        _learner.Announce(ballot, accept.DecidedTo);
        if (_machine is not null)
        {
            ApplyDecided(nowMs, effects);
        }

        return new HeartbeatReply(ballot, Applied, _acceptor.Log.Highest, Round: 0) { WallMs = WallMs };
    }

    private Message OnHeartbeat(NodeId from, Heartbeat heartbeat, long nowMs, Effects effects)
    {
        if (heartbeat.Ballot < _acceptor.Promised)
        {
            return new Rejected(heartbeat.Ballot, _acceptor.Promised);
        }

        RequireNoLostVotes(from, heartbeat);
        _backoff.OnHeartbeat(hasUndecidedSlots: _acceptor.Log.Highest > Applied);
        Follow(from, heartbeat.Ballot, nowMs, effects, heartbeat.RestMs);
        _learner.Announce(heartbeat.Ballot, heartbeat.DecidedTo);
        _early.OnLeaderVote(heartbeat.Ballot, heartbeat.VotedTo);
        if (_machine is not null && _schedule is not null)
        {
            ApplyDecided(nowMs, effects);
            RequireSameState(from, heartbeat);
            _catchUp.Tick(from, _schedule.For(Applied.Next), nowMs, effects.Messages);
        }

        if (heartbeat.IsLast)
        {
            _leadership.OnResigned(heartbeat.Ballot);
            OnLeaderLost(nowMs, effects);
        }
        else if (heartbeat.OffersLeadership)
        {
            OnLeadershipOffered(heartbeat, nowMs, effects);
        }

        return new HeartbeatReply(heartbeat.Ballot, Applied, _acceptor.Log.Highest, heartbeat.Round)
        {
            HasWatches = HasWatches,
            WallMs = WallMs,
            DecidesTo = _early.DecidesTo(heartbeat.Ballot),
        };
    }

    /// <summary>
    /// Checks that the disk holds every vote that this node acknowledged. Starting from an older copy of the disk retracts
    /// votes that may have decided slots.
    /// </summary>
    private void RequireNoLostVotes(NodeId leader, Heartbeat heartbeat)
    {
        if (heartbeat.Confirmed is { } confirmed && (confirmed > _acceptor.Log.Highest || heartbeat.Ballot > _acceptor.Promised))
        {
            throw new ForgottenVotesException(
                $"This node was started with an old copy of its disk: it acknowledged changes up to slot {confirmed} "
                + $"to node {leader}, but its log ends at slot {_acceptor.Log.Highest}. "
                + "Other nodes rely on those changes, so it must not vote again. "
                + "Move its data directory away and restart it; it joins as a new node and copies the data from the others.");
        }

        _areVotesVerified = true;
    }

    /// <summary>
    /// Checks that this replica equals the leader's at the same slot. If not, it must stop before serving another read.
    /// </summary>
    private void RequireSameState(NodeId leader, Heartbeat heartbeat)
    {
        if (_states.Find(heartbeat.DecidedTo) is { } state)
        {
            Invariant.Require(
                heartbeat.Hash == state.Hash,
                $"this replica differs from its leader after slot {state.Slot}, so one of the two is damaged. Restart this node. "
                + $"If it also stops under another leader, give it an empty data directory. Keep the old directory: "
                + $"if another node was started with an old copy of its disk, it may hold the only copy of later changes. "
                + $"If it stops only under leader {leader}, stop that node.");
            Invariant.Require(
                heartbeat.ConfigurationFrom == state.ConfigurationFrom,
                $"this replica and its leader have different voters after slot {state.Slot}");
        }
    }

    private PreVoteReply OnPreVote(NodeId from, PreVote preVote, long nowMs) =>
        new(preVote.Round, IsSuccessor(from, preVote) || GrantsPreVote(from, preVote, nowMs), _acceptor.Promised);

    // The last check must stay last, because it records the candidate as this node's choice.
    private bool GrantsPreVote(NodeId from, PreVote preVote, long nowMs) =>
        !IsLeading
        && _election.HasLostLeader(nowMs)
        && preVote.Applied + _options.CandidateLagSlots >= Applied
        && !WinsTieBreak(from, preVote, nowMs)
        && (from == _self || _election.TrySupport(from, nowMs));

    /// <summary>Returns whether this node's leader offered leadership to the candidate. The leader itself also knows whether the
    /// offer still stands.</summary>
    private bool IsSuccessor(NodeId from, PreVote preVote) =>
        preVote.OfferedBy != Ballot.Zero && preVote.OfferedBy == Ballot && (!IsLeading || from == _transfer.Successor);

    /// <summary>
    /// Breaks the tie when all voters campaign at once after the leader left. Of two candidates that ask each other, one must
    /// yield; otherwise both would choose a ballot, and the lower one would be unseated immediately. The rule applies only
    /// during the fast election, because the preferred candidate may be unable to reach the other voters.
    /// </summary>
    private bool WinsTieBreak(NodeId from, PreVote preVote, long nowMs) => from != _self && _election.IsFastElection(nowMs)
        && (_proposer.Phase != ProposerPhase.Idle
            || (_election.IsPreVoting && (Applied, _self).CompareTo((preVote.Applied, from)) > 0));

    private Message OnFetch(NodeId from, Fetch fetch, long nowMs, Effects effects)
    {
        // The sender has applied all slots before the requested one. If the old voters are gone permanently, this is the only
        // way for new voters to learn that they are behind.
        if (_machine is not null && fetch.From > Applied.Next && _proposer.Phase == ProposerPhase.Idle)
        {
            _learner.ObserveDecided(new Slot(fetch.From.Value - 1));
            if (Leader.IsNone)
            {
                _catchUp.Suggest(from, nowMs, effects.Messages);
            }
        }

        var log = _acceptor.Log;
        var fetched = new Fetched([], Applied, _machine is not null && fetch.From <= log.TruncatedTo, Leader, Ballot);
        if (_machine is null || fetched.SnapshotNeeded)
        {
            return fetched;
        }

        _retention.OnFetch(from, fetch.From, _machine.SnapshotCandidate, nowMs);
        return fetch.From <= log.ReleasedTo
            ? new JournalRead(fetch.From, Applied, _options.FetchBytes, fetched)
            : fetched with { Entries = log.Page(fetch.From, Applied, _options.FetchBytes).Entries };
    }

    private Message? OnReply(NodeId from, Message message, long nowMs, Effects effects)
    {
        switch (message)
        {
            case Promise promise when _schedule is not null:
                _clock.OnReport(from, promise.WallMs, nowMs);
                OnPromise(from, promise, nowMs, effects);
                break;
            case Accepted own when from == _self && own.Ballot.Node != _self && _machine is not null:
                _early.OnOwnVote(own);
                ApplyDecided(nowMs, effects);
                break;
            case Accepted accepted:
                OnAccepted(from, accepted, nowMs, effects);
                break;
            case Rejected rejected when _proposer.Receive(rejected):
                // The owner of the higher ballot may have abandoned it already. If it leads, its heartbeat arrives soon.
                StepDown(nowMs, effects);
                OnLeaderLost(nowMs, effects);
                break;
            case AlreadyDecided already when _proposer.Phase != ProposerPhase.Idle && already.Ballot == _proposer.Ballot
                && already.ReleasedTo > Applied:
                // Other nodes decided slots that this node lacks. For an applied slot, the Accept was merely late or
                // duplicated.
                _learner.ObserveDecided(already.ReleasedTo);
                StepDown(nowMs, effects);
                break;
            case HeartbeatReply reply when IsLeading && reply.Ballot == _proposer.Ballot:
                _leadership.OnReply(from, nowMs);
                _clock.OnReport(from, reply.WallMs, nowMs);
                _backoff.OnHeartbeat(hasUndecidedSlots: _proposer.InFlight > 0);
                _leases.OnConfirmed(from, reply.Round);
                _reporter.OnReply(from, reply);
                _reconciler.OnReply(from, Applied - reply.Applied <= _options.CandidateLagSlots, nowMs);

                // A failed leader's entry that only this voter holds blocks the voter's reads until the slot is decided.
                _proposer.Fill(reply.HighestAccepted <= Applied + _options.Alpha ? reply.HighestAccepted : Slot.Zero);
                break;
            case PreVoteReply reply:
                OnPreVoteReply(from, reply, nowMs, effects);
                break;
            case AppliedReply reply when IsLeading:
                _barrier.Receive(from, reply);
                break;
            case HighestAccepted answer when answer.Slot - Decided <= _options.Alpha + _options.CandidateLagSlots:
                // The guard keeps reads from waiting for a slot that does not exist. If this node is far behind, it asks again.
                _reads.Receive(from, answer, nowMs);
                break;
            case Fetched fetched:
                OnFetched(from, fetched, nowMs, effects);
                break;
            default:
                break;
        }

        return null;
    }

    private void OnAccepted(NodeId from, Accepted accepted, long nowMs, Effects effects)
    {
        if (_proposer.Receive(from, accepted) is { } decided)
        {
            // Heartbeats that waited behind the batch may have timed out, but the decision shows that a majority follows.
            _leadership.OnDecided(nowMs);
            _learner.Decide(decided);
            ApplyDecided(nowMs, effects);
        }
    }

    private void OnPromise(NodeId from, Promise promise, long nowMs, Effects effects)
    {
        if (_proposer.IsBehind(promise))
        {
            _learner.ObserveDecided(promise.ReleasedTo);
            StepDown(nowMs, effects);
            return;
        }

        var phase = _proposer.Phase;
        _proposer.Receive(from, promise, _schedule!, nowMs, effects.Messages);
        if (phase == ProposerPhase.OwnPromise && _proposer.Phase != phase)
        {
            _proposer.RequestPromises(_schedule!, Applied, nowMs, effects.Messages);
        }

        if (phase != ProposerPhase.Leading && _proposer.IsLeading)
        {
            // Earlier reports that other nodes are ahead no longer count: the promises contain everything that they can have.
            _learner.Announce(_proposer.Ballot, Applied);
            _leadership.Begin(nowMs);
            _reconciler.Begin(nowMs);
            _barrier.Reset();
            FillForLeases();
            _leases.Begin(_proposer.FillTo, nowMs);
            _leases.OnApplied(Applied, _machine!.Leases, nowMs);

            // Finish any voter change that the previous leader did not bring into force.
            _proposer.Fill(new Slot(_schedule!.Latest.From.Value - 1));
            RefreshFollowers();
            SendHeartbeat(nowMs, effects);
        }
    }

    private void OnPreVoteReply(NodeId from, PreVoteReply reply, long nowMs, Effects effects)
    {
        _proposer.Observe(reply.Promised);
        if (_proposer.Phase == ProposerPhase.Idle && _schedule is not null
            && _election.CountReply(from, reply, [_schedule.For(Applied.Next)]))
        {
            _leadership.ClearLeader();
            _leadership.Campaign(nowMs);
            _proposer.Begin(_acceptor.Promised, Applied, nowMs, effects.Messages);
        }
    }

    private void OnFetched(NodeId from, Fetched fetched, long nowMs, Effects effects)
    {
        _learner.ObserveDecided(fetched.DecidedTo);
        _proposer.Observe(fetched.Ballot);
        if (Leader.IsNone && !IsVoter && !fetched.Leader.IsNone)
        {
            // A second-hand report suffices to route writes. A voter instead waits for the leader's own message, or elects one.
            _leadership.Follow(fetched.Leader, fetched.Ballot);
            _election.ResetTimeout(nowMs);
        }

        if (fetched.SnapshotNeeded)
        {
            if (_proposer.Phase == ProposerPhase.Idle && _catchUp.TryBeginSnapshot(from, nowMs))
            {
                effects.SnapshotFrom = from;
            }

            return;
        }

        // A proposer learns only from its own vote count. Otherwise it could announce a decision that its ballot did not make.
        if (_machine is null || _proposer.Phase != ProposerPhase.Idle)
        {
            return;
        }

        // The page is dropped like a lost reply, so that catching up proceeds at the speed of the disk.
        if (Disk.IsBacklogged)
        {
            return;
        }

        foreach (var entry in fetched.Entries)
        {
            _learner.Decide(entry);
        }

        ApplyDecided(nowMs, effects);
        _catchUp.OnFetched(from, fetched, nowMs, effects.Messages);
    }
}
