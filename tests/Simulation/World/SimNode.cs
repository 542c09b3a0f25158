using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>One node: the production replica and effect ordering, on a simulated disk, network and clock.</summary>
internal sealed partial class SimNode
{
    private const long LateUs = 10_000;
    private const long ForwardTimeoutUs = 3_000_000;
    private const long BusyPermille = 300;
    private readonly Action _finish;
    private readonly Action _tick;
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly List<Action> _backlog = [];
    private readonly SortedDictionary<long, Action<CommandCompletion>> _commands = [];
    private readonly SortedDictionary<long, Action<StoreView>> _reads = [];
    private readonly SortedDictionary<long, Action<int[]?>> _leases = [];
    private readonly List<(RequestId Id, Action<CommandCompletion> Completed)> _forwarded = [];
    private readonly LeaseMangler _mangler;
    private readonly long _clockBaseMs;
    private readonly long _clockPermille;
    private long _stalledUntilUs;
    private long _stalledAtMs;
    private long _tokens;
    private long _ticks;
    private bool _isStepOpen;
    private ReplicaDriver? _driver;

    public SimNode(World world, int index, NodeId id, DeterministicRandom random)
    {
        (_world, Index, Id, _random) = (world, index, id, random);
        (_finish, _tick) = (Finish, Tick);
        Disk = new Disk(world, this, random.Fork());
        Transfers = new SnapshotHost(world, this, random.Fork());
        _mangler = new(world, this);
        _leaps = new DeterministicRandom(world.Seed + ((ulong)index << 32));
        _watchRandom = new DeterministicRandom(~world.Seed + ((ulong)index << 32));
        _archiveRandom = new DeterministicRandom((3 * world.Seed) + ((ulong)index << 40));
        Format = world.Options.Upgrades ? StoreFormat.LowestWritten : StoreFormat.Newest;
        _clockBaseMs = random.Between(0, 1_000_000);
        _clockPermille = random.Between(world.Options.SlowestClockPermille, world.Options.FastestClockPermille);
    }

    public int Index { get; }

    public NodeId Id { get; }

    public Disk Disk { get; }

    public SnapshotHost Transfers { get; }

    public Replica? Replica { get; private set; }

    /// <summary>Gets the process's incarnation number. Events for earlier incarnations are dropped.</summary>
    public int Life { get; private set; }

    public bool Frozen { get; private set; }

    /// <summary>Gets whether the node is permanently gone, because its disk was lost or it was retired.</summary>
    public bool Gone => GoneUs is not null;

    /// <summary>Gets the time of the permanent loss; null if the node may return.</summary>
    public long? GoneUs { get; private set; }

    public bool Registered { get; set; }

    public bool IsUp => Replica is not null;

    /// <summary>Gets or sets whether the node is eligible to lead.</summary>
    public bool MayLead { get; set; } = true;

    public bool HasState => Replica?.Machine is not null;

    private long NowMs
    {
        get
        {
            var us = _world.Queue.NowUs;
            return us < _stalledUntilUs ? _stalledAtMs : _clockBaseMs + (us * _clockPermille / 1_000_000) + _mangler.AheadMs;
        }
    }

    /// <summary>Marks the node as permanently gone.</summary>
    public void Leave() => GoneUs ??= _world.Queue.NowUs;

    public void Start()
    {
        Life++;
        if (!Disk.TryLoad(out var persisted, out var snapshot))
        {
            _world.Trace.Add("damaged", Index);
            Leave();
            return;
        }

        try
        {
            var options = _world.Options.ForReplica(AlphaError(), Format, ConfigurePlacement());
            if (_world.InjectedBug == InjectedBug.TimeoutsNeverGrow)
            {
                options = options with { MaxElectionMs = 0 };
            }

            if (_world.InjectedBug == InjectedBug.ZeroTimeoutHandsOver && options.Voters.SilenceMs == 0)
            {
                options = options with { Voters = options.Voters with { SilenceMs = int.MaxValue } };
            }

            Replica = new Replica(Id, options, persisted, snapshot, _random.Next());
        }
        catch (NewerStoreException problem)
        {
            StopOutdated(problem.Message);
            return;
        }

        StartWatches();
        StartArchive();
        _wallAtStartMs = WallMs;
        (_driver, _isStepOpen) = (new ReplicaDriver(Id, Replica, this), false);
        _world.Trace.Add("start", Index, detail: Replica.Applied.Value);
        _world.Checker.Started(this, persisted);
        if (!_world.DiesAt(this, "started"))
        {
            ScheduleTick();
        }
    }

