namespace Doozer.Silo;

/// <summary>
/// The clock of Orleans' background loops. A .NET timer follows a coarse clock and often fires a few milliseconds early. Orleans
/// then waits again, or spins if less than a millisecond remains. Slightly late timers spare an idle node those wakeups.
/// </summary>
internal sealed class LateTimers : TimeProvider
{
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromHours(1);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var isDelay = period == Timeout.InfiniteTimeSpan && dueTime > TimeSpan.Zero && dueTime < MaxDelay;
        return base.CreateTimer(callback, state, isDelay ? dueTime + Slack : dueTime, period);
    }
}
