using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The heart: one node's part in one store. It is a deterministic state machine: a message, a command, a reader or the time comes in,
/// <see cref="Effects"/> go out. It holds the node's vote (<see cref="Acceptor"/>), proposes when it leads (<see cref="Proposer"/>),
/// learns what is decided (<see cref="Learner"/>), applies it in order (<see cref="StateMachine"/>) and so knows who votes on the slots
/// to come (<see cref="ConfigurationSchedule"/>). One thread at a time may call it.
/// </summary>
/// <remarks>
/// Life of a write: <see cref="Propose"/> at the leader queues it; <c>Pump</c> puts what waits into the next slot and sends Accept to the
/// voters, the own acceptor among them; their Accepted come back to <see cref="Receive"/>; with a majority the slot is decided;
/// <c>ApplyDecided</c> applies it and completes the command. Followers hear the leader's Heartbeat and apply the same slots.
/// The other parts: <c>Replica.Messages.cs</c> answers the peers, <c>Replica.Leading.cs</c> wins and keeps the lead,
/// <c>Replica.Applying.cs</c> applies what is decided.
/// </remarks>
public sealed partial class Replica
{
    private const int FetchBytes = 1 << 20;
    private const int TickMs = 15;
    private readonly NodeId _self;
    private readonly ReplicaOptions _options;
    private readonly Acceptor _acceptor;
    private readonly Proposer _proposer;
    private readonly Election _election;
    private readonly Leadership _leadership;
    private readonly CatchUp _catchUp;
    private readonly ReadRounds _reads;
    private readonly PendingCommands _commands;
    private readonly BatchPace _pace = new();
    private readonly VoterKeeper _keeper;
    private readonly LeaseKeeper _leases;
    private readonly Handover _handover;
    private readonly LeadershipTransfer _transfer;
    private readonly Learner _learner;
    private readonly SnapshotPace _snapshots;
    private readonly ReadBatches _batches;
    private StateMachine? _machine;
    private ConfigurationSchedule? _schedule;
    private Slot _snapshotAsked;
    private bool _isRemembered;     // a leader's heartbeat has shown that the disk holds what this node confirmed
    private int _format;

    /// <summary>Continues from what the journal kept: the base snapshot, and the log after it as far as it is known to be decided.</summary>
    /// <param name="self">This node.</param>
    /// <param name="options">Settings.</param>
    /// <param name="persisted">The acceptor's durable state.</param>
    /// <param name="snapshot">The base snapshot; null for a node that has yet to join.</param>
    /// <param name="seed">For the randomized silences, and the times of base snapshots.</param>
    public Replica(NodeId self, ReplicaOptions options, PersistedState persisted, StoreSnapshot? snapshot, ulong seed)
    {
        _self = self;
        _options = options;

        // Below the base snapshot the log may hold entries that lost, and holes: the node crashed after it installed a fetched snapshot
        // and before the log was cut there. Nobody may fetch them as decided.
        _acceptor = new Acceptor(persisted with { TruncatedTo = Slot.Max(persisted.TruncatedTo, snapshot?.Slot ?? Slot.Zero) });
        _proposer = new Proposer(self, options.Times, options.Alpha);
        _election = new Election(options.Times, new DeterministicRandom(seed));
        _leadership = new Leadership(options.Times);
        _catchUp = new CatchUp(options.Times);
        _reads = new ReadRounds(self, options.Times);
        _commands = new PendingCommands(options);
        _keeper = new VoterKeeper(options.Voters, options.Times);
        _leases = new LeaseKeeper(self);
        _handover = new Handover(options.Times);
        _transfer = new LeadershipTransfer(options.Times);
        _learner = new Learner(Slot.Zero);
        _isRemembered = persisted.Promised == Ballot.Zero;
        _batches = new ReadBatches(options.State.Format);
        _snapshots = new SnapshotPace(options, new DeterministicRandom(~seed));
        Invariant.Require(
            persisted.TruncatedTo <= (snapshot?.Slot ?? Slot.Zero),
            $"the log is truncated at slot {persisted.TruncatedTo}, but the base snapshot covers only slot "
                + $"{snapshot?.Slot ?? Slot.Zero}");
        if (snapshot is not null)
        {
            Restore(snapshot);
            Replay(persisted.DecidedTo);
        }
    }

