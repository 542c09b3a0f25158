namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Spaces out changes to a rate, with the generic cell rate algorithm. It reads no clock and is not thread-safe.
/// </summary>
internal sealed class RateSchedule
{
    /// <summary>The longest delay of a write. Clients do not retry a rejection, so a write is delayed first.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);

    // The time at which all admitted changes are paid for.
    private TimeSpan _paidAt;
    private long _rate;

    /// <summary>
    /// Returns how long a write must wait, or null if that exceeds <see cref="MaxDelay"/>. Its own changes delay only later
    /// writes, so a transaction that is larger than the rate can pass.
    /// </summary>
    public TimeSpan? TryReserve(TimeSpan now, int changes, long rate)
    {
        // A higher rate pays the debt sooner. A lower one must not multiply the cost of changes that were within their limit.
        if (rate > _rate && _paidAt > now)
        {
            _paidAt = now + ((_paidAt - now) * ((double)_rate / rate));
        }

        _rate = rate;
        var start = _paidAt > now ? _paidAt : now;
        var delay = start - now - Burst;
        if (delay > MaxDelay)
        {
            return null;
        }

        _paidAt = start + CostOf(changes, rate);
        return delay > TimeSpan.Zero ? delay : TimeSpan.Zero;
    }

    /// <summary>Returns reserved changes that were not made.</summary>
    public void Refund(int changes, long rate) => _paidAt -= CostOf(changes, Math.Max(rate, _rate));

    private static TimeSpan CostOf(int changes, long rate) => new(changes * TimeSpan.TicksPerSecond / rate);
}
