using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// The silo's side of one store's Paxos instance: the last published state, the waiting callers, and the route to the replica. It
/// lives from the silo's start to its stop. The replica runs only while a <see cref="ReplicaActivation"/> owns it.
/// </summary>
internal sealed class ReplicaHost : IAsyncDisposable
{
    private readonly ReplicaServices _services;
    private readonly ReplicaPublisher _publisher;
    private readonly CancellationTokenSource _stopping = new();
    private volatile bool _isLeaving;
    private volatile Exception? _fault;

    public ReplicaHost(
        string store, ReplicaServices services, ReplicaOptions options, PersistedState persisted, StoreSnapshot? snapshot)
    {
        Store = store;
        StateOptions = options.State;
        Self = services.Self;
        _services = services;
        _publisher = new ReplicaPublisher(this, services);
        Checksum = new ChecksumGuard(this, services.Logger);
        Holder = new ReplicaHolder(this, services, options, _publisher);
        PeerBacklog = new PeerQueue(services.Memory.PeerQueueBytes);
        LeaseBacklog = new PeerQueue(services.Memory.Leases.Limit);
        services.Memory.Track(() => Holder.Replica?.Machine);
        ProtocolTap = new ProtocolTap(services.Time);
        Reads = new ReadGate(this, services);
        OldValueMover = new(this, services);
        OldValues = new(OldValueMover, services);
        Holder.Load(persisted, snapshot);
        services.Journal.OnDamaged(store, damage => PostWhenOpen((replica, _, _) => replica.OnDamaged(damage)));
    }

    /// <inheritdoc cref="ReplicaPublisher.StateChanged"/>
    public event Action? StateChanged
    {
        add => _publisher.StateChanged += value;
        remove => _publisher.StateChanged -= value;
    }

    /// <summary>Occurs when <see cref="Failure"/> is set.</summary>
    public event Action? Failed;

    public string Store { get; }

    public NodeId Self { get; }

    public StateMachineOptions StateOptions { get; }

    /// <summary>Gets the limit on each peer's queued requests.</summary>
    public PeerQueue PeerBacklog { get; }

    /// <summary>Gets the limit on each peer's lease requests, which its forwarded writes must not displace.</summary>
    public PeerQueue LeaseBacklog { get; }

    public ReplicaHolder Holder { get; }

    public ChecksumGuard Checksum { get; }

    public OldValueMover OldValueMover { get; }

    public OldValueReader OldValues { get; }

    /// <summary>Gets the runner of the open replica, or null between activations and after a fault.</summary>
    public ReplicaRunner? Runner => _fault is null ? Holder.Runner : null;

    /// <exception cref="DoozerUnavailableException"><see cref="Runner"/> is null.</exception>
    public ReplicaRunner RequiredRunner => Runner ?? throw new DoozerUnavailableException(UnavailableReason);

    /// <summary>Gets a token that is canceled when no replica will run again, because of a fault or the silo's stop.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Gets the progress of the snapshot that this node is copying, or null if there is none.</summary>
    public SnapshotProgress? SnapshotProgress => Runner?.Snapshots.Progress;

    /// <summary>Gets or sets the work that must complete before a snapshot of the given cluster is copied further.</summary>
    public Func<string, CancellationToken, Task>? CopyStarted { get; set; }

    /// <summary>Gets or sets the function that returns whether clients watch this node. It must not block.</summary>
    public Func<bool> HasWatches { get; set; } = static () => false;

    /// <summary>Gets or sets the limit that the other voters' disks set while this node leads.</summary>
    public DiskLimit MajorityDisk { get; set; } = DiskLimit.None;

    /// <summary>Gets the files' share of the disk. That of a leader is at most what a majority can hold.</summary>
    public CapacityShare DiskShare =>
        _services.Memory.Disk.ShareOf(_services.Journal.Space, Leader.Node == Self ? MajorityDisk : DiskLimit.None);

    public ReadGate Reads { get; }

    public ForwardedCalls Forwarded { get; } = new();

    /// <summary>Gets the recent protocol events, for the web UI.</summary>
    public ProtocolTap ProtocolTap { get; }

    /// <summary>
    /// Gets the applied state, which any thread may read. It is null until this node has joined, while the replica is loaded
    /// again, and after a fault, when the state may be wrong.
    /// </summary>
    public StateMachine? Machine => _fault is null ? Holder.Replica?.Machine : null;

    /// <summary>Gets the applied state to answer a request from.</summary>
    /// <exception cref="DoozerUnavailableException"><see cref="Machine"/> is null.</exception>
    public StateMachine RequiredMachine => Machine ?? throw new DoozerUnavailableException(UnavailableReason);