    /// <summary>The applied state; null until this node has joined.</summary>
    public StateMachine? Machine => _machine;

    /// <summary>The last applied slot.</summary>
    public Slot Applied => _learner.Applied;

    /// <summary>Whether it leads.</summary>
    public bool IsLeading => _proposer.IsLeading;

    /// <summary>Who leads, as far as this node knows; none when nobody has been heard of.</summary>
    public NodeId Leader => IsLeading ? _self : _leadership.Leader;

    /// <summary>Gets the voter to which this leader is transferring leadership, or none.</summary>
    public NodeId Successor => _transfer.Successor;

    /// <summary>The ballot of the leader, or the highest ballot seen.</summary>
    public Ballot Ballot => _proposer.IsLeading ? _proposer.Ballot : _leadership.Ballot;

    /// <summary>The own acceptor, to look at.</summary>
    public Acceptor Acceptor => _acceptor;

    /// <summary>The voters of the next slot; null until this node has joined.</summary>
    public VotingConfiguration? Voters => _schedule?.For(Applied.Next);

    /// <summary>Whether this node votes on the next slot.</summary>
    public bool IsVoter => Voters is { } voters && voters.Contains(_self);

    /// <summary>The last slot that it knows to be decided, by itself or by others.</summary>
    public Slot Decided => _learner.KnownTo;

    /// <summary>Whether this node lacks decided slots that it knows of.</summary>
    public bool IsBehind => Decided > Applied;

    /// <summary>Whether it proposed commands of its own, about its voters, that are not applied yet.</summary>
    public bool HasOwnCommands => _commands.OwnCount > 0;

    /// <summary>Whether this node leads if it is elected: not while its disk is full or it is about to stop. Then it proposes nothing new, finishes what
    /// is under way, and tells the others to elect another. If none may lead, all that was accepted is decided, so that reads go on.</summary>
    public bool MayLead { get; set; } = true;

    /// <summary>This node's wall clock in milliseconds since 1970, for what it decides as leader; 0 when it has none. Its host sets it before each step.</summary>
    public long WallMs { get; set; }

    /// <summary>What all members can read, as far as this node has applied the log: <see cref="StoreFormat"/>.</summary>
    public int Format => _format;

    /// <summary>Takes a message. A request is answered by the returned message, once the writes are durable; for others it is null. One that cannot be true
    /// changes nothing, and <see cref="Untrue"/> is returned.</summary>
    public Message? Receive(NodeId from, Message message, long nowMs, Effects effects)
    {
        if (from != _self && MessageRules.Refuse(
            from, message, new(Ballot.Max(_proposer.HighestSeen, _acceptor.Promised), Decided, _options), _batches) is { } reason)
        {
            return new Untrue(reason);
        }

        var reply = message switch
        {
            Prepare prepare => OnPrepare(from, prepare, nowMs, effects),
            Accept accept => OnAccept(from, accept, nowMs, effects),
            HighestAcceptedQuery query => _acceptor.Receive(query),
            Heartbeat heartbeat => OnHeartbeat(from, heartbeat, nowMs, effects),
            PreVote preVote => OnPreVote(from, preVote, nowMs),
            Fetch fetch => OnFetch(from, fetch, nowMs, effects),
            AppliedQuery => new AppliedReply(Applied),
            _ => OnReply(from, message, nowMs, effects),
        };
        Pump(nowMs, effects);
        return reply;
    }

