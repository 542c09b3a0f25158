namespace Orleans.Doozer;

/// <summary>
/// Monitors a held lock, even if its handle is no longer referenced. It detects that the lock is lost because its lease was lost
/// or its file was deleted manually. A watch detects a deletion immediately, and polling covers a failure of the watch's node.
/// </summary>
internal sealed class LockOwnership : IAsyncDisposable
{
    // Most locks are held only briefly, so monitoring starts after this delay.
    private static readonly TimeSpan MonitorDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromSeconds(2.5);
    private readonly IDoozer _doozer;
    private readonly string _path;
    private readonly Revision _token;
    private readonly Lease _lease;
    private readonly TimeProvider _time;
    private readonly Validity _validity;
    private readonly Heartbeat _heartbeat;
    private readonly CancellationTokenSource _released = new();
    private readonly Lock _lock = new();
    private readonly ITimer _monitorTimer;
    private Task? _watching;

    /// <summary>
    /// Starts monitoring a lock's file, whose revision is <paramref name="token"/>. <paramref name="seen"/> is the timestamp of
    /// the last request that confirmed that the file exists.
    /// </summary>
    public LockOwnership(IDoozer doozer, string path, Revision token, Lease lease, long seen, TimeProvider time)
    {
        (_doozer, _path, _token, _lease, _time) = (doozer, path, token, lease, time);
        _validity = lease.Validity.CreateChild(seen);
        _heartbeat = new Heartbeat.Ownership(path, token, _validity, PollIntervalOf(lease));
        lease.Keeper?.Add(_heartbeat);
        _monitorTimer = EmptyContext.Run(() => time.CreateTimer(StartMonitoring, null, MonitorDelay, Timeout.InfiniteTimeSpan));
    }

    /// <summary>Returns the interval at which a lock's file is polled.</summary>
    public static TimeSpan PollIntervalOf(Lease lease) =>
        lease.RenewalInterval < MaxPollInterval ? lease.RenewalInterval : MaxPollInterval;

    /// <summary>Gets a token that is canceled when the lock is lost.</summary>
    public CancellationToken Lost => _validity.Lost;

    /// <summary>Gets whether the lock has been held long enough for its monitoring to start.</summary>
    public bool IsMonitoring => Volatile.Read(ref _watching) is not null;

    /// <summary>
    /// Commits a transaction that is conditional on holding the lock, and cancels <see cref="Lost"/> if that condition fails.
    /// </summary>
    public async Task<TransactionResult> CommitAsync(
        DoozerTransaction transaction, IReadOnlyList<string> read, CancellationToken cancellationToken)
    {
        var result = await _doozer.CommitAsync(transaction, read, cancellationToken).ConfigureAwait(false);
        if (!result.Succeeded && !Lost.IsCancellationRequested
            && (transaction.If.Length == 1 || await ExistsAsync(cancellationToken).ConfigureAwait(false) == false))
        {
            await _validity.LoseAsync().ConfigureAwait(false);
        }

        return result;
    }

    /// <summary>Cancels <see cref="Lost"/>, and waits for its callbacks.</summary>
    public Task RevokeAsync() => _validity.LoseAsync();

    /// <summary>Stops monitoring before the lock is released, without canceling <see cref="Lost"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        _lease.Keeper?.Remove(_heartbeat);
        _monitorTimer.Dispose();
        lock (_lock)
        {
            _watching ??= Task.CompletedTask;
        }

        await _released.CancelAsync().ConfigureAwait(false);
        await _watching.ConfigureAwait(false);
        _validity.Stop();
    }

    private void StartMonitoring(object? state)
    {
        lock (_lock)
        {
            _watching ??= BackgroundWork.StartAsync(() => WatchAsync(_released.Token));
        }
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        var polling = Task.CompletedTask;
        while (!stop.IsCancellationRequested && !Lost.IsCancellationRequested)
        {
            try
            {
                // The watch starts before the first poll, so that no change can fall between them.
                var changes = _doozer.WatchAsync(_path, cancellationToken: stop);
                polling = polling.IsCompleted ? PollAsync(stop) : polling;
                await foreach (var _ in changes.ConfigureAwait(false))
                {
                    await _validity.LoseAsync().ConfigureAwait(false);
                    break;
                }
            }
            catch (Exception exception)
                when (exception is DoozerException or OperationCanceledException or ObjectDisposedException)
            {
                await Task.Delay(MonitorDelay, _time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await polling.ConfigureAwait(false);
    }

    /// <summary>Polls the lock's file. Without a response, the lock is lost after the same time as an unrenewed lease.</summary>
    private async Task PollAsync(CancellationToken stop)
    {
        var interval = PollIntervalOf(_lease);
        while (!stop.IsCancellationRequested && !Lost.IsCancellationRequested)
        {
            using var timeout = new CancellationTokenSource(interval, _time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
            var sent = _time.GetTimestamp();
            var exists = await ExistsAsync(either.Token).ConfigureAwait(false);
            if (exists == false)
            {
                await _validity.LoseAsync().ConfigureAwait(false);
            }
            else if (exists == true)
            {
                _validity.Confirm(sent);
            }

            await Task.Delay(exists is null ? MonitorDelay : interval, _time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns whether the lock's file still exists, or null if the store does not respond.</summary>
    private async Task<bool?> ExistsAsync(CancellationToken cancellationToken)
    {
        try
        {
            var file = await _doozer.GetAsync(_path, cancellationToken: cancellationToken).ConfigureAwait(false);
            return file?.Revision == _token;
        }
        catch (DoozerException exception)
            when (exception.Code is DoozerErrorCode.AccessDenied or DoozerErrorCode.IsDirectory or DoozerErrorCode.NotDirectory)
        {
            // A client that can no longer access the lock has lost it.
            return false;
        }
        catch (Exception exception) when (exception is DoozerException or OperationCanceledException or ObjectDisposedException)
        {
            return null;
        }
    }
}
