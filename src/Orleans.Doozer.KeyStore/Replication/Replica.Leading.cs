using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <content>Becoming the leader, staying it, following another, and giving up.</content>
public sealed partial class Replica
{
    /// <summary>The process of a node seems to have ended: it cannot be reached any more. If it leads, this node looks for another leader at once. That may be
    /// a mistake. So until a majority misses the leader too, this node follows it and sends it what there is to write.</summary>
    public void PeerEnded(NodeId node, long nowMs, Effects effects)
    {
        if (node == _leadership.Leader && IsVoter && _proposer.Phase == ProposerPhase.Idle)
        {
            LeaderLeft(nowMs, effects);
        }
    }

    private void LeaderLeft(long nowMs, Effects effects)
    {
        _election.LeaderLeft(nowMs);
        effects.WakeAtMs = _election.DueMs;
    }

    private void AskForPreVotes(long nowMs, Effects effects)
    {
        if (!_election.IsHurried(nowMs))
        {
            _leadership.Forget();
        }

        SendToVoters(_election.Ask(Applied, nowMs), effects);
    }

    /// <summary>Accepts an offer of leadership once this node has caught up. The pre-vote comes first, so a successor that cannot
    /// reach a majority does not unseat the leader.</summary>
    private void OnLeadershipOffered(Heartbeat offer, long nowMs, Effects effects)
    {
        if (IsVoter && MayLead && _proposer.Phase == ProposerPhase.Idle && Applied >= offer.DecidedTo
            && _leadership.Leader == offer.Ballot.Node && _leadership.Ballot == offer.Ballot)
        {
            SendToVoters(_election.AskAsSuccessor(offer.Ballot, Applied, nowMs), effects);
        }
    }

    private void SendToVoters(PreVote question, Effects effects)
    {
        foreach (var voter in _schedule!.For(Applied.Next).Voters)
        {
            effects.Messages.Add(new(voter, question));
        }
    }

    private void TickProposer(long nowMs, Effects effects)
    {
        // A voter of none of the coming slots has nothing to lead once its last proposals are decided: giving those up too would leave
        // them to the next leader, which, with a disk slower than a tick, would give them up as well. A leader that no majority
        // answers misleads its clients.
        var coming = _schedule!.For(_proposer.Next);
        var done = (!coming.Contains(_self) || !MayLead) && _proposer.InFlight == 0;
        var voters = coming.Contains(_self) ? coming : _schedule.For(Applied.Next);
        if (done || _leadership.IsLost(_proposer.IsLeading, voters, _self, nowMs))
        {
            if (_proposer.IsLeading && !MayLead)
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
                KeepVoters(nowMs);
            }

            _commands.AddOwn(_leases.Tick(_machine!.Leases, mayEnd: _commands.OwnCount == 0, nowMs));
            if (_leadership.IsHeartbeatDue(nowMs))
            {
                SendHeartbeat(nowMs, effects);
            }
        }
    }

    /// <summary>One change at a time: the next is planned when the last is applied and its voters are in force.</summary>
    private void KeepVoters(long nowMs)
    {
        if (_keeper.IsDue(nowMs) && _commands.OwnCount == 0 && _schedule!.Latest.From <= Applied.Next && !_transfer.IsActive)
        {
            _commands.AddOwn(_keeper.Plan(_machine!.Current, _self, nowMs));
            if (!_keeper.Successor.IsNone)
            {
                _transfer.TryBegin(_keeper.Successor, nowMs);
            }
        }
    }

    /// <summary>A leader that was removed finishes the slots of the old voters and leaves the next to the new ones.</summary>
    private bool IsHandedOver(long nowMs, Effects effects)
    {
        var change = _schedule!.ChangeFor(_proposer.Next);
        if (!change.Configuration.Contains(_self))
        {
            return false;
        }

        var done = _handover.IsDone(change, Applied);
        if (!done)
        {
            _handover.Ask(change, Applied, nowMs, effects.Messages);
        }

        return done;
    }

    private void RefreshFollowers() => _leadership.SetFollowers(
        _self, _schedule!.Between(Applied.Next, Applied + _options.Alpha), ControlFiles.Nodes(_machine!.Current));

    private void SendHeartbeat(long nowMs, Effects effects, bool isLast = false) => _leadership.Send(
        new Heartbeat(_proposer.Ballot, Applied, _schedule!.Latest.From, _machine!.ChainHash, _leases.Round, isLast), _proposer,
        mayRest: !isLast && _format >= StoreFormat.Rests && !_transfer.IsActive,
        successor: _transfer.IsOffered ? _transfer.Successor : NodeId.None, nowMs, effects.Messages);

    /// <summary>Asks whether this node still leads, for those who wait to prolong leases.</summary>
    private void PumpLeases(long nowMs, Effects effects)
    {
        if (!IsLeading)
        {
            return;
        }

        if (_leases.TryStart())
        {
            SendHeartbeat(nowMs, effects);
        }

        _leases.Complete(_schedule!.Between(Applied.Next, Applied + _options.Alpha), _machine!.Leases, nowMs, effects);
    }

    /// <summary>What an earlier leader proposed may be known to a single voter that is away, and be found and decided at any time later: the end of a
    /// lease that this leader has prolonged meanwhile. It lies at most alpha slots after the decided ones. So these are decided first.</summary>
    private void FillForLeases()
    {
        if (_proposer.FillTo > Applied || _machine!.Leases.All.Any())
        {
            _proposer.Fill(_proposer.FillTo + _options.Alpha);
        }
    }

    private void Follow(NodeId leader, Ballot ballot, long nowMs, Effects effects, long restMs = 0)
    {
        _proposer.Saw(ballot);
        if (_proposer.Phase != ProposerPhase.Idle && ballot > _proposer.Ballot)
        {
            StepDown(nowMs, effects);
        }

        if (_leadership.Follow(leader, ballot))
        {
            _election.HeardLeader(nowMs, restMs);
        }
    }

    private void StepDown(long nowMs, Effects effects)
    {
        _proposer.Stop();
        _transfer.Reset();
        _pace.Forget();
        _leadership.Forget();
        _commands.GiveUp(effects.Completions);
        _leases.Forget(effects);
        _election.Postpone(nowMs);
    }
}
