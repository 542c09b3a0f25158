using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>Saves one store's base snapshots, serves them to nodes that lag too far, and fetches one when this node does. All of
/// this runs outside the replica's steps.</summary>
internal sealed class SnapshotTransfer(ReplicaHost host, ReplicaRunner runner, ReplicaServices services) : IAsyncDisposable
{
    // Chunks are small because a vote waits for the chunk that is being written (see the journal's README). A transfer is limited
    // to about 32 MiB per second because its link also carries votes.
    private const int ChunkBytes = 128 * 1024;
    private const int ChunksPerSecond = 256;
    private const long MinStoreLimitBytes = 64 << 20;
    private static readonly TimeSpan ReaderIdleTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromMinutes(1);
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _reading = new(1);
    private Task _transfers = Task.CompletedTask;
    private volatile Task _save = Task.CompletedTask;
    private IEnumerator<byte[]>? _chunks;
    private ITimer? _abandonment;
    private NodeId _reader;
    private Slot _slot;
    private int _next;
    private long _lastReadAt;
    private volatile SnapshotProgress? _progress;
    private volatile string? _failure;

    /// <summary>Gets the progress of the copy that this node is receiving, or null if there is none.</summary>
    public SnapshotProgress? Progress => _progress;

    /// <summary>Gets why this node could not get its first copy of the store, or null.</summary>
    public string? JoinFailure => host.Machine is null ? _failure : null;

    /// <summary>Records why a request for the store's data has failed.</summary>
    public void RecordFailure(Exception exception)
    {
        if (host.Machine is null)
        {
            _failure = $"{exception.GetType().Name}: {exception.Message.TrimEnd('.')}";
        }
    }

    /// <summary>Starts saving a base snapshot. The log below it is truncated once it is durable.</summary>
    public void BeginSave(CapturedState state, IReadOnlyList<ConfigurationChange> configurations)
    {
        _save = SaveAsync(state, configurations);
        Begin(_save, (replica, _) => replica.SnapshotFailed());
    }

    /// <summary>Starts copying another node's base snapshot, from which the replica then continues.</summary>
    public void BeginFetch(NodeId source) => Begin(FetchAsync(source), (replica, nowMs) => replica.InstallFailed(nowMs));

    /// <summary>Reads a chunk of this node's base snapshot for a node that copies the chunks in order.</summary>
    public async Task<SnapshotChunk> ReadChunkAsync(NodeId reader, int chunk)
    {
        await _reading.WaitAsync(_stop.Token);
        try
        {
            if (chunk == 0)
            {
                // Readers that preempt each other would restart forever, so an active reader keeps the snapshot.
                if (_chunks is not null && _reader != reader && services.Time.GetElapsedTime(_lastReadAt) < ReaderIdleTimeout)
                {
                    throw new DoozerUnavailableException(
                        $"node {_reader} is copying the snapshot of node {host.Self}; try again shortly");
                }

                RetainLog(reader, Slot.Zero);
                var snapshot = services.Journal.LoadSnapshot(host.Store)
                    ?? throw new DoozerUnavailableException($"node {host.Self} has no snapshot to copy yet");
                CloseReader();
                (_slot, _chunks, _reader, _next) = (snapshot.Slot, snapshot.Chunks.GetEnumerator(), reader, 0);
                _abandonment = services.Time.CreateTimer(_ => CloseIfAbandoned(), null, AbandonedAfter, AbandonedAfter);
            }

            if (_chunks is null || _reader != reader || _next != chunk)
            {
                throw new DoozerUnavailableException("the transfer timed out, or another node started one; restart it");
            }

            RetainLog(reader, _slot);
            _next++;
            _lastReadAt = services.Time.GetTimestamp();
            var bytes = await Task.Run(() => _chunks.MoveNext() ? _chunks.Current : null);
            if (bytes is null)
            {
                CloseReader();
            }

            var format = host.Machine is { } machine ? StoreFormat.Of(machine.Current) : StoreFormat.First;
            return new SnapshotChunk(services.ClusterId!, _slot, bytes, format);
        }
        catch (JournalException) when (!_stop.IsCancellationRequested)
        {
            // The journal verifies itself after a failed read, and has a damaged snapshot replaced.
            CloseReader();
            throw new DoozerUnavailableException($"node {host.Self} cannot read its snapshot; try again shortly");
        }
        finally
        {
            _reading.Release();
        }
    }

