namespace Orleans.Doozer.Runtime.Shutdown;

/// <summary>How long a storage silo waits for other silos that are stopping too. It assumes that they have its timeout.</summary>
/// <param name="Hooks">How long this silo accepts the grain calls of the others' services and stop hooks.</param>
/// <param name="Grains">How long this silo votes for the others' grains, including that time.</param>
internal sealed record ShutdownLimits(TimeSpan Hooks, TimeSpan Grains)
{
    /// <summary>Replaces an infinite timeout, so that a peer that hangs cannot keep this silo running forever.</summary>
    private static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(6);

    /// <summary>Returns the limits from the host's shutdown timeout, and the part of it that has passed.</summary>
    public static ShutdownLimits Of(TimeSpan timeout, TimeSpan elapsed)
    {
        if (timeout == Timeout.InfiniteTimeSpan)
        {
            return Of(LongTimeout, TimeSpan.Zero);
        }

        // A peer deactivates its grains after at most three quarters of the timeout: its services may take one half, and its
        // hooks take half of the rest. The last tenth is kept for this silo's own stop.
        return new(ShutdownClock.FindHookLimit(timeout, elapsed), timeout - elapsed - (timeout / 10));
    }
}
