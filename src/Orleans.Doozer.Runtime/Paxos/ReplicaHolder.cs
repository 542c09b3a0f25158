using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>A replica that has not run yet.</summary>
/// <param name="Replica">The replica.</param>
/// <param name="Timestamp">When it was loaded, which is the origin of its clock.</param>
/// <param name="IsRestart">Whether another replica of the store ran in this silo before.</param>
internal sealed record LoadedReplica(Replica Replica, long Timestamp, bool IsRestart);

/// <summary>
/// Passes a store's replica from one <see cref="ReplicaActivation"/> to the next. The first takes the replica that the silo
/// loaded before it joined. Later ones load theirs from the journal, as a restarted process does.
/// </summary>
internal sealed class ReplicaHolder(
    ReplicaHost host, ReplicaServices services, ReplicaOptions options, ReplicaPublisher publisher) : IAsyncDisposable
{
    // After a timeout, Orleans starts a second activation while the first still runs. Two replicas would vote independently.
    private readonly SemaphoreSlim _ownership = new(1);
    private volatile TaskCompletionSource? _released;
    private volatile TaskCompletionSource _opened = NewSignal();
    private volatile Replica? _replica;
    private volatile ReplicaRunner? _runner;
    private LoadedReplica? _unused;

    /// <summary>Gets the latest replica, whose state stays readable after it has closed. It is null during a load.</summary>
    public Replica? Replica => _replica;

    /// <summary>Gets the runner of the open replica, or null.</summary>
    public ReplicaRunner? Runner => _runner;

    /// <summary>Gets a task that completes when the replica is open. After the host has stopped, it never does.</summary>
    public Task Opened => _opened.Task;

    /// <summary>Gets a task that completes when no activation owns the replica.</summary>
    public Task Released => _released?.Task ?? Task.CompletedTask;

    /// <summary>Gets whether the journal has no known damage.</summary>
    public bool HasIntactJournal => services.Journal.Suspension is null && publisher.Repair.Damage is null;

    // A full or suspended journal holds back queued writes, and a damaged one has lost data that only the memory still has.
    private bool CanReload => !services.Journal.IsFull && HasIntactJournal;

    /// <summary>Restores the replica for the first activation.</summary>
    public void Load(PersistedState persisted, StoreSnapshot? snapshot) => Hold(Restore(persisted, snapshot), isRestart: false);

    /// <summary>Waits for the previous owner. Only the owner may open and close the replica.</summary>
    public async Task AcquireAsync(CancellationToken cancellationToken)
    {
        await _ownership.WaitAsync(cancellationToken).ConfigureAwait(false);
        _released = NewSignal();
    }

    public void Release()
    {
        _released!.SetResult();
        _ownership.Release();
    }

    /// <summary>Starts a replica, unless the previous owner had to leave its own running.</summary>
    public async Task<ReplicaRunner> OpenAsync(CancellationToken cancellationToken)
    {
        if (_runner is { } running)
        {
            return running;
        }

        if (_unused is null)
        {
            // A load sees only committed writes, and the previous replica's last ones may still be queued.
            await services.Journal.CommitAsync(host.Store, [], cancellationToken).ConfigureAwait(false);

            // A load blocks on the disk for as long as the store is large.
            await Task.Factory.StartNew(Reload, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .ConfigureAwait(false);
        }

        // The next owner takes a replica that has not run. A load that outlasts Orleans' timeout would otherwise repeat forever.
        cancellationToken.ThrowIfCancellationRequested();
        var runner = new ReplicaRunner(host, services, _unused!, publisher);
        _unused = null;
        _runner = runner;
        runner.Start();
        _opened.SetResult();
        return runner;
    }

    /// <summary>Stops the replica. If the journal cannot restore it, it continues for the next owner instead.</summary>
    public async Task CloseAsync()
    {
        if (_runner is { } runner && (host.Stopping.IsCancellationRequested || CanReload))
        {
            _opened = NewSignal();
            _runner = null;
            await runner.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Closes whatever is open, and frees the state. The host must be stopping.</summary>
    public async ValueTask DisposeAsync()
    {
        await AcquireAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            await CloseAsync().ConfigureAwait(false);
            Free();
        }
        finally
        {
            Release();
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Reload()
    {
        var before = publisher.Status;

        // The memory budget has no room for two states.
        Free();
        var (persisted, snapshot) = StoreLoader.Load(services.Journal, host.Store, options.State);
        var replica = Restore(persisted, snapshot);
        Invariant.Require(
            replica.Acceptor.Promised >= before.Promised,
            $"the journal restored promise {replica.Acceptor.Promised}, but the node had promised {before.Promised}");

        // A replica that has found damage serves nothing until it has reached its decided slot again.
        var restored = replica.IsRebuilding ? replica.Decided : replica.Applied;
        Invariant.Require(
            restored >= before.Applied, $"the journal restored slot {restored}, but the node had applied slot {before.Applied}");
        host.Checksum.OnLoaded(replica.Machine);
        Hold(replica, isRestart: true);
        StoreLogMessages.Reloaded(services.Logger, host.Store, replica.Applied);
    }

    private Replica Restore(PersistedState persisted, StoreSnapshot? snapshot) =>
        new(host.Self, options, persisted, snapshot, services.NewSeed());

    private void Hold(Replica replica, bool isRestart)
    {
        _unused = new(replica, services.Time.GetTimestamp(), isRestart);
        _replica = replica;
        publisher.Publish(replica);
        publisher.SignalChange();
    }

    private void Free()
    {
        // Timers and unanswered calls may still refer to the replica.
        Interlocked.Exchange(ref _replica, null)?.Unload(new(long.MaxValue), nowMs: 0, new());
        publisher.PublishUnloaded();
    }
}