    /// <summary>Takes an encoded command. It completes at once unless this node leads, all members can read it, and there is room for it.</summary>
    public void Propose(long token, byte[] command, Effects effects)
    {
        // It comes from another node, of another version perhaps. Once it was decided, every member that cannot read it would stop at it for ever.
        Command? decoded = null;
        CommandFate? refusal = !IsLeading || !MayLead ? CommandFate.NotProposed
            // Until it has applied what leaders before it proposed, the store may have come further than it knows.
            : !CommandCodec.TryDecode(command, out decoded, _format)
                ? (Applied < _proposer.FillTo ? CommandFate.NotProposed : CommandFate.Unreadable)
            // Old votes may hold such a command, but a new one would bypass the rules for /ctl.
            : decoded.IsLegacy ? CommandFate.Unreadable
            : _keeper.AwaitsVoters(_machine!, Voters!, decoded) ? CommandFate.NotProposed
            : _keeper.LosesQuorum(_machine!.Current, decoded, _self) ? CommandFate.LosesQuorum
            : _commands.TryAdd(token, command, decoded) ? null
            : CommandFate.NotProposed;
        if (refusal is { } fate)
        {
            effects.Completions.Add(new(token, fate, default, default));
        }
        else if (_options.Voters.Placement is not null)
        {
            _commands.AppendOwn(PlacementFiles.Pin(decoded!));
        }
    }

    /// <summary>Takes a request about leases; its token comes back in <see cref="Effects.Leases"/>, at once unless this node leads.</summary>
    public void Leases(long token, LeaseRequest request, long nowMs, Effects effects)
    {
        if (_machine is null)
        {
            effects.Leases.Add(new(token, null));
            return;
        }

        _leases.Add(token, request, _machine.Leases, nowMs, effects);
    }

    /// <summary>Takes a reader; its token comes back in <see cref="Effects.Reads"/> when a linearizable read may look at the state.</summary>
    public void Read(long token) => _reads.Add(token);

    /// <summary>A reader gave up: its token does not come back.</summary>
    public void StopReading(long token) => _reads.Remove(token);

    /// <summary>After a run of <see cref="Propose"/> and <see cref="Read"/>: sends what they need.</summary>
    public void Pump(long nowMs, Effects effects)
    {
        if (_schedule is null)
        {
            return;
        }

        while (MayLead && _proposer.CanPropose(_schedule, Applied) && IsHandedOver(nowMs, effects))
        {
            if (_proposer.MustFill)
            {
                SendBatch(BatchCodec.Empty, nowMs, effects);
            }
            else if (_commands.Waiting > 0 && !_transfer.IsActive && _proposer.InFlight < _options.PipelinedBatches
                && IsBatchDue(nowMs, effects))
            {
                var waiting = _commands.Waiting;
                var batch = _commands.TakeBatch(_proposer.Next, _format >= StoreFormat.Stamps ? Math.Clamp(WallMs, 0, StoreTime.LastMs) : 0);
                _pace.Began(_proposer.Next, waiting - _commands.Waiting, nowMs);
                if (_commands.Taken is { } commands)
                {
                    _batches.Keep(_proposer.Next, batch, commands);
                }

                SendBatch(batch, nowMs, effects);
            }
            else
            {
                break;
            }
        }

        _reads.Applied(Applied, _schedule, effects.Reads);
        _reads.Start(Applied, _acceptor.Voted, _schedule, _options.Alpha, nowMs, effects);
        _reads.Applied(Applied, _schedule, effects.Reads);
        PumpLeases(nowMs, effects);
        Announce(nowMs, effects);
    }

    private void SendBatch(byte[] batch, long nowMs, Effects effects)
    {
        if (_leadership.RestMs > 0)
        {
            // The followers will wait no longer than usual for its next word.
            effects.WakeAtMs = nowMs + _options.Times.HeartbeatMs;
        }

        _leadership.Proposed(Applied, _schedule!.For(_proposer.Next), nowMs);
        _proposer.Propose(batch, _schedule, nowMs, effects.Messages);
    }

    private void Announce(long nowMs, Effects effects)
    {
        if (!IsLeading)
        {
            return;
        }

        var isIdle = _proposer.InFlight == 0;
        var offers = isIdle && _transfer.TryOffer();
        if (_leadership.IsAnnouncementDue(Applied, isIdle, nowMs) || offers)
        {
            SendHeartbeat(nowMs, effects);
        }
        else if (_leadership.AnnouncementDueMs is { } dueMs)
        {
            effects.WakeAtMs = Math.Min(effects.WakeAtMs ?? dueMs, dueMs);
        }
    }

