namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decides when a batch or a read round starts while earlier ones are in flight. On a fast network, waiting for them costs
/// little and groups more requests. On a slow one it would add up to a round trip to each request, so starts are spread over the
/// round trip instead. The age of the oldest one in flight measures that round trip.
/// </summary>
internal static class Overlap
{
    // Shorter delays come from busy processors and disks, which more and smaller batches would only slow down.
    private const long SlowMs = 20;
    private const long MinSpacingMs = 4;
    private const int StartsPerRoundTrip = 16;
    private const int MaxInFlight = 32;

    /// <summary>Returns the time of the next start, or null if one of those in flight must complete first.</summary>
    /// <param name="inFlight">How many are in flight; at least one.</param>
    /// <param name="oldestMs">When the oldest of them started.</param>
    /// <param name="newestMs">When the newest of them started.</param>
    public static long? NextStartMs(int inFlight, long oldestMs, long newestMs)
    {
        if (inFlight >= MaxInFlight)
        {
            return null;
        }

        var spacingMs = Math.Max(MinSpacingMs, (newestMs - oldestMs) / StartsPerRoundTrip);
        return Math.Max(oldestMs + SlowMs, newestMs + spacingMs);
    }
}
