using System.ComponentModel;
using System.Runtime.InteropServices;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// One node's replica of one store. It is a deterministic state machine whose inputs are messages, commands, reads and time,
/// and whose output is <see cref="Effects"/>. It votes (<see cref="Acceptor"/>), proposes while it leads
/// (<see cref="Proposer"/>), learns decisions (<see cref="Learner"/>), applies them in order (<see cref="StateMachine"/>), and
/// derives the voters of upcoming slots from the result (<see cref="ConfigurationSchedule"/>). Only one thread at a time may
/// call it.
/// </summary>
/// <remarks>
/// The path of a write: <see cref="Propose"/> queues it on the leader. <c>ProcessPending</c> puts the commands into the next
/// slot and sends Accept to the voters, including the local acceptor. Their votes arrive at <see cref="Receive"/>, and a
/// majority decides the slot. <c>ApplyDecided</c> applies it and completes the command. Followers apply the same slots when the
/// leader's next Accept or Heartbeat arrives. <c>Replica.Messages.cs</c> handles peer messages, <c>Replica.Leading.cs</c> handles
/// leadership, <c>Replica.Applying.cs</c> applies decided slots, <c>Replica.Snapshots.cs</c> saves and installs snapshots, and
/// <c>Replica.Repair.cs</c> replaces damaged data.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class Replica
{
    private const int BacklogPollMs = 2;
    private const int TickMs = 15;
    private readonly NodeId _self;
    private readonly ReplicaOptions _options;
    private readonly Acceptor _acceptor;
    private readonly Proposer _proposer;
    private readonly Election _election;
    private readonly BallotBackoff _backoff;
    private readonly Leadership _leadership;
    private readonly CatchUp _catchUp;
    private readonly CatchUpMeter _catchUpMeter;
    private readonly LogRetention _retention;
    private readonly ReadRounds _reads;
    private readonly PendingCommands _commands;
    private readonly BatchPacer _pacer = new();
    private readonly CapacityAdmission _admission = new();
    private readonly VoterReconciler _reconciler;
    private readonly LeaseManager _leases;
    private readonly ReconfigurationBarrier _barrier;
    private readonly LeadershipTransfer _transfer;
    private readonly MajorityClock _clock;
    private readonly Learner _learner;
    private readonly VoteReporter _reporter;
    private readonly EarlyDecisions _early;
    private readonly RecentStates _states;
    private readonly SnapshotPolicy _snapshots;
    private readonly ErasurePolicy _erasure;
    private readonly DecodedBatchCache _batches;
    private StateMachine? _machine;
    private ConfigurationSchedule? _schedule;
    private Slot _snapshotRequested;
    private bool _areVotesVerified;     // a leader's heartbeat has shown that the disk holds what this node confirmed
    private int _writableFormat;

    /// <summary>Restores a replica from the base snapshot and the decided part of the log that follows it.</summary>
    /// <param name="self">This node.</param>
    /// <param name="options">Settings.</param>
    /// <param name="persisted">The acceptor's durable state.</param>
    /// <param name="snapshot">The base snapshot; null if it is damaged, or the node has yet to join.</param>
    /// <param name="seed">The seed for election timeouts and snapshot timing.</param>
    public Replica(NodeId self, ReplicaOptions options, PersistedState persisted, StoreSnapshot? snapshot, ulong seed)
    {
        _self = self;
        _options = options;

        // If the node crashed after installing a fetched snapshot but before truncating its log, the log may have losing
        // entries and holes below the snapshot. Peers must not fetch those as decided.
        var snapshotSlot = snapshot?.Slot ?? persisted.DamagedSnapshot ?? Slot.Zero;
        var truncatedTo = Slot.Max(persisted.TruncatedTo, snapshotSlot);
        _acceptor = new Acceptor(persisted with { TruncatedTo = truncatedTo, Entries = [] });
        _proposer = new Proposer(self, options.Times, options.Alpha);
        _election = new Election(options.Times, new DeterministicRandom(seed));
        _backoff = new BallotBackoff(options.MaxElectionMs / options.Times.ElectionMaxMs);
        _leadership = new Leadership(options.Times, _backoff);
        _reads = new ReadRounds(self, options.Times);
        _commands = new PendingCommands(options);
        _reconciler = new VoterReconciler(options.Voters, options.Times);
        _leases = new LeaseManager(self);
        _barrier = new ReconfigurationBarrier(options.Times);
        _transfer = new LeadershipTransfer(options.Times);
        _clock = new MajorityClock(self);
        _learner = new Learner(Slot.Zero);
        Flow = new FlowControl(self, options);
        _reporter = new VoteReporter(self, Flow);
        _early = new EarlyDecisions(self, options.Alpha);
        _states = new RecentStates(options.Alpha);
        Disk = new DiskHealth(options.Times);
        _catchUp = new CatchUp(self, options.Times, _learner, Flow, Disk);
        _catchUpMeter = new CatchUpMeter(options);
        _retention = new LogRetention(options);
        _areVotesVerified = persisted.Promised == Ballot.Zero;
        _batches = new DecodedBatchCache(options.State.Format, options.DecodedBytes);
        _snapshots = new SnapshotPolicy(options, new DeterministicRandom(~seed));
        _erasure = new ErasurePolicy(options);
        _repair = new DiskRepair(snapshotSlot);
        Invariant.Require(
            persisted.TruncatedTo <= snapshotSlot,
            $"the log is truncated at slot {persisted.TruncatedTo}, but the base snapshot covers only slot {snapshotSlot}");
        if (snapshot is not null)
        {
            Restore(snapshot);
        }

        Replay(persisted);
    }

    /// <summary>The applied state; null until this node has joined, and while <see cref="IsRebuilding"/>.</summary>
    public StateMachine? Machine => IsRebuilding ? null : _machine;

    /// <summary>The last applied slot.</summary>
    public Slot Applied => _learner.Applied;

    /// <summary>Whether it leads.</summary>
    public bool IsLeading => _proposer.IsLeading;

    /// <summary>Gets the leader as far as this node knows, or none.</summary>
    public NodeId Leader => IsLeading ? _self : _leadership.Leader;

    /// <summary>Gets the voter to which this leader is transferring leadership, or none.</summary>
    public NodeId Successor => _transfer.Successor;

    /// <summary>The ballot of the leader, or the highest ballot seen.</summary>
    public Ballot Ballot => _proposer.IsLeading ? _proposer.Ballot : _leadership.Ballot;

    /// <summary>Gets the local acceptor, for inspection.</summary>
    public Acceptor Acceptor => _acceptor;

    /// <summary>The voters of the next slot; null without a <see cref="Machine"/>.</summary>
    public VotingConfiguration? Voters => IsRebuilding ? null : _schedule?.For(Applied.Next);

    /// <summary>Whether this node votes on the next slot.</summary>
    public bool IsVoter => Voters is { } voters && voters.Contains(_self);

    /// <summary>Gets the last slot known to be decided, locally or on other nodes.</summary>
    public Slot Decided => _learner.KnownTo;

    /// <summary>Gets the last slot that this follower decided without the leader's announcement.</summary>
    public Slot DecidedEarly { get; private set; }

    /// <summary>Whether this node lacks decided slots that it knows of.</summary>
    public bool IsBehind => Decided > Applied;

    /// <summary>Whether it proposed commands of its own, about its voters, that are not applied yet.</summary>
    public bool HasOwnCommands => _commands.OwnCount > 0;

    /// <summary>
    /// Gets or sets whether this node may lead. It is false while the node is shutting down, and a bad <see cref="Disk"/> has the
    /// same effect. A leader then proposes nothing new, finishes the proposals in flight, and resigns. Even if no node may lead,
    /// every accepted entry is thus decided, so reads continue.
    /// </summary>
    public bool MayLead { get; set; } = true;

    /// <summary>Gets or sets whether clients watch this node. The host sets it before each step.</summary>
    public bool HasWatches { get; set; }

    /// <summary>Gets the state of the disk, which the host keeps up to date.</summary>
    public DiskHealth Disk { get; }

    /// <summary>Gets the windows of the peers, to which the host reports replies.</summary>
    public FlowControl Flow { get; }

    /// <summary>Gets the progress of a long catch-up, or null if there is none. Any thread may read it.</summary>
    public CatchUpProgress? CatchUpProgress => _catchUpMeter.Progress;

    /// <summary>
    /// Gets or sets the state of the node's memory. The host sets it before it proposes, and before a tick that needs it.
    /// It limits only the commands that this node admits as the leader; every decided command is applied.
    /// </summary>
    public CapacityShare Memory { get; set; } = CapacityShare.Unlimited;

    /// <summary>Gets whether the next tick needs current shares of memory and disk, to set or lift the version limit.</summary>
    public bool MayLimitVersions =>
        IsLeading && _machine!.Current.Versions.Table is { Index.Bytes: > 0 } or { Rules.Limit: not null };

    /// <summary>
    /// Gets or sets the wall clock in Unix milliseconds, or 0 for none. The host sets it before each step, and a leader stamps
    /// its batches with it.
    /// </summary>
    public long WallMs { get; set; }

    private bool CanLead => MayLead && !Disk.PreventsLeading;

    /// <summary>
    /// Processes a message. For a request, it returns the reply to send once the writes are durable; otherwise it returns null.
    /// An invalid message changes nothing and yields <see cref="InvalidMessage"/>.
    /// </summary>
    public Message? Receive(NodeId from, Message message, long nowMs, Effects effects)
    {
        if (from != _self)
        {
            // The replies to these wait for the disk. The sender treats a refusal as a lost message and sends it again.
            if (Disk.IsBacklogged && message is Prepare or Accept or AppliedQuery)
            {
                return new Refused($"node {_self} is not voting because its disk has a backlog of writes");
            }

            var known = new KnownState(Ballot.Max(_proposer.HighestSeen, _acceptor.Promised), Decided, _options);
            if (MessageValidator.Validate(from, message, known, _batches) is { } reason)
            {
                return new InvalidMessage(reason);
            }
        }

        if (_rebuild is { } rebuild)
        {
            return ReceiveWhileRebuilding(rebuild, from, message, nowMs, effects);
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
        ProcessPending(nowMs, effects);
        return reply;
    }

    /// <summary>
    /// Submits an encoded command. It is rejected immediately unless this node leads, all members can read it, and the queue
    /// and the memory have room. <paramref name="origin"/> is the follower that forwarded the command, if any.
    /// <paramref name="hasReachedCeiling"/> rejects a first attempt for lack of room.
    /// </summary>
    public void Propose(
        long token, byte[] command, Effects effects, NodeId origin = default,
        Predicate<DoozerTransaction>? hasReachedCeiling = null)
    {
        if (Admit(token, command, hasReachedCeiling) is { } completion)
        {
            effects.Completions.Add(completion);
        }
        else if (!origin.IsNone)
        {
            _reporter.OnForwarded(origin);
        }
    }

    /// <summary>
    /// Submits a lease request. Its token is returned in <see cref="Effects.Leases"/>, immediately if this node does not lead.
    /// </summary>
    public void SubmitLeaseRequest(long token, LeaseRequest request, long nowMs, Effects effects)
    {
        if (_machine is null)
        {
            effects.Leases.Add(new(token, null));
            return;
        }

        _leases.Add(token, request, _machine.Leases, _reporter.ReportedTo, nowMs, effects);
    }

    /// <summary>
    /// Submits a read. Its token is returned in <see cref="Effects.Reads"/> once reading the state is linearizable.
    /// </summary>
    public void Read(long token) => _reads.Add(token);

    /// <summary>Cancels a read, so that its token is not returned.</summary>
    public void CancelRead(long token) => _reads.Remove(token);

    /// <summary>Sends the messages required by the preceding calls to <see cref="Propose"/> and <see cref="Read"/>.</summary>
    public void ProcessPending(long nowMs, Effects effects)
    {
        if (_schedule is null || IsRebuilding)
        {
            return;
        }

        _clock.OnStoreTime(_machine?.TimeMs ?? 0, nowMs);
        while (CanLead && _proposer.CanPropose(_schedule, Applied) && TryPassBarrier(nowMs, effects))
        {
            if (Disk.IsBacklogged)
            {
                // No input arrives when the backlog has been written.
                effects.WakeBy(nowMs + BacklogPollMs);
                break;
            }

            if (_proposer.MustFill)
            {
                SendBatch(BatchCodec.Empty, nowMs, effects);
            }
            else if (_commands.Waiting > 0 && !_transfer.IsActive && IsBatchDue(nowMs, effects))
            {
                var waiting = _commands.Waiting;
                var batch = _commands.TakeBatch(_proposer.Next, ReadClock(nowMs, effects));
                _pacer.OnProposed(_proposer.Next, waiting - _commands.Waiting, nowMs, batch.Length);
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

        _reads.OnApplied(Applied, _schedule, effects.Reads);
        _reads.Start(Applied, _acceptor.HighestVoted, _schedule, _options.Alpha, nowMs, effects);
        _reads.OnApplied(Applied, _schedule, effects.Reads);
        PumpLeases(nowMs, effects);
        Announce(nowMs, effects);
        ReportVotes(effects);
    }

    /// <summary>Reduces a step's messages to those that the peers have room for.</summary>
    internal void ApplyFlowControl(long nowMs, Effects effects) =>
        Flow.Admit(effects.Messages, _proposer, Voters?.Voters.Count ?? 0, nowMs);

    private void SendBatch(byte[] batch, long nowMs, Effects effects)
    {
        if (_leadership.IdleHeartbeatMs > 0)
        {
            // A proposal returns the followers to the normal election timeout, so the next heartbeat must be on time.
            effects.WakeBy(nowMs + _options.Times.HeartbeatMs);
        }

        var (voters, first) = (_schedule!.For(_proposer.Next), effects.Messages.Count);
        _leadership.OnProposed(Applied, voters, nowMs);
        var entry = _proposer.Propose(batch, _schedule, nowMs, effects.Messages);
        if (_batches.Read(entry) is { } commands)
        {
            _leases.OnProposed(entry.Slot, commands);
        }

        // Under load, the next Accept announces this batch, so watches would gain little from a report.
        var reportsToWatches = _proposer.InFlight == 1 && !_leadership.IsBusy;
        _reporter.OnProposed(
            CollectionsMarshal.AsSpan(effects.Messages)[first..], voters, isQueueEmpty: _commands.Waiting == 0, reportsToWatches);
    }

    private void Announce(long nowMs, Effects effects)
    {
        if (!IsLeading)
        {
            return;
        }

        var isIdle = _proposer.InFlight == 0;
        var offers = isIdle && _transfer.TryOffer();
        var isDue = _leadership.IsAnnouncementDue(Applied, isIdle, nowMs);
        if (offers || (isDue && !_reporter.HasInformed(Applied)))
        {
            SendHeartbeat(nowMs, effects);
        }
        else if (isDue)
        {
            _leadership.AnnounceToUninformed(CreateHeartbeat(), _reporter, _proposer, nowMs, effects.Messages);
        }

        if (_leadership.AnnouncementDueMs is { } dueMs)
        {
            effects.WakeBy(dueMs);
        }
    }

    private bool IsBatchDue(long nowMs, Effects effects)
    {
        var hasRoom = _proposer.InFlight < _options.PipelinedBatches;
        if (hasRoom && _pacer.IsDue(_commands.Waiting, nowMs))
        {
            return true;
        }

        if (hasRoom && _pacer.DueMs is { } dueMs)
        {
            effects.WakeBy(dueMs);
        }

        return effects.IsDueOrWake(_pacer.NextOverlapMs(_options.BatchBytes), nowMs);
    }

    /// <summary>
    /// Returns when to call <see cref="Tick"/> next. An idle leader wakes to send a heartbeat, and a follower to check that one
    /// arrived.
    /// </summary>
    public long NextTickMs(long nowMs)
    {
        var dueMs = _proposer.Phase switch
        {
            ProposerPhase.Idle => _election.DueMs,
            ProposerPhase.Leading when _proposer.InFlight == 0 && _commands.OwnCount == 0 && !_transfer.IsActive =>
                _leadership.HeartbeatDueMs,
            _ => nowMs,
        };
        var shortestMs = _election.IsFastElection(nowMs) && IsVoter && CanLead ? 1 : TickMs;
        var longestMs = Math.Max(_options.Times.HeartbeatMs, IsLeading ? _leadership.IdleHeartbeatMs : _election.IdleHeartbeatMs);
        if (IsLeading && (_machine!.Leases.All.Any() || !_machine.Leases.Expiring.IsEmpty))
        {
            longestMs = Math.Min(longestMs, LeaseManager.TickMs);
        }

        return Math.Clamp(dueMs, nowMs + shortestMs, nowMs + Math.Max(TickMs, longestMs));
    }

    /// <summary>
    /// Advances time. The host calls it at or shortly after <see cref="NextTickMs"/>, and may call it more often.
    /// </summary>
    public void Tick(long nowMs, Effects effects)
    {
        Disk.Tick(nowMs);
        TruncateLog(nowMs, effects);
        if (_rebuild is { } rebuild)
        {
            TickRebuild(rebuild, nowMs, effects);
        }
        else if (_schedule is not null && _machine is not null)
        {
            RepairIfDue(nowMs, effects);
            CompactIfShort(effects);
            SnapshotIfPurged(effects);
            _catchUpMeter.Tick(Decided - Applied, _catchUp, nowMs);
            _proposer.Tick(nowMs, effects.Messages);
            _reads.Tick(nowMs, effects);
            if (_proposer.Phase != ProposerPhase.Idle)
            {
                TickProposer(nowMs, effects);
            }
            else if (IsVoter && CanLead && (_election.IsDue(nowMs) || Voters!.Voters.Count == 1))
            {
                StartPreVote(nowMs, effects);
            }
            else if (!IsVoter && _election.IsDue(nowMs))
            {
                // The leader is silent. A non-voter polls the voters only when it has no leader, and may learn that it is now a
                // voter.
                _leadership.ClearLeader();
                _election.ResetTimeout(nowMs);
            }

            if (_proposer.Phase == ProposerPhase.Idle)
            {
                _catchUp.Tick(_leadership.Leader, _schedule.For(Applied.Next), nowMs, effects.Messages);
            }
        }

        ProcessPending(nowMs, effects);
    }

    /// <summary>Fetches missing state from a node. A joining node, which gets no heartbeats yet, starts this way.</summary>
    public void FetchFrom(NodeId node, long nowMs, Effects effects)
    {
        if (_machine is null)
        {
            effects.Messages.Add(new(node, new Fetch(Slot.Zero)));
            return;
        }

        if (_rebuild is { } rebuild)
        {
            rebuild.Suggest(node, nowMs, effects.Messages);
            return;
        }

        _catchUp.Suggest(node, nowMs, effects.Messages);
    }

    /// <summary>Queues a command, or returns its result if it is refused or already applied.</summary>
    private CommandCompletion? Admit(long token, byte[] command, Predicate<DoozerTransaction>? hasReachedCeiling)
    {
        var refusal = new CommandCompletion(token, CommandStatus.NotProposed, default, default);
        if (!IsLeading || !CanLead)
        {
            return refusal;
        }

        // The command may come from a node with another version. Once decided, it would permanently stop every member that
        // cannot read it.
        if (!CommandCodec.TryDecode(command, out var decoded, _writableFormat))
        {
            // Until the slots that other nodes may have applied are applied here, the store's format may be newer.
            var mayLag = Applied < Slot.Max(_proposer.FillTo, _reporter.ReportedTo);
            return mayLag ? refusal : refusal with { Status = CommandStatus.Unreadable };
        }

        // Old votes may hold such a command, but a new one would bypass the rules for /ctl.
        if (decoded.IsLegacy)
        {
            return refusal with { Status = CommandStatus.Unreadable };
        }

        // A retry is neither checked nor proposed again: its first attempt has decided the result, or will.
        if (decoded.Request is { } request)
        {
            if (_machine!.TryGetOutcome(request, out var outcome))
            {
                return new(token, CommandStatus.Applied, outcome, Applied);
            }

            if (_commands.Contains(request))
            {
                return _commands.TryAddRetry(token, command, request) ? null : refusal;
            }
        }

        if (_reconciler.AwaitsVoters(_machine!, Voters!, decoded))
        {
            return refusal;
        }

        if (_reconciler.LosesQuorum(_machine!.Current, decoded, _self))
        {
            return refusal with { Status = CommandStatus.LosesQuorum };
        }

        if (hasReachedCeiling?.Invoke(decoded.Transaction) == true)
        {
            return refusal with { Outcome = new(DoozerErrorCode.LimitExceeded, _machine.Current.Revision, Duplicate: false) };
        }

        var verdict = _admission.Check(_machine, decoded, Memory, Disk.Share, _commands.GrowthBytes, out var growth);
        if (verdict != CapacityVerdict.Fits)
        {
            var error = verdict == CapacityVerdict.Full ? DoozerErrorCode.LimitExceeded : DoozerErrorCode.None;
            return refusal with { Outcome = new(error, _machine.Current.Revision, Duplicate: false) };
        }

        if (!_commands.TryAdd(token, command, decoded, growth))
        {
            return refusal;
        }

        if (_options.Voters.Placement is not null)
        {
            _commands.AppendOwn(PlacementFiles.Pin(decoded));
        }

        return null;
    }
}
