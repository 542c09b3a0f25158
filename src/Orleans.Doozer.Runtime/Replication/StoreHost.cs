using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Replication;

/// <summary>
/// Owns one store's <see cref="Replica"/> on this node, from the silo's start to its stop. Every activation of the store's grains
/// finds this object, so a vote outlives an activation. It has no loop: the grain turn, timer or gateway request that delivers an
/// input also steps the replica, through <see cref="ReplicaRunner"/>.
/// </summary>
internal sealed class StoreHost : IAsyncDisposable
{
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(1);
    private readonly StoreHostServices _services;
    private readonly Replica _replica;
    private readonly ReplicaPublisher _publisher;
    private readonly ReplicaRunner _runner;
    private volatile bool _isLeaving;
    private volatile Exception? _fault;

    public StoreHost(
        string store, StoreHostServices services, ReplicaOptions options, PersistedState persisted, StoreSnapshot? snapshot)
    {
        Store = store;
        StateOptions = options.State;
        Self = services.Self;
        _services = services;
        _replica = new Replica(Self, options, persisted, snapshot, services.Seed);
        _publisher = new ReplicaPublisher(this, services, _replica);
        _runner = new ReplicaRunner(this, services, _replica, _publisher);
        PeerBacklog = new PeerQueue(services.Memory.PeerQueueBytes);
        LeaseBacklog = new PeerQueue(services.Memory.Leases.Limit);
        services.Memory.Track(() => _replica.Machine);
        ProtocolTap = new ProtocolTap(services.Time);
        Snapshots = new SnapshotTransfer(this, services);
        Reads = new ReadGate(this, services);
        Directories = new DirectoryTree(store, () => Machine, services);
        Observers = new ObserverSubscriptions(this, services);
        WatchStreams = new WatchStreams(this, services);
        _publisher.Publish();
        services.Journal.OnDamaged(store, damage => Schedule(new ActionInput((replica, _, _) => replica.OnDamaged(damage))));
    }

    public string Store { get; }

    public NodeId Self { get; }

    public StateMachineOptions StateOptions { get; }

    /// <summary>Gets the limit on each peer's queued requests.</summary>
    public PeerQueue PeerBacklog { get; }

    /// <summary>Gets the limit on each peer's lease requests, which its forwarded writes must not displace.</summary>
    public PeerQueue LeaseBacklog { get; }

    public SnapshotTransfer Snapshots { get; }

    public ReadGate Reads { get; }

    public ForwardedCalls Forwarded { get; } = new();

    /// <summary>Gets the recent protocol events, for the web UI.</summary>
    public ProtocolTap ProtocolTap { get; }

    public DirectoryTree Directories { get; }

    public ObserverSubscriptions Observers { get; }

    public WatchStreams WatchStreams { get; }

    /// <summary>
    /// Gets the applied state, which any thread may read. It is null until this node has joined, and after a fault, when the
    /// state may be wrong.
    /// </summary>
    public StateMachine? Machine => _fault is null ? _replica.Machine : null;

    /// <summary>Gets the applied state to answer a request from.</summary>
    /// <exception cref="DoozerUnavailableException"><see cref="Machine"/> is null.</exception>
    public StateMachine RequiredMachine => Machine ?? throw new DoozerUnavailableException(UnavailableReason);

    /// <summary>Gets the error message for requests while <see cref="Machine"/> is null.</summary>
    public string UnavailableReason => this switch
    {
        { Failure: not null } => $"node {Self} has faulted and no longer serves requests; use another node",
        { Repair.Problem: { } problem } => $"node {Self} cannot serve store '{Store}': {problem}",
        _ => $"node {Self} has not joined store '{Store}' yet; use another node",
    };

    /// <summary>Gets the reason why this node no longer votes or serves, or null while it does.</summary>
    public Exception? Failure => _fault;

    /// <summary>Gets whether this node is about to stop and must not lead.</summary>
    public bool IsLeaving => _isLeaving;

    /// <summary>Gets the leader, with a token that is canceled when the leader changes.</summary>
    public LeaderView Leader => _publisher.Leader;

    /// <summary>Gets whether this node has stopped applying changes because its disk does not keep up.</summary>
    public bool IsBacklogged => _services.Journal.BacklogPercent >= DiskHealth.FetchPercent && Status.IsBehind;

    /// <summary>Gets the progress of a long catch-up, or null if there is none.</summary>
    public CatchUpProgress? CatchUpProgress => _replica.CatchUpProgress;

    /// <summary>Gets how long this node has known no leader.</summary>
    public TimeSpan Leaderless => _publisher.Leaderless;

    /// <summary>Gets the replica's progress and role as of the last step.</summary>
    public ReplicaStatus Status => _publisher.Status;

    /// <summary>Gets the store's damaged data and repairs as of the last step.</summary>
    public RepairStatus Repair => _publisher.Repair;

    /// <summary>Gets the <see cref="StoreFormat"/> that all members can read.</summary>
    public int Format => _replica.Format;

    /// <summary>Gets a task that completes when the next slots are applied.</summary>
    public Task NextApplied => _publisher.NextApplied;

    /// <summary>Starts answering requests. The replica takes no initiative until <see cref="StartClock"/>.</summary>
    public void Start() => _runner.Start();

    /// <summary>
    /// Lets the replica stand for election. A silo that is not active yet could win one, but its peers could not reach it, so all
    /// their writes would wait.
    /// </summary>
    public void StartClock() => _runner.StartClock();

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
    public Task<ProposeReply> ProposeAsync(ProposeRequest request, NodeId origin = default)
    {
        if (request.Commands.Length == 0)
        {
            return Task.FromResult(new ProposeReply([]));
        }

        var input = new ProposeInput(request.Commands, origin);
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

    /// <summary>Queues inputs together, and steps the replica on this thread unless a step is running.</summary>
    public void Post(params ReadOnlySpan<StoreInput> inputs) => _runner.Post(inputs);

    /// <summary>Queues an input without stepping the replica on this thread.</summary>
    public void Schedule(StoreInput input) => _runner.Schedule(input);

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
        _runner.Tick();
        if (!wasLeader)
        {
            return;
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(LeaveTimeout);
        while (Leader is var leader && (leader.Node == Self || leader.Node.IsNone) && !timeout.IsCancellationRequested)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, leader.Changed);
            await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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

    public async ValueTask DisposeAsync()
    {
        await _runner.DisposeAsync();
        await Snapshots.DisposeAsync();
        WatchStreams.Dispose();
        Observers.Dispose();
        Directories.Dispose();

        // A silo that restarts in this process loads the store again, while timers and calls may still refer to this host.
        _replica.Unload(new(long.MaxValue), nowMs: 0, new());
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

        _runner.Close();
        _publisher.WakeWaiters();
        Directories.WakeAll();
        return true;
    }
}
