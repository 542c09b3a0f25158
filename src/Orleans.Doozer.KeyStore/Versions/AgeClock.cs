namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Measures the age of versions. It follows the store's time, but advances by at most an hour at once, so that a wrong clock
/// erases nothing. All changes of a batch have the same time, so a batch advances it at most once.
/// </summary>
/// <param name="AgeMs">The reading. Only differences are meaningful.</param>
/// <param name="TimeMs">The store's time at the last advance.</param>
internal readonly record struct AgeClock(long AgeMs, long TimeMs)
{
    // Advancing with every batch would make ordinary writes copy the version table.
    private const long ResolutionMs = 60_000;
    private const long HourMs = 3_600_000;

    /// <summary>Gets the reading in whole hours.</summary>
    public long Hours => AgeMs / HourMs;

    /// <summary>Determines whether the store's time has moved far enough to advance the clock.</summary>
    public bool IsDue(long timeMs) => Math.Abs(timeMs - TimeMs) >= ResolutionMs;

    public AgeClock AdvanceTo(long timeMs) => IsDue(timeMs) ? new(AgeMs + Math.Clamp(timeMs - TimeMs, 0, HourMs), timeMs) : this;

    /// <summary>Determines whether more than the given days have certainly passed since a reading.</summary>
    public bool HasPassed(long days, long sinceAgeMs) => AgeMs - sinceAgeMs > (days * 24 * HourMs) + ResolutionMs;
}
