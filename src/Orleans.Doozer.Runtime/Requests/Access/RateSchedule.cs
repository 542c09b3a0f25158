namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Spaces out changes to a rate, with the generic cell rate algorithm. It reads no clock and is not thread-safe.
/// </summary>
internal sealed class RateSchedule
{
    /// <summary>The longest delay behind other delayed writes. Beyond it, the client waits instead of the node.</summary>
    private static readonly TimeSpan MaxQueuedDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>The longest delay of the only waiting write. A client repeats a write that takes 3 s.</summary>
    private static readonly TimeSpan MaxLoneDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);

    // The time at which all admitted changes are paid for.
    private TimeSpan _paidAt;
    private TimeSpan _lastStart;
    private long _rate;

    /// <summary>
    /// Returns how long a write must wait, or null if that is too long for the node. Its own changes delay only later
    /// writes, so a transaction that is larger than the rate can pass.
    /// </summary>
    public TimeSpan? TryReserve(TimeSpan now, int changes, long rate)
    {
        var delay = GetDelay(now, rate);
        if (delay > (_lastStart > now ? MaxQueuedDelay : MaxLoneDelay))
        {
            return null;
        }

        _lastStart = now + delay;
        Charge(now, changes, rate);
        return delay;
    }

    /// <summary>Returns how long the next write would have to wait.</summary>
    public TimeSpan GetDelay(TimeSpan now, long rate)
    {
        Advance(now, rate);
        var delay = _paidAt - now - Burst;
        return delay > TimeSpan.Zero ? delay : TimeSpan.Zero;
    }

    /// <summary>Counts changes that do not wait for this schedule.</summary>
    public void Charge(TimeSpan now, int changes, long rate)
    {
        Advance(now, rate);
        _paidAt += CostOf(changes, rate);
    }

    /// <summary>Returns reserved changes that were not made.</summary>
    public void Refund(int changes, long rate) => _paidAt -= CostOf(changes, Math.Max(rate, _rate));

    private static TimeSpan CostOf(int changes, long rate) => new(changes * TimeSpan.TicksPerSecond / rate);

    private void Advance(TimeSpan now, long rate)
    {
        if (_paidAt < now)
        {
            _paidAt = now;
        }

        // A higher rate pays the debt sooner. A lower one must not multiply the cost of changes that were within their limit.
        if (rate > _rate)
        {
            _paidAt = now + ((_paidAt - now) * ((double)_rate / rate));
        }

        _rate = rate;
    }
}
