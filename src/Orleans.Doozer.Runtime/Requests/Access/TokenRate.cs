namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// The rate of one access token. Coordination waits only for earlier coordination, and data waits for both, so their sum keeps
/// the rate. It reads no clock and is not thread-safe.
/// </summary>
internal sealed class TokenRate
{
    private readonly RateSchedule _all = new();
    private readonly RateSchedule _coordination = new();

    /// <summary>Reserves a write's changes. A write that is not admitted may be sent again after the delay.</summary>
    public (bool IsAdmitted, TimeSpan Delay) Reserve(TimeSpan now, WriteClass priority, int changes, long rate)
    {
        // An acquisition has waited before each release or completion, and the next one waits for their changes.
        if (priority > WriteClass.Acquisition)
        {
            _coordination.Charge(now, changes, rate);
            _all.Charge(now, changes, rate);
            return (true, TimeSpan.Zero);
        }

        var schedule = priority == WriteClass.Data ? _all : _coordination;
        if (schedule.TryReserve(now, changes, rate) is not { } delay)
        {
            return (false, schedule.GetDelay(now, rate));
        }

        if (priority != WriteClass.Data)
        {
            _all.Charge(now, changes, rate);
        }

        return (true, delay);
    }

    /// <summary>Returns reserved changes that were not made.</summary>
    public void Refund(WriteClass priority, int changes, long rate)
    {
        _all.Refund(changes, rate);
        if (priority != WriteClass.Data)
        {
            _coordination.Refund(changes, rate);
        }
    }
}
