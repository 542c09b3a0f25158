using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The store's clock. The leader puts a time into each batch (<see cref="MajorityClock"/>), and all nodes derive the same
/// time from it. If a new leader's clock is slightly behind, the time holds until that clock catches up, so that changes keep
/// their order. A large step back is accepted as the correction of a clock that was far ahead; otherwise the time would stay
/// frozen for that long.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StampClock
{
    /// <summary>A longer step back is a correction: one minute.</summary>
    public const long MaxHoldMs = 60_000;

    /// <summary>Returns the time of a batch.</summary>
    /// <param name="lastMs">The previous batch's time in Unix milliseconds, or 0 if no batch had one.</param>
    /// <param name="stampedMs">The leader's timestamp in the batch, or 0 for none.</param>
    public static long Next(long lastMs, long stampedMs) =>
        stampedMs == 0 || (stampedMs < lastMs && lastMs - stampedMs <= MaxHoldMs) ? lastMs : stampedMs;
}
