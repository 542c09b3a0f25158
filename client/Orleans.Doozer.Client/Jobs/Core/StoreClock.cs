namespace Orleans.Doozer;

/// <summary>The store's time between two questions for it. Of what it may be, <see cref="Now"/> is the least: a job never begins too early.</summary>
internal sealed class StoreClock(Func<CancellationToken, Task<DateTimeOffset>> ask, TimeProvider time)
{
    // A clock of a machine runs wrong by less than this part of the time, which makes some milliseconds here.
    private const double Wrong = 0.001;
    private static readonly TimeSpan Trust = TimeSpan.FromMinutes(1);

    // A process that waits for a distant due time notices a correction of the store's clock after this time.
    private static readonly TimeSpan LongestAge = TimeSpan.FromHours(1);
    private DateTimeOffset _said = DateTimeOffset.UnixEpoch;
    private long _at;
    private DateTimeOffset _atHere;
    private bool _isKnown;

    /// <summary>What it is at least.</summary>
    public DateTimeOffset Now => _said + (time.GetElapsedTime(_at) * (1 - Wrong));

    /// <summary>Whether the store must be asked for its time, and the step be decided again.</summary>
    public bool IsTooOldFor(JobStep step)
    {
        // This is remembered until the store has answered, because the request may fail.
        _isKnown &= step is not JobStep.CheckClock;
        var due = step is JobStep.Rest rest ? rest.Until : Now;

        // A machine that slept knows it by its date alone.
        var elapsed = time.GetElapsedTime(_at);
        var slept = time.GetUtcNow() - _atHere;
        var age = elapsed > slept ? elapsed : slept;
        return !_isKnown || age > LongestAge || (age > Trust && due - _said - age < Trust);
    }

    /// <summary>Asks the store.</summary>
    public async Task AskAsync(CancellationToken cancellationToken) => Set(await ask(cancellationToken).ConfigureAwait(false));

    /// <summary>The store has just said what time it is.</summary>
    public void Set(DateTimeOffset said) => (_said, _at, _atHere, _isKnown) = (said, time.GetTimestamp(), time.GetUtcNow(), true);
}