    public void Crash()
    {
        if (!IsUp)
        {
            return;
        }

        _world.Trace.Add("crash", Index, detail: Disk.UnsyncedWrites);
        if (IsInMemory)
        {
            Leave();
        }

        Replica = null;
        IsStopping = false;
        Life++;
        Frozen = false;
        _backlog.Clear();
        _commands.Clear();
        _forwarded.Clear();
        _reads.Clear();
        _leases.Clear();
        Disk.Crash();
        _world.Network.Links.Close(Index);
        _world.HangUps.Ended(this);
    }

    public void StallClock(long us) => (_stalledAtMs, _stalledUntilUs) = (NowMs, _world.Queue.NowUs + us);

    public void Freeze() => Frozen = IsUp;

    public void Thaw()
    {
        Frozen = false;
        var waiting = _backlog.ToArray();
        _backlog.Clear();
        foreach (var action in waiting)
        {
            Run(action);
        }
    }

    /// <summary>Runs an action in the process. It is deferred during a pause and dropped after a crash.</summary>
    public void Run(Action action)
    {
        if (Frozen)
        {
            _backlog.Add(action);
        }
        else if (IsUp)
        {
            action();
        }
    }

    /// <summary>Like <see cref="Run"/>, but after a delay and only in this incarnation.</summary>
    public void RunLater(long delayUs, Action action)
    {
        var life = Life;
        _world.Queue.After(delayUs, () => RunIn(life, action));
    }

    public void Propose(byte[] command, Action<CommandCompletion> completed, NodeId origin = default)
    {
        _commands.Add(++_tokens, completed);
        Replica!.Memory = CapacityShare.Unlimited;
        Replica.Propose(_tokens, command, _driver!.Effects, origin);
        FinishLater();
    }

    /// <summary>
    /// Completes a forwarded request if this node decides it before the leader, like the runtime's ForwardedCalls.
    /// </summary>
    public void AwaitForwarded(RequestId id, Action<CommandCompletion> completed)
    {
        var call = (id, completed);
        _forwarded.Add(call);
        RunLater(ForwardTimeoutUs, () => _forwarded.Remove(call));
    }

    /// <summary>Renews or queries leases. The callback receives null if this node is not the leader.</summary>
    public void AskLeases(LeaseRequest request, Action<int[]?> completed)
    {
        var lease = request.Leases[0];
        ReadClock();
        if (_mangler.AnswersAtOnce(Replica!, lease) is { } early)
        {
            completed(early);
            return;
        }

        if (_mangler.Withholds(Replica!))
        {
            completed(null);
            return;
        }

        _leases.Add(++_tokens, remaining => completed(_mangler.Answers(Replica!, lease, remaining)));
        Replica!.SubmitLeaseRequest(_tokens, request, NowMs, _driver!.Effects);
        FinishLater();
    }

    public long Read(Action<StoreView> completed)
    {
        if (ReadsBehindFollower())
        {
            completed(Replica!.Machine!.Current);
            return 0;
        }

        _reads.Add(++_tokens, completed);
        Replica!.Read(_tokens);
        FinishLater();
        return _tokens;
    }

    /// <summary>Cancels a pending read.</summary>
    public void StopReading(long reader)
    {
        if (_reads.Remove(reader))
        {
            Replica!.CancelRead(reader);
        }
    }

    /// <summary>Processes an input that originates in the host.</summary>
    public void Step(Action<Replica, long, Effects> input)
    {
        ReadClock();
        ReportDisk();
        try
        {
            input(Replica!, NowMs, _driver!.Effects);
        }
        catch (NewerStoreException problem)
        {
            StopOutdated(problem.Message);
            return;
        }

        Taken(null, Id, Caller.None);
    }

