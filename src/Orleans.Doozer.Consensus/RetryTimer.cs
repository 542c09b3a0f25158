using System.ComponentModel;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// Schedules resends of an unanswered message. The delay starts at the retry time and doubles, up to eight times that.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RetryTimer(ConsensusTimes times, long nowMs)
{
    private long _delay = times.RetryMs;
    private long _due = nowMs + times.RetryMs;

    /// <summary>Determines whether a resend is due, and if so starts the next, longer delay.</summary>
    public bool IsDue(long now)
    {
        if (now < _due)
        {
            return false;
        }

        _delay = Math.Min(_delay * 2, times.RetryMs * 8);
        _due = now + _delay;
        return true;
    }
}
