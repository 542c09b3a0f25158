namespace Orleans.Doozer;

/// <summary>Specifies how often a failed run is retried, and the delay before the first retry.</summary>
internal readonly record struct JobRetryPolicy(int MaxRetries, TimeSpan FirstDelay)
{
    public static readonly TimeSpan DefaultDelay = TimeSpan.FromSeconds(30);
    public static readonly TimeSpan MaxDelay = TimeSpan.FromHours(1);

    /// <summary>Returns the delay before a retry, counted from 1.</summary>
    public TimeSpan DelayBefore(int retry) => new((long)Math.Min(FirstDelay.Ticks * Math.Pow(2, retry - 1), MaxDelay.Ticks));
}
