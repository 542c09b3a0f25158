namespace Orleans.Doozer;

/// <summary>
/// Monitors a held lock, even if its handle is no longer referenced. It detects that the lock is lost because its lease was lost
/// or its file was deleted manually. A watch detects a deletion immediately, and polling covers a failure of the watch's node.
/// </summary>
internal sealed class Holding : IAsyncDisposable
{
    // Most locks are held only briefly, so monitoring starts after this delay.
    private static readonly TimeSpan Unwatched = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestInterval = TimeSpan.FromSeconds(2.5);
    private readonly IDoozer _doozer;
    private readonly string _path;
    private readonly Revision _token;
    private readonly Lease _lease;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _lost;
    private readonly CancellationTokenRegistration _lostWithLease;
    private readonly CancellationTokenSource _released = new();
    private readonly Task _watching;

    /// <summary>
    /// Starts monitoring a lock's file, whose revision is <paramref name="token"/>. <paramref name="seen"/> is the timestamp of
    /// the last request that confirmed that the file exists.
    /// </summary>
    public Holding(IDoozer doozer, string path, Revision token, Lease lease, long seen, TimeProvider time)
    {
        (_doozer, _path, _token, _lease, _time) = (doozer, path, token, lease, time);
        _lost = new(Timeout.InfiniteTimeSpan, time);
        Lost = _lost.Token;
        _lostWithLease = lease.Lost.UnsafeRegister(static lost => ((CancellationTokenSource)lost!).Cancel(), _lost);
        _watching = WatchAsync(seen, _released.Token);
    }

    /// <summary>Returns the interval at which a lock's file is polled.</summary>
    public static TimeSpan IntervalOf(Lease lease) =>
        lease.Interval < LongestInterval ? lease.Interval : LongestInterval;

    /// <summary>Gets a token that is canceled when the lock is lost.</summary>
    public CancellationToken Lost { get; }

    /// <summary>
    /// Commits a transaction that is conditional on holding the lock, and cancels <see cref="Lost"/> if that condition fails.
    /// </summary>
    public async Task<TransactionResult> CommitAsync(
        DoozerTransaction transaction, IReadOnlyList<string> read, CancellationToken cancellationToken)
    {
        var result = await _doozer.CommitAsync(transaction, read, cancellationToken).ConfigureAwait(false);
        if (!result.Succeeded && !Lost.IsCancellationRequested
            && (transaction.If.Length == 1 || await IsThereAsync(cancellationToken).ConfigureAwait(false) == false))
        {
            await _lost.CancelAsync().ConfigureAwait(false);
        }

        return result;
    }

    /// <summary>Stops monitoring before the lock is released.</summary>
    public async ValueTask DisposeAsync()
    {
        await _released.CancelAsync().ConfigureAwait(false);
        await _watching.ConfigureAwait(false);
        _lostWithLease.Unregister();
        _lost.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    private async Task WatchAsync(long seen, CancellationToken stop)
    {
        await Task.Delay(Unwatched, _time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var looking = Task.CompletedTask;
        while (!stop.IsCancellationRequested && !Lost.IsCancellationRequested)
        {
            try
            {
                // The watch starts before the first poll, so that no change can fall between them.
                var changes = _doozer.WatchAsync(_path, cancellationToken: stop);
                looking = looking.IsCompleted ? LookAsync(seen, stop) : looking;
                await foreach (var _ in changes.ConfigureAwait(false))
                {
                    await _lost.CancelAsync().ConfigureAwait(false);
                    break;
                }
            }
            catch (Exception exception)
                when (exception is DoozerException or OperationCanceledException or ObjectDisposedException)
            {
                await Task.Delay(Unwatched, _time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await looking.ConfigureAwait(false);
    }

    /// <summary>Polls the lock's file. Without a response, the lock is lost after the same time as an unrenewed lease.</summary>
    private async Task LookAsync(long seen, CancellationToken stop)
    {
        var interval = IntervalOf(_lease);
        _lost.CancelAfter(_lease.LeftSince(seen));
        while (!stop.IsCancellationRequested && !Lost.IsCancellationRequested)
        {
            using var patience = new CancellationTokenSource(interval, _time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stop);
            var sent = _time.GetTimestamp();
            var isThere = await IsThereAsync(either.Token).ConfigureAwait(false);
            if (isThere == false)
            {
                await _lost.CancelAsync().ConfigureAwait(false);
            }
            else if (isThere == true)
            {
                _lost.CancelAfter(_lease.LeftSince(sent));
            }

            await Task.Delay(isThere is null ? Unwatched : interval, _time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns whether the lock's file still exists, or null if the store does not respond.</summary>
    private async Task<bool?> IsThereAsync(CancellationToken cancellationToken)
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
