using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Server.Tests;

/// <summary>
/// Virtual time for code that alternates between real I/O and sleeping. The clock moves only to the end of a sleep, so I/O takes
/// no virtual time, however busy the machine is.
/// </summary>
/// <param name="skew">The initial offset from the real clock.</param>
internal sealed class SteppedTime(TimeSpan skew = default) : FakeTimeProvider(DateTimeOffset.UtcNow + skew)
{
    private readonly Channel<DateTimeOffset> _wakeUps = Channel.CreateUnbounded<DateTimeOffset>();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var wakeUp = GetUtcNow() + dueTime;
        var timer = base.CreateTimer(callback, state, dueTime, period);
        var isTimeout = state is CancellationTokenSource;
        if (!isTimeout && dueTime > TimeSpan.Zero && period == Timeout.InfiniteTimeSpan)
        {
            _wakeUps.Writer.TryWrite(wakeUp);
        }

        return timer;
    }

    /// <summary>Waits until the code under test sleeps, and returns the time at which it wakes up.</summary>
    /// <param name="duration">The duration of the awaited sleep, or null for any.</param>
    public async Task<DateTimeOffset> UntilSleepingAsync(TimeSpan? duration = null)
    {
        while (true)
        {
            await _wakeUps.Reader.WaitToReadAsync().AsTask().WaitAsync(TestTimes.Hang);
            _wakeUps.Reader.TryPeek(out var wakeUp);
            var left = wakeUp - GetUtcNow();
            if (duration is null ? left > TimeSpan.Zero : left == duration)
            {
                return wakeUp;
            }

            _wakeUps.Reader.TryRead(out _);
        }
    }

    /// <summary>Skips sleeps until the next one would end after the given period.</summary>
    public async Task RunForAsync(TimeSpan period)
    {
        var end = GetUtcNow() + period;
        for (var wakeUp = await UntilSleepingAsync(); wakeUp <= end; wakeUp = await UntilSleepingAsync())
        {
            SetUtcNow(wakeUp);
        }
    }

    /// <summary>Skips sleeps until a call completes, and returns its result.</summary>
    public async Task<T> RunAsync<T>(Task<T> call)
    {
        await RunAsync((Task)call);
        return await call;
    }

    /// <summary>Skips sleeps until a call completes.</summary>
    public async Task RunAsync(Task call)
    {
        var guarded = call.WaitAsync(TestTimes.Hang);
        while (!call.IsCompleted && !guarded.IsCompleted)
        {
            if (!_wakeUps.Reader.TryRead(out var wakeUp))
            {
                await Task.WhenAny(guarded, _wakeUps.Reader.WaitToReadAsync().AsTask());
            }
            else if (wakeUp > GetUtcNow())
            {
                SetUtcNow(wakeUp);
            }
        }

        await guarded;
    }
}
