namespace Orleans.Doozer;

/// <summary>
/// Limits how often one client resends requests that may still be queued somewhere. Without a limit, the copies of slow requests
/// cause further timeouts, and an overload outlasts its cause.
/// </summary>
/// <param name="interval">The interval at which an empty budget still allows one resend, as no call may be succeeding.</param>
/// <param name="time">Converts timestamps to durations.</param>
internal sealed class RetryBudget(TimeSpan interval, TimeProvider time)
{
    /// <summary>The number of resends that a full budget allows.</summary>
    public const int Capacity = 10;

    /// <summary>The number of successful calls that earn one resend.</summary>
    public const int SuccessesPerResend = 10;

    private const int MaxCredit = Capacity * SuccessesPerResend;
    private readonly Lock _lock = new();
    private int _credit = MaxCredit;
    private long _spentAt;

    /// <summary>Refills the budget. While it is full, this writes to no memory that calls share.</summary>
    public void RecordSuccess()
    {
        if (Volatile.Read(ref _credit) >= MaxCredit)
        {
            return;
        }

        lock (_lock)
        {
            _credit = Math.Min(_credit + 1, MaxCredit);
        }
    }

    /// <summary>Pays for one resend, or returns false if it must wait.</summary>
    public bool TrySpend(long now)
    {
        lock (_lock)
        {
            if (_credit < SuccessesPerResend && time.GetElapsedTime(_spentAt, now) < interval)
            {
                return false;
            }

            _credit = Math.Max(_credit - SuccessesPerResend, 0);
            _spentAt = now;
            return true;
        }
    }
}
