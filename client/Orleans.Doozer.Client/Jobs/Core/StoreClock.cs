namespace Orleans.Doozer;

/// <summary>
/// Estimates the store's time between queries. <see cref="Now"/> is a lower bound, so a job never starts early.
/// </summary>
internal sealed class StoreClock(Func<CancellationToken, Task<DateTimeOffset>> query, TimeProvider time)
{
    // A machine's clock drifts by less than this fraction of the elapsed time, which amounts to milliseconds here.
    private const double MaxDrift = 0.001;
    private static readonly TimeSpan JumpTolerance = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FreshAge = TimeSpan.FromMinutes(1);

    // A process that waits for a distant due time notices a correction of the store's clock after this time.
    private static readonly TimeSpan MaxAge = TimeSpan.FromHours(1);
    private DateTimeOffset _storeTime = DateTimeOffset.UnixEpoch;
    private long _syncTimestamp;
    private DateTimeOffset _syncLocalTime;
    private bool _isKnown;

    /// <summary>Gets a lower bound of the store's current time.</summary>
    public DateTimeOffset Now => _storeTime + (time.GetElapsedTime(_syncTimestamp) * (1 - MaxDrift));

    /// <summary>Returns whether the store's time must be queried and the step decided again.</summary>
    public bool IsTooOldFor(JobStep step)
    {
        // This is remembered until the store has answered, because the request may fail.
        _isKnown &= step is not JobStep.CheckClock;
        var due = step is JobStep.Wait rest ? rest.Until : Now;

        // Only the wall clock shows that the machine was suspended.
        var elapsed = time.GetElapsedTime(_syncTimestamp);
        var slept = time.GetUtcNow() - _syncLocalTime;
        var age = elapsed > slept ? elapsed : slept;
        return !_isKnown || age > MaxAge || (age > FreshAge && due - _storeTime - age < FreshAge);
    }

    /// <summary>
    /// Discards the estimate if a change's timestamp shows that the store's clock has jumped forward. The timestamp itself is no
    /// lower bound, because the clock may have been set back since.
    /// </summary>
    public void Observe(DateTimeOffset? stamp)
    {
        if (stamp - Now > JumpTolerance + (time.GetElapsedTime(_syncTimestamp) * 2 * MaxDrift))
        {
            _isKnown = false;
        }
    }

    /// <summary>Queries the store's time.</summary>
    public async Task SyncAsync(CancellationToken cancellationToken) =>
        Set(await query(cancellationToken).ConfigureAwait(false));

    /// <summary>Records the time that the store has just reported.</summary>
    public void Set(DateTimeOffset storeTime) =>
        (_storeTime, _syncTimestamp, _syncLocalTime, _isKnown) = (storeTime, time.GetTimestamp(), time.GetUtcNow(), true);
}
