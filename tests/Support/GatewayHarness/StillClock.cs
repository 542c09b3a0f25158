namespace Orleans.Doozer.Gateway.Tests.Support;

/// <summary>
/// A clock under which a store does nothing unasked: no time passes, and only the timeouts of requests fire. Leases therefore
/// keep their full TTL, and no timer keeps an unused store in memory.
/// </summary>
internal sealed class StillClock : TimeProvider
{
    /// <summary>Gets or sets the wall clock in Unix milliseconds.</summary>
    public long WallMs { get; set; }

    public override long GetTimestamp() => 0;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(WallMs);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        dueTime != Timeout.InfiniteTimeSpan && period == Timeout.InfiniteTimeSpan
            ? base.CreateTimer(callback, state, dueTime, period)
            : new StoppedTimer();

    private sealed class StoppedTimer : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => default;
    }
}
