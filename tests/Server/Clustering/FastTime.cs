namespace Orleans.Doozer.Clustering.Tests;

/// <summary>
/// A real clock that runs 20 times as fast, with optional skew. It shortens waits during which nothing can change.
/// </summary>
internal sealed class FastTime(TimeSpan skew = default) : TimeProvider
{
    private const int Speed = 20;
    private readonly long _start = System.GetTimestamp();
    private readonly DateTimeOffset _now = System.GetUtcNow() + skew;

    public override long GetTimestamp() => _start + ((System.GetTimestamp() - _start) * Speed);

    public override DateTimeOffset GetUtcNow() => _now + (System.GetElapsedTime(_start) * Speed);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        System.CreateTimer(callback, state, Shorten(dueTime), Shorten(period));

    private static TimeSpan Shorten(TimeSpan time) => time > TimeSpan.Zero ? time / Speed : time;
}
