using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Replication;

/// <summary>Saves one store's base snapshots, serves them to nodes that lag too far, and fetches one when this node does. All of
/// this runs outside the replica's steps.</summary>
internal sealed class SnapshotTransfer(StoreHost host, StoreHostServices services) : IAsyncDisposable
{
    // Chunks are small because a vote waits for the chunk that is being written (see the journal's README). A transfer is limited
    // to about 32 MiB per second because its link also carries votes.
    private const int ChunkBytes = 128 * 1024;
    private const int ChunksPerSecond = 256;
    private const long MinStoreLimitBytes = 64 << 20;
    private static readonly TimeSpan ReaderIdleTimeout = TimeSpan.FromSeconds(3);
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _reading = new(1);
    private Task _transfers = Task.CompletedTask;
    private IEnumerator<byte[]>? _chunks;
    private NodeId _reader;
    private Slot _slot;
    private int _next;
    private long _lastReadAt;

    /// <summary>Starts saving a base snapshot. The log below it is truncated once it is durable.</summary>
    public void BeginSave(CapturedState state, IReadOnlyList<ConfigurationChange> configurations) =>
        Begin(SaveAsync(state, configurations), replica => replica.SnapshotFailed());

    /// <summary>Starts copying another node's base snapshot, from which the replica then continues.</summary>
    public void BeginFetch(NodeId source) => Begin(FetchAsync(source), replica => replica.InstallFailed());

    /// <summary>Reads a chunk of this node's base snapshot for a node that copies the chunks in order.</summary>
    public async Task<SnapshotChunk> ReadChunkAsync(NodeId reader, int chunk)
    {
        await _reading.WaitAsync(_stop.Token);
        try
        {
            if (host.Failure is not null)
            {
                throw new DoozerUnavailableException(host.UnavailableReason);
            }

            if (chunk == 0)
            {
                // Readers that preempt each other would restart forever, so an active reader keeps the snapshot.
                if (_chunks is not null && _reader != reader && services.Time.GetElapsedTime(_lastReadAt) < ReaderIdleTimeout)
                {
                    throw new DoozerUnavailableException(
                        $"node {_reader} is copying the snapshot of node {host.Self}; try again shortly");
                }

                var snapshot = services.Journal.LoadSnapshot(host.Store)
                    ?? throw new DoozerUnavailableException($"node {host.Self} has no snapshot to copy yet");
                _chunks?.Dispose();
                (_slot, _chunks, _reader, _next) = (snapshot.Slot, snapshot.Chunks.GetEnumerator(), reader, 0);
            }

            if (_chunks is null || _reader != reader || _next != chunk)
            {
                throw new DoozerUnavailableException("another node started copying the snapshot; restart the transfer");
            }

            _next++;
            _lastReadAt = services.Time.GetTimestamp();
            var bytes = await Task.Run(() => _chunks.MoveNext() ? _chunks.Current : null);
            if (bytes is null)
            {
                _chunks.Dispose();
                _chunks = null;
            }

            var format = host.Machine is { } machine ? StoreFormat.Of(machine.Current) : StoreFormat.First;
            return new SnapshotChunk(services.ClusterId!, _slot, bytes, format);
        }
        catch (JournalException exception) when (!_stop.IsCancellationRequested)
        {
            // This node could not restart from an unreadable snapshot.
            host.Fault(exception);
            throw;
        }
        finally
        {
            _reading.Release();
        }
    }

    /// <summary>Cancels the transfers in progress, and completes when they no longer use the journal.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _transfers;

        // The token source and the semaphore are not disposed, so that late callers see a cancellation.
        await _reading.WaitAsync();
        _chunks?.Dispose();
    }

    private void Begin(Task transfer, Action<Replica> failed) =>
        _transfers = Task.WhenAll(_transfers, FinishAsync(transfer, failed));

    private async Task FinishAsync(Task transfer, Action<Replica> failed)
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
            if (exception is DoozerUnavailableException)
            {
                // Several nodes that start together take turns.
                StoreLogMessages.SnapshotWaits(services.Logger, host.Store, exception.Message);
            }
            else if (!_stop.IsCancellationRequested)
            {
                StoreLogMessages.SnapshotFailed(services.Logger, host.Store, exception.Message);
            }

            host.Post(new ActionInput((replica, _, _) => failed(replica)));
        }
    }

    private async Task SaveAsync(CapturedState state, IReadOnlyList<ConfigurationChange> configurations)
    {
        var chunks = SnapshotCodec.Encode(state, configurations, ChunkBytes);
        await services.Journal.SaveSnapshotAsync(host.Store, state.Slot, chunks, _stop.Token);
        StoreLogMessages.SnapshotSaved(services.Logger, host.Store, state.Slot);
        host.Post(new ActionInput((replica, _, effects) => replica.SnapshotSaved(state.Slot, effects)));
    }

    private async Task FetchAsync(NodeId source)
    {
        StoreLogMessages.SnapshotFetching(services.Logger, host.Store, source);
        var (slot, clusterId, chunks) = await CopyAsync(source);
        var snapshot = await Task.Run(() => Decode(slot, chunks), _stop.Token);
        await services.Identity.AdoptClusterAsync(clusterId, _stop.Token);
        await services.Journal.SaveSnapshotAsync(host.Store, slot, chunks, _stop.Token);
        StoreLogMessages.SnapshotInstalled(services.Logger, host.Store, chunks.Sum(chunk => (long)chunk.Length), slot);
        host.Post(new ActionInput((replica, now, effects) => replica.Install(snapshot, now, effects)));
    }

    // The snapshot is validated before it is saved, because an unusable one on disk would keep this node from ever starting.
    private StoreSnapshot Decode(Slot slot, List<byte[]> chunks)
    {
        var snapshot = SnapshotCodec.Decode(chunks);
        Invariant.Require(
            snapshot.Slot == slot && new Replica(host.Self, new(), PersistedState.Empty, snapshot, 0).Voters is not null,
            $"the copied snapshot does not match slot {slot}");
        return snapshot;
    }

    private async Task<(Slot Slot, string ClusterId, List<byte[]> Chunks)> CopyAsync(NodeId source)
    {
        var grain = services.Grains.GetGrain<IKeyStoreGrain>(NodeGrainKeys.Create(host.Store, source.Value));
        var status = await grain.Status(new Envelope(services.ClusterId, host.Self)).WaitAsync(_stop.Token);
        if (ProcessLimits.DescribeShortage(status.Files, status.Bytes) is { } shortage)
        {
            throw new OrleansConfigurationException(shortage);
        }

        var chunks = new List<byte[]>();
        var remainingBytes = Math.Max(services.Options.MaxStoreBytes, MinStoreLimitBytes) * 4;
        while (true)
        {
            var chunk = await grain.FetchSnapshot(new Envelope(services.ClusterId, host.Self), chunks.Count)
                .WaitAsync(_stop.Token);
            StoreFormat.RequireReadable(chunk.Format);
            if (chunk.Bytes is null)
            {
                return (chunk.Slot, chunk.ClusterId, chunks);
            }

            chunks.Add(chunk.Bytes);
            remainingBytes -= chunk.Bytes.Length;
            if (remainingBytes < 0)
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
