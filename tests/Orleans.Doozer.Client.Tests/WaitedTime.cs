using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Client.Tests;

/// <summary>A clock that knows who waits for it: a test can let pass exactly the time that somebody has begun to wait for.</summary>
internal sealed class WaitedTime : FakeTimeProvider
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);
    private readonly ConcurrentQueue<TimeSpan> _waits = new();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        _waits.Enqueue(dueTime);
        return timer;
    }

    /// <summary>Lets a time pass once somebody has begun to wait for it, for the n-th time.</summary>
    public async Task PassAsync(TimeSpan wait, int number = 1)
    {
        await ClientWatchTests.UntilAsync(() => _waits.Count(due => due == wait) >= number);
        Advance(wait);
    }

    /// <summary>Lets the pause before a second attempt pass.</summary>
    public async Task PassPauseAsync()
    {
        await ClientWatchTests.UntilAsync(() => _waits.Any(due => due <= FirstPause));
        Advance(FirstPause);
    }
}
