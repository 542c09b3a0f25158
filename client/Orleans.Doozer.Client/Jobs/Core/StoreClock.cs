namespace Orleans.Doozer;

/// <summary>
/// Estimates the store's time between queries. <see cref="Now"/> is a lower bound, so a job never starts early.
/// </summary>
internal sealed class StoreClock(Func<CancellationToken, Task<DateTimeOffset>> ask, TimeProvider time)
{
    // A machine's clock drifts by less than this fraction of the elapsed time, which amounts to milliseconds here.
    private const double Wrong = 0.001;
    private static readonly TimeSpan Trust = TimeSpan.FromMinutes(1);

    // A process that waits for a distant due time notices a correction of the store's clock after this time.
    private static readonly TimeSpan LongestAge = TimeSpan.FromHours(1);
    private DateTimeOffset _said = DateTimeOffset.UnixEpoch;
    private long _at;
    private DateTimeOffset _atHere;
    private bool _isKnown;

    /// <summary>Gets a lower bound of the store's current time.</summary>
    public DateTimeOffset Now => _said + (time.GetElapsedTime(_at) * (1 - Wrong));

    /// <summary>Returns whether the store's time must be queried and the step decided again.</summary>
    public bool IsTooOldFor(JobStep step)
    {
        // This is remembered until the store has answered, because the request may fail.
        _isKnown &= step is not JobStep.CheckClock;
        var due = step is JobStep.Rest rest ? rest.Until : Now;

        // Only the wall clock shows that the machine was suspended.
        var elapsed = time.GetElapsedTime(_at);
        var slept = time.GetUtcNow() - _atHere;
        var age = elapsed > slept ? elapsed : slept;
        return !_isKnown || age > LongestAge || (age > Trust && due - _said - age < Trust);
    }

    /// <summary>Queries the store's time.</summary>
    public async Task AskAsync(CancellationToken cancellationToken) =>
        Set(await ask(cancellationToken).ConfigureAwait(false));

    /// <summary>Records the time that the store has just reported.</summary>
    public void Set(DateTimeOffset storeTime) =>
        (_said, _at, _atHere, _isKnown) = (storeTime, time.GetTimestamp(), time.GetUtcNow(), true);
}