    /// <summary>Reports that another node is copying this node's snapshot.</summary>
    public void RetainLog(SimNode reader, Slot slot) => Replica!.RetainLog(reader.Id, slot, NowMs);

    /// <summary>Reports damaged decided data after the delay in which the runtime's journal verifies itself.</summary>
    public void ReportDamage(DamagedData damage)
    {
        if (_world.InjectedBug != InjectedBug.DamageNotReported)
        {
            RunLater(_random.Between(0, 200_000), () => Replica!.OnDamaged(damage));
        }
    }

    /// <summary>Reports that a peer is unreachable, as if its process had exited.</summary>
    public void NotifyPeerExit(SimNode ended)
    {
        if (ended.Id == Replica!.Leader)
        {
            _world.Checker.Loyalty.Forget(this);
        }

        Step((replica, nowMs, effects) => replica.OnPeerExited(ended.Id, nowMs, effects));
    }

    /// <summary>Returns the journal's entry for a slot, including pending writes.</summary>
    public AcceptedEntry? Find(Slot slot) =>
        _driver!.Effects.Writes.OfType<AcceptWrite>().LastOrDefault(write => write.Entry.Slot == slot)?.Entry ?? Disk.Find(slot);

    /// <summary>Delivers a message. Any reply goes to the incarnation that sent the message.</summary>
    public void Receive(SimNode from, Caller caller, Message message)
    {
        _world.Trace.Add("recv", from.Index, Index, message);
        message = WithoutUnknownFields(message);
        if (message is not PeerRequest && caller.Request is { } request)
        {
            Replica!.Flow.OnReply(request, message is Refused ? null : message, NowMs);
            message = Replica.WithoutOutdatedOffer(request, message);
            if (_world.InjectedBug == InjectedBug.ReplyFreesEarlierRequests)
            {
                Replica.Flow.OnConnectionClosed();
            }
        }

        if (message is Refused)
        {
            return;
        }

        if (_world.InjectedBug == InjectedBug.EveryPageFetchesAnother && message is Fetched { Entries.Length: > 0 })
        {
            RunLater(0, () => FetchAgain(from));
        }

        if (_world.InjectedBug == InjectedBug.None)
        {
            Take(from.Id, caller, message);
            return;
        }

        foreach (var seen in _world.Mangler.Arrives(this, from, message))
        {
            if (IsUp)
            {
                Take(from.Id, caller, seen);
            }
        }
    }

    /// <summary>Delivers an impossible message, which must be rejected. With the injected bug, the node trusts it.</summary>
    public void ReceiveImpossible(SimNode from, Message message)
    {
        _world.Trace.Add("invalid message", from.Index, Index, message.GetType().Name);
        if (_world.InjectedBug == InjectedBug.InvalidMessagesAccepted)
        {
            Take(Id, Caller.None, message);
            return;
        }

        ReadClock();
        var promised = Replica!.Acceptor.Promised;
        var reply = Replica.Receive(from.Id, message, NowMs, _driver!.Effects);

        // Just after a start, a node neither validates nor votes on batches.
        var isRefused = reply is InvalidMessage or Refused || (message is Accept && reply is HeartbeatReply);
        SimFailure.Require(
            isRefused && Replica.Acceptor.Promised == promised,
            "message validation", $"node {Index} accepted an invalid message from node {from.Index}: {message}");
        Taken(reply, from.Id, Caller.None);
    }

    private void RunIn(int life, Action action)
    {
        if (life != Life)
        {
            return;
        }

        if (Frozen)
        {
            _backlog.Add(() => RunIn(life, action));
        }
        else if (IsUp)
        {
            action();
        }
    }

    private void ReportDisk()
    {
        var isIgnored = _world.InjectedBug == InjectedBug.DiskBacklogIgnored;
        Replica!.Disk.BacklogPercent = isIgnored ? 0 : 100 * Disk.UnsyncedBytes / _world.Options.BacklogBytes;
        Replica.Disk.CommitMs = _world.InjectedBug == InjectedBug.HungDiskNotReported ? 0 : Disk.SyncingUs / 1000;
    }

