using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Testing;

/// <summary>A fake clock that reports its first timer, so that a test does not advance it before the code waits.</summary>
internal sealed class ObservedTime : FakeTimeProvider
{
    public TaskCompletionSource HasTimer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        HasTimer.TrySetResult();
        return timer;
    }
}