    /// <summary>Gets the error message for requests while <see cref="Machine"/> or <see cref="Runner"/> is null.</summary>
    public string UnavailableReason => this switch
    {
        { Failure: not null } => $"node {Self} has faulted and no longer serves requests; use another node",
        { Stopping.IsCancellationRequested: true } => $"node {Self} is shutting down; use another node",
        { Repair.Problem: { } problem } => $"node {Self} cannot serve store '{Store}': {problem}",
        { Status.HasJoined: true } => $"node {Self} is starting its replica of store '{Store}'; use another node",
        _ => $"node {Self} has not joined store '{Store}' yet; use another node",
    };

    /// <summary>Gets the reason why this node no longer votes or serves, or null while it does.</summary>
    public Exception? Failure => _fault;

    /// <summary>Gets whether this node is about to stop and must not lead.</summary>
    public bool IsLeaving => _isLeaving;

    /// <summary>Gets whether most voters' silos are active. It only shortens the waits of a stopping node.</summary>
    public bool HasActiveMajority =>
        Status.Voters is { Count: > 0 } voters && new VotingConfiguration(voters).IsQuorum(_services.Peers.IsActive);

    /// <summary>Gets the leader, with a token that is canceled when the leader changes.</summary>
    public LeaderView Leader => _publisher.Leader;

    /// <summary>Gets whether this node has stopped applying changes because its disk does not keep up.</summary>
    public bool IsBacklogged => _services.Journal.BacklogPercent >= DiskHealth.FetchPercent && Status.IsBehind;

    /// <summary>Gets the progress of a long catch-up, or null if there is none.</summary>
    public CatchUpProgress? CatchUpProgress => Holder.Replica?.CatchUpProgress;

    /// <summary>Gets how long this node has known no leader.</summary>
    public TimeSpan Leaderless => _publisher.Leaderless;

    /// <summary>Gets the replica's progress and role as of the last step.</summary>
    public ReplicaStatus Status => _publisher.Status;

    /// <summary>Gets the store's damaged data and repairs as of the last step.</summary>
    public RepairStatus Repair => _publisher.Repair;

    /// <summary>Gets a task that completes when the next slots are applied.</summary>
    public Task NextApplied => _publisher.NextApplied;

    /// <summary>Returns <see cref="RequiredMachine"/>, after waiting for a load that is in progress.</summary>
    public ValueTask<StateMachine> GetMachineAsync(CancellationToken cancellationToken)
    {
        return Machine is { } machine ? new(machine) : WaitAsync();

        async ValueTask<StateMachine> WaitAsync()
        {
            await WaitUntilLoadedAsync(cancellationToken).ConfigureAwait(false);
            return RequiredMachine;
        }
    }

    /// <summary>Waits like <see cref="WaitUntilOpenAsync"/> if a load is in progress.</summary>
    public Task WaitUntilLoadedAsync(CancellationToken cancellationToken) =>
        Holder.Replica is null ? WaitUntilOpenAsync(cancellationToken) : Task.CompletedTask;