    private bool IsBatchDue(long nowMs, Effects effects)
    {
        if (_pace.IsDue(_commands.Waiting, nowMs))
        {
            return true;
        }

        effects.WakeAtMs = _pace.DueMs ?? effects.WakeAtMs;
        return false;
    }

    /// <summary>When to call <see cref="Tick"/> next. An idle leader is woken for its heartbeat, a follower to see whether there was one.</summary>
    public long NextTickMs(long nowMs)
    {
        var dueMs = _proposer.Phase switch
        {
            ProposerPhase.Idle => _election.DueMs,
            ProposerPhase.Leading when _proposer.InFlight == 0 && _commands.OwnCount == 0 && !_transfer.IsActive =>
                _leadership.HeartbeatDueMs,
            _ => nowMs,
        };
        var shortestMs = _election.IsHurried(nowMs) && IsVoter && MayLead ? 1 : TickMs;
        var longestMs = Math.Max(_options.Times.HeartbeatMs, IsLeading ? _leadership.RestMs : _election.RestMs);
        if (IsLeading && _machine!.Leases.All.Any())
        {
            longestMs = Math.Min(longestMs, LeaseKeeper.TickMs);
        }

        return Math.Clamp(dueMs, nowMs + shortestMs, nowMs + Math.Max(TickMs, longestMs));
    }

    /// <summary>Lets time pass; the host calls it at <see cref="NextTickMs"/> or somewhat later, and may call it more often.</summary>
    public void Tick(long nowMs, Effects effects)
    {
        if (_schedule is not null && _machine is not null)
        {
            _proposer.Tick(nowMs, effects.Messages);
            _reads.Tick(nowMs, effects);
            if (_proposer.Phase != ProposerPhase.Idle)
            {
                TickProposer(nowMs, effects);
            }
            else if (IsVoter && MayLead && (_election.IsDue(nowMs) || Voters!.Voters.Count == 1))
            {
                AskForPreVotes(nowMs, effects);
            }
            else if (!IsVoter && _election.IsDue(nowMs))
            {
                // Its leader fell silent: only without one does it ask the voters, and may learn that it has become one of them.
                _leadership.Forget();
                _election.Postpone(nowMs);
            }

            if (_proposer.Phase == ProposerPhase.Idle)
            {
                _catchUp.Tick(_learner, _leadership.Leader, _schedule.For(Applied.Next), _self, nowMs, effects.Messages);
            }
        }

        Pump(nowMs, effects);
    }

    /// <summary>The state as of a slot with the configurations that belong to it, to be written as the base snapshot.</summary>
    public (CapturedState State, IReadOnlyList<ConfigurationChange> Configurations) Capture(Slot slot) =>
        (_machine!.CaptureAt(slot), _schedule!.WindowAt(slot, _options.Alpha));

    /// <summary>The base snapshot of a slot is durable: the log below it is no longer needed.</summary>
    public void SnapshotSaved(Slot slot, Effects effects)
    {
        _acceptor.Truncate(slot, effects.Writes);
        _machine!.ForgetBelow(slot);
        _schedule!.Forget(slot);
    }

    /// <summary>The base snapshot that <see cref="Effects.SnapshotDue"/> asked for could not be saved: it is asked for again later.</summary>
    public void SnapshotFailed() => _snapshotAsked = Slot.Zero;

    /// <summary>A fetched snapshot is durable: continues from it, unless the log overtook it meanwhile.</summary>
    public void Install(StoreSnapshot snapshot, long nowMs, Effects effects)
    {
        _catchUp.SnapshotDone();
        if (_machine is null || snapshot.Slot > Applied)
        {
            StepDown(nowMs, effects);
            _acceptor.Truncate(snapshot.Slot, effects.Writes);
            Restore(snapshot);
            ApplyDecided(nowMs, effects);
        }
    }

    /// <summary>A snapshot could not be fetched; it is tried again elsewhere.</summary>
    public void InstallFailed() => _catchUp.SnapshotDone();

    /// <summary>Asks a node for what this one lacks: how a node that nobody speaks to yet begins.</summary>
    public void FetchFrom(NodeId node, Effects effects) =>
        effects.Messages.Add(new(node, new Fetch(_machine is null ? Slot.Zero : Applied.Next)));
}