    /// <summary>Cancels the copies in progress, and completes when no transfer uses the journal.</summary>
    /// <remarks>
    /// Only the host's stop cancels a save. A canceled save can still replace the snapshot while the next replica loads it.
    /// </remarks>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _transfers;

        // The token source and the semaphore are not disposed, so that late callers see a cancellation.
        await _reading.WaitAsync();
        CloseReader();
    }

    private void CloseReader()
    {
        _abandonment?.Dispose();
        _chunks?.Dispose();
        _chunks = null;
    }

    // An open reader keeps a replaced snapshot on the disk, in the space that the next snapshot needs.
    private void CloseIfAbandoned()
    {
        if (!_reading.Wait(0))
        {
            return;
        }

        try
        {
            if (services.Time.GetElapsedTime(_lastReadAt) >= AbandonedAfter)
            {
                CloseReader();
            }
        }
        finally
        {
            _reading.Release();
        }
    }

    private void RetainLog(NodeId reader, Slot slot) =>
        runner.Post(new ActionInput((replica, nowMs, _) => replica.RetainLog(reader, slot, nowMs)));

    private void Begin(Task transfer, Action<Replica, long> failed) =>
        _transfers = Task.WhenAll(_transfers, FinishAsync(transfer, failed));

    private async Task FinishAsync(Task transfer, Action<Replica, long> failed)
    {
        try
        {
            await transfer;
        }
        catch (Exception exception)
            when (exception is NewerStoreException or OrleansConfigurationException or OutOfMemoryException)
        {
            // A retry with any other node would fail in the same way.
            services.OnFault(exception);
        }
        catch (Exception exception)
        {
            if (exception is DoozerUnavailableException && transfer != _save)
            {
                // Several nodes that start together take turns.
                StoreLogMessages.SnapshotWaits(services.Logger, host.Store, exception.Message);
            }
            else if (!_stop.IsCancellationRequested && !host.Stopping.IsCancellationRequested)
            {
                RecordFailure(exception);
                StoreLogMessages.SnapshotFailed(services.Logger, host.Store, exception.Message);
            }

            runner.Post(new ActionInput((replica, nowMs, _) => failed(replica, nowMs)));
        }
    }

    private async Task SaveAsync(CapturedState state, IReadOnlyList<ConfigurationChange> configurations)
    {
        using var retention = host.OldValueMover.Retain();
        var chunks = SnapshotCodec.Encode(state, configurations, ChunkBytes, drift => host.Checksum.Verify(state.View, drift));
        await services.Journal.SaveSnapshotAsync(host.Store, state.Slot, chunks, host.Stopping);
        StoreLogMessages.SnapshotSaved(services.Logger, host.Store, state.Slot);
        runner.Post(new ActionInput((replica, nowMs, effects) => replica.SnapshotSaved(state.Slot, nowMs, effects)));
    }

    private async Task FetchAsync(NodeId source)
    {
        StoreLogMessages.SnapshotFetching(services.Logger, host.Store, source);
        var peer = services.Peers.Get(host.Store, source);
        var status = await peer.GetStatusAsync(services.Envelope).WaitAsync(_stop.Token);
        if (ProcessLimits.DescribeShortage(status.Files, status.Bytes) is { } shortage)
        {
            throw new OrleansConfigurationException(shortage);
        }

        await services.Memory.SnapshotCopy.WaitAsync(_stop.Token);
        try
        {
            await CopyAndInstallAsync(source, peer, status.Bytes);
        }
        finally
        {
            _progress = null;
            services.Memory.SnapshotCopy.Release();
        }
    }

    private async Task CopyAndInstallAsync(NodeId source, IPeer peer, long storeBytes)
    {
        var (slot, clusterId, chunks) = await CopyAsync(source, peer, storeBytes);
        var bytes = chunks.Sum(chunk => (long)chunk.Length);
        var (files, fileBytes) = SnapshotCodec.ReadSize(chunks);

        // The partial state of a rebuilding replica serves no request, and is not part of the memory budget.
        var isRebuilding = host.Repair.IsRebuilding;
        var stateBytes = MemoryCost.OfFiles(files, fileBytes) + MemoryCost.OfCells(files, fileBytes);
        var lacksMemory = bytes + stateBytes > services.Memory.FreeBytes;
        if (isRebuilding || (host.Machine is not null && lacksMemory))
        {
            await UnloadAsync(slot);
        }

        var snapshot = await Task.Run(() => Decode(slot, chunks), _stop.Token);
        await services.Identity.AdoptClusterAsync(clusterId, _stop.Token);
        if (!isRebuilding)
        {
            await services.Journal.SaveSnapshotAsync(host.Store, slot, chunks, host.Stopping);
        }

        _failure = null;
        StoreLogMessages.SnapshotInstalled(services.Logger, host.Store, bytes, slot);
        runner.Post(new ActionInput((replica, now, effects) => replica.Install(snapshot, now, effects)));
    }

    /// <summary>Discards the outdated state, because the memory cannot hold a completely copied snapshot beside it.</summary>
    /// <remarks>
    /// The state is kept during the copy: if the source fails, no other node may have a snapshot that is as new. Meanwhile the
    /// chunks use the shares for leading and voting, which a node that lags this far does not need.
    /// </remarks>
    private async Task UnloadAsync(Slot slot)
    {
        var unload = new ActionInput((replica, nowMs, effects) => replica.Unload(slot, nowMs, effects));
        runner.Post(unload);
        if (!await unload.HasRun)
        {
            throw new DoozerUnavailableException("the replica has stopped");
        }

        RequireNeeded(slot);

        // A save holds the old state until it ends. FinishAsync reports its failure.
        await _save.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // The reply that started the copy may answer a fetch from before an outage, and another peer may have sent the log since.
    private void RequireNeeded(Slot slot)
    {
        if (host.Machine?.Current.Position >= slot)
        {
            throw new DoozerUnavailableException($"this node has already applied slot {slot}, so it stopped the copy");
        }
    }

    // The snapshot is validated before it is saved, because an unusable one on disk would keep this node from ever starting.
    private StoreSnapshot Decode(Slot slot, List<byte[]> chunks)
    {
        var snapshot = SnapshotCodec.Decode(chunks, host.StateOptions);
        Invariant.Require(
            snapshot.Slot == slot && new Replica(host.Self, new(), PersistedState.Empty, snapshot, 0).Voters is not null,
            $"the copied snapshot does not match slot {slot}");
        return snapshot;
    }

    private async Task<(Slot Slot, string ClusterId, List<byte[]> Chunks)> CopyAsync(
        NodeId source, IPeer peer, long storeBytes)
    {
        var chunks = new List<byte[]>();
        var limitBytes = Math.Max(services.Options.MaxStoreBytes, MinStoreLimitBytes) * 4;
        long copiedBytes = 0;
        while (true)
        {
            _progress = new(source, copiedBytes, storeBytes);
            var chunk = await peer.FetchSnapshotAsync(services.Envelope, chunks.Count).WaitAsync(_stop.Token);
            StoreFormat.RequireReadable(chunk.Format);
            RequireNeeded(chunk.Slot);
            if (chunk.Bytes is null)
            {
                return (chunk.Slot, chunk.ClusterId, chunks);
            }

            // Another request follows. It shows that the source's store was not lost and created again during this work.
            if (chunks.Count == 0 && host.Machine is null && host.CopyStarted is { } started)
            {
                await started(chunk.ClusterId, _stop.Token);
            }

            chunks.Add(chunk.Bytes);
            copiedBytes += chunk.Bytes.Length;
            if (copiedBytes > limitBytes)
            {
                throw new DoozerException(
                    DoozerErrorCode.LimitExceeded,
                    $"the snapshot of node {source} is several times as large as this node's store size limit (MaxStoreBytes); "
                    + "give this node more memory");
            }

            await Task.Delay(TimeSpan.FromSeconds(1.0 / ChunksPerSecond), services.Time, _stop.Token);
        }
    }
}

/// <summary>The progress of a snapshot that this node is copying.</summary>
/// <param name="Source">The node that sends it.</param>
/// <param name="CopiedBytes">The bytes received so far.</param>
/// <param name="StoreBytes">The size of the source's paths and values, which is about the size of the snapshot.</param>
internal sealed record SnapshotProgress(NodeId Source, long CopiedBytes, long StoreBytes);