    /// <summary>Waits until the replica is open, the host stops or a request's timeout expires.</summary>
    public async Task WaitUntilOpenAsync(CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Stopping);
        await Holder.Opened.WaitAsync(_services.Options.RequestTimeout, _services.Time, either.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Delivers a peer's request. The reply completes once the writes that it depends on are durable.</summary>
    public Task<Message> ReceiveAsync(NodeId from, PeerRequest request)
    {
        var input = Admit(from, request);
        Post(input);
        return input.Caller!.Task;
    }

    /// <summary>Delivers the proposals of one call to one step, so that they share a sync.</summary>
    public async Task<Message[]> AcceptAsync(NodeId from, Accept[] accepts)
    {
        // A call holds its batches until the disk has answered, even the copies that a leader resent meanwhile.
        var bytes = accepts.Sum(static accept => (long)(accept?.Entry?.Batch?.Length ?? 0));
        if (!_services.Memory.Votes.TryReserve(bytes))
        {
            throw new DoozerUnavailableException($"node {Self} is not voting because too many votes wait for its disk");
        }

        try
        {
            return await VoteAsync(from, accepts);
        }
        finally
        {
            _services.Memory.Votes.Release(bytes);
        }
    }

    /// <summary>Proposes commands with this node as the leader. Completes when the outcome of each is known here.</summary>
    public Task<ProposeReply> ProposeAsync(
        ProposeRequest request, NodeId origin = default, Func<DoozerTransaction, string?>? checkCeiling = null)
    {
        if (request.Commands.Length == 0)
        {
            return Task.FromResult(new ProposeReply([]));
        }

        var input = new ProposeInput(request.Commands, origin, checkCeiling);
        Post(input);
        return input.Task;
    }

    /// <summary>Renews or queries leases with this node as the leader. The result is null if it is not the leader.</summary>
    public Task<int[]?> RequestLeasesAsync(LeaseRequest request)
    {
        var input = new LeaseInput(request);
        Post(input);
        return input.Reply.Task;
    }

    /// <summary>Posts inputs to the open replica, or abandons them if there is none.</summary>
    /// <remarks>The result of a replica's own call or write must go to its <see cref="ReplicaRunner"/> instead.</remarks>
    public void Post(params ReadOnlySpan<StoreInput> inputs)
    {
        if (Runner is { } runner)
        {
            runner.Post(inputs);
            return;
        }

        foreach (var input in inputs)
        {
            input.Abandon();
        }
    }

    /// <summary>Runs a rare action on the open replica, or on the next one. It never steps on this thread.</summary>
    public void PostWhenOpen(Action<Replica, long, Effects> action) => _ = Holder.Opened.ContinueWith(
        _ => Post(new ActionInput(action)), Stopping, TaskContinuationOptions.None, TaskScheduler.Default);

    /// <summary>
    /// Gives up the leadership before the silo stops, and waits briefly for a successor, so that writes barely pause.
    /// </summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        if (Status.Voters.Count <= 1)
        {
            return;
        }

        // Read the role first, because Tick may make this node step down before it returns.
        var wasLeader = Leader.Node == Self;
        _isLeaving = true;
        Runner?.Tick();
        if (!wasLeader)
        {
            return;
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ShutdownSchedule.LeaveTimeout);
        while (HasActiveMajority && !timeout.IsCancellationRequested)
        {
            var leader = Leader;
            if (leader.Node != Self && !leader.Node.IsNone)
            {
                return;
            }

            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, leader.Changed);
            await Task.Delay(ShutdownSchedule.PollInterval, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Stops voting and serving at once, and fails the waiting callers so that they use another node.</summary>
    public void Stop(Exception reason) => TryStop(reason);

    /// <summary>Stops like <see cref="Stop"/> because of a fault in this store, and reports the fault to the node.</summary>
    public void Fault(Exception exception)
    {
        if (TryStop(exception))
        {
            StoreLogMessages.Faulted(_services.Logger, exception is ForgottenVotesException ? null : exception, Store, exception.Message);
            _services.OnFault(exception);
        }
    }

    /// <summary>Closes the replica permanently. Requests that wait for a leader fail, and the state stays readable.</summary>
    public void ShutDown() => _ = _stopping.CancelAsync();

    public async ValueTask DisposeAsync()
    {
        ShutDown();
        await Holder.DisposeAsync().ConfigureAwait(false);
        await OldValueMover.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<Message[]> VoteAsync(NodeId from, Accept[] accepts)
    {
        var inputs = new StoreInput[accepts.Length];
        var replies = new Task<Message>[accepts.Length];
        var admitted = 0;
        try
        {
            for (; admitted < accepts.Length; admitted++)
            {
                var input = Admit(from, accepts[admitted]);
                (inputs[admitted], replies[admitted]) = (input, input.Caller!.Task);
            }
        }
        finally
        {
            // A call that exceeds the peer's limit still makes progress with its first proposals.
            Post(inputs.AsSpan(0, admitted));
        }

        // Awaiting each reply directly lets the journal thread queue the continuation on the grain's scheduler. Awaiting only
        // WhenAll would add a hop through the thread pool.
        foreach (Task reply in replies)
        {
            await reply.ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        }

        return await Task.WhenAll(replies);
    }

    private MessageInput Admit(NodeId from, PeerRequest request)
    {
        var (share, bytes) = PeerBacklog.Enter(from, length: 0);
        var reply = new TaskCompletionSource<Message>(TaskCreationOptions.RunContinuationsAsynchronously);

        // The replica skips validation for messages from itself, but those never pass through here. A request that claims this
        // node's id is therefore forged, and is delivered without a sender so that it is validated.
        return new MessageInput(from == Self ? NodeId.None : from, request, reply, share, bytes);
    }

    private bool TryStop(Exception reason)
    {
        if (Interlocked.CompareExchange(ref _fault, reason, null) is not null)
        {
            return false;
        }

        ShutDown();
        Holder.Runner?.Close();
        _publisher.WakeWaiters();
        Failed?.Invoke();
        return true;
    }
}