    /// <summary>Returns the injected error in this node's alpha.</summary>
    private int AlphaError() => (_world.InjectedBug, Index) switch
    {
        (InjectedBug.ConfigurationOneSlotEarly, 0) => -1,
        (InjectedBug.ProposesBeyondAlpha, 0) => 1,
        _ => 0,
    };

    private void Take(NodeId from, Caller caller, Message message)
    {
        var effects = _driver!.Effects;
        Message? reply;
        ReadClock();
        ReportDisk();
        try
        {
            reply = Replica!.Receive(from, message, NowMs, effects);
        }
        catch (NewerStoreException problem)
        {
            StopOutdated(problem.Message);
            return;
        }

        reply = _world.Mangler.Replies(this, message, reply, effects);
        _world.Checker.Loyalty.Received(this, from, message, reply, NowMs);
        Taken(reply, from, caller);
    }

    /// <summary>Completes the step after an input. A busy host completes it later, together with further inputs.</summary>
    private void Taken(Message? reply, NodeId from, Caller caller)
    {
        _world.Checker.Stepped(this, reply);
        _driver!.Reply(reply, from, caller);
        if (_random.Chance(BusyPermille))
        {
            FinishLater();
        }
        else if (!_isStepOpen)
        {
            Finish();
        }
    }

    private void FinishLater()
    {
        if (!_isStepOpen)
        {
            _isStepOpen = true;
            RunLater(_random.Chance(500) ? 0 : _random.Between(0, _world.Options.BusyUs), _finish);
        }
    }

    private void Finish()
    {
        _isStepOpen = false;
        if (IsUp)
        {
            ReadClock();
            try
            {
                _driver!.Finish(NowMs);
                CompleteForwarded();
                DeliverToWatches();
                MoveOldValues();
            }
            catch (NewerStoreException problem)
            {
                StopOutdated(problem.Message);
            }
        }
    }

    private void CompleteForwarded()
    {
        if (_forwarded.Count == 0 || Replica?.Machine is not { } machine || Replica.DecidedEarly != machine.Applied)
        {
            return;
        }

        foreach (var call in _forwarded.ToArray())
        {
            if (machine.TryGetOutcome(call.Id, out var outcome))
            {
                _forwarded.Remove(call);
                call.Completed(new(Token: 0, CommandStatus.Applied, outcome, machine.Applied));
            }
        }
    }

    private void Arrive(SimNode from, Caller caller, Message message)
    {
        if (Frozen)
        {
            _backlog.Add(() => Arrive(from, caller, message));
        }
        else if (IsUp && !(LosesVotes && message is Accepted))
        {
            Receive(from, caller, message);
        }
    }

    /// <summary>Schedules the next tick. Every tick resets the timer, including one requested out of schedule.</summary>
    private void ScheduleTick()
    {
        if (IsUp)
        {
            var pauseMs = _world.InjectedBug == InjectedBug.LeasesCheckedOnlyAtHeartbeat && Replica!.IsLeading
                ? _world.Options.Times.HeartbeatMs
                : Replica!.NextTickMs(NowMs) - NowMs;
            var number = ++_ticks;
            RunLater((pauseMs * 1000) + _random.Between(0, LateUs), () =>
            {
                if (number == _ticks)
                {
                    Tick();
                }
            });
        }
    }

    private void Tick()
    {
        ChangeWatches();
        Replica!.MayLead = MayLead;
        Replica.Memory = VersionChecker.MemoryOf(this, _world);
        if (!_world.Options.HasLimitedResources)
        {
            // This network drops messages at any time, which TCP does only by closing a connection.
            Replica.Flow.OnConnectionClosed();
        }

        ReadClock();
        _mangler.Ticks(Replica!, NowMs, _driver!.Effects);
        var life = Life;
        Step(static (replica, nowMs, effects) => replica.Tick(nowMs, effects));
        if (life == Life)
        {
            _world.Checker.Rebalancing.Ticked(this, NowMs);
            _world.Ledger.Check(this);
        }

        ScheduleTick();
    }
}
