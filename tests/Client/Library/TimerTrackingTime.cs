using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Client.Tests;

/// <summary>
/// A fake clock that records its timers, so that a test can advance by exactly the delay that is being awaited.
/// </summary>
internal sealed class TimerTrackingTime : FakeTimeProvider
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);
    private readonly ConcurrentQueue<TimeSpan> _waits = new();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        _waits.Enqueue(dueTime);
        return timer;
    }

    /// <summary>Advances the clock by the delay once the n-th timer with that delay exists.</summary>
    public async Task PassAsync(TimeSpan wait, int number = 1)
    {
        await ClientWatchTests.UntilAsync(() => _waits.Count(due => due == wait) >= number);
        Advance(wait);
    }

    /// <summary>Advances the clock past the backoff before a second attempt.</summary>
    public async Task PassPauseAsync()
    {
        await ClientWatchTests.UntilAsync(() => _waits.Any(due => due <= FirstPause));
        Advance(FirstPause);
    }
}
