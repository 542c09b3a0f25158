namespace Orleans.Doozer.Streaming;

/// <summary>How long a subscriber is given for a batch.</summary>
/// <param name="MaxAttempts">The number of attempts.</param>
/// <param name="AttemptTime">The time for which one attempt repeats its call.</param>
/// <param name="Backoff">Returns the pause before a repetition, of which the first has the number 0.</param>
internal sealed record RetryPolicy(int MaxAttempts, TimeSpan AttemptTime, Func<int, TimeSpan> Backoff)
{
    /// <summary>Returns a pause that doubles from 0.5 s to 10 s.</summary>
    public static TimeSpan DefaultBackoff(int repetition) => TimeSpan.FromSeconds(Math.Min(0.5 * Math.Pow(2, repetition), 10));

    /// <summary>Determines whether a wait has lasted as long as all attempts.</summary>
    public bool IsOverdue(TimeSpan wait) => wait / MaxAttempts >= AttemptTime;
}
