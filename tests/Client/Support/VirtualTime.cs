namespace Orleans.Doozer.Testing;

/// <summary>
/// A manual clock that knows its timers, so that a test advances it only once the code under test waits for a timer.
/// </summary>
/// <remarks>
/// A pause is a <c>Task.Delay</c> of at most a second, such as a backoff, or the delay before a lock is monitored. It is always
/// safe to let a pause elapse. Every other timer may be a timeout that races with work on another thread, so it expires only when
/// the test asks for that.
/// </remarks>
internal sealed class VirtualTime : TimeProvider
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private readonly ChangeMonitor _changes = new();
    private readonly List<VirtualTimer> _pending = [];
    private readonly List<TimeSpan> _started = [];
    private long _now = new DateTimeOffset(2000, 1, 1, 0, 0, 0, TimeSpan.Zero).UtcTicks;
    private volatile bool _hasPaused;

    /// <summary>
    /// Gets or sets whether pauses elapse in real time, without advancing this clock. Tests with sockets need that, because they
    /// cannot tell how many retries an operation takes. Timeouts still expire only when the test advances the clock.
    /// </summary>
    public bool PausesInRealTime { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override long GetTimestamp() => Volatile.Read(ref _now);

    public override DateTimeOffset GetUtcNow() => new(GetTimestamp(), TimeSpan.Zero);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        // Task.Delay passes its task as the state, and only the type of that task distinguishes it from Task.WaitAsync.
        var isDelay = state is Task && state.GetType().Name.StartsWith("DelayPromise", StringComparison.Ordinal);
        var isPause = (isDelay || callback.Target is LockOwnership) && dueTime <= LongestPause;
        if (isPause)
        {
            _hasPaused = true;
            _changes.Notify();
        }

        if (isPause && PausesInRealTime)
        {
            return System.CreateTimer(callback, state, dueTime, period);
        }

        var timer = new VirtualTimer(this, () => callback(state), isPause);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Advances the clock, and then fires the timers that are due, in order.</summary>
    public void Advance(TimeSpan duration) => AdvanceTo(Interlocked.Add(ref _now, duration.Ticks));

    /// <summary>Waits until the n-th timer of a duration has been started, whether or not the earlier ones are pending.</summary>
    public Task WaitForTimerAsync(TimeSpan duration, int number = 1) => UntilAsync(
        () => _started.Count(started => started == duration) >= number, $"the start of timer {number} of {duration}");

    /// <summary>Waits until exactly one timer of a duration is pending.</summary>
    public Task WaitForOnlyTimerAsync(TimeSpan duration) => UntilAsync(
        () => _pending.Count(timer => timer.Duration == duration) == 1, $"a single pending timer of {duration}");

    /// <summary>Waits until the code under test has started its first pause.</summary>
    public Task WaitForPauseAsync() => UntilAsync(() => _hasPaused, "a pause");

    /// <summary>Advances the clock by a duration once the n-th timer of that duration has been started.</summary>
    public async Task PassAsync(TimeSpan duration, int number = 1)
    {
        await WaitForTimerAsync(duration, number);
        Advance(duration);
    }

    /// <inheritdoc cref="RunAsync(Task, Func{TimeSpan, bool}?)"/>
    public async Task<T> RunAsync<T>(Task<T> call, Func<TimeSpan, bool>? expires = null)
    {
        await RunAsync((Task)call, expires);
        return await call;
    }

    /// <summary>Awaits a call, and advances the clock to the end of each pause that starts in the meantime.</summary>
    /// <param name="call">The call.</param>
    /// <param name="expires">Selects other timers that expire too, by their duration.</param>
    public async Task RunAsync(Task call, Func<TimeSpan, bool>? expires = null)
    {
        var hang = Task.Delay(TestTimes.Hang);
        for (var changed = _changes.Next; !call.IsCompleted; changed = _changes.Next)
        {
            if (hang.IsCompleted)
            {
                throw new TimeoutException($"the call did not complete; the pending timers are: {DescribePending()}");
            }

            if (FindNextDue(expires) is { } due)
            {
                AdvanceTo(due);
            }
            else
            {
                await Task.WhenAny(call, changed, hang);
            }
        }

        await call;
    }

    private Task UntilAsync(Func<bool> condition, string description) => _changes.UntilAsync(
        () =>
        {
            lock (_lock)
            {
                return condition();
            }
        },
        description);

    private string DescribePending()
    {
        lock (_lock)
        {
            return string.Join(", ", _pending.Select(timer => timer.Duration));
        }
    }

    private long? FindNextDue(Func<TimeSpan, bool>? expires)
    {
        lock (_lock)
        {
            return _pending
                .Where(timer => timer.IsPause || expires?.Invoke(timer.Duration) == true)
                .Min(timer => (long?)timer.Due);
        }
    }

    private void AdvanceTo(long timestamp)
    {
        for (var now = GetTimestamp(); now < timestamp; now = GetTimestamp())
        {
            Interlocked.CompareExchange(ref _now, timestamp, now);
        }

        // Without the test's synchronization context, continuations run inline, as they do on a timer thread. The code under
        // test has then reacted to a timer before the test continues.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            while (TakeDue() is { } timer)
            {
                timer.Callback();
            }
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private VirtualTimer? TakeDue()
    {
        lock (_lock)
        {
            if (_pending.MinBy(timer => timer.Due) is not { } first || first.Due > GetTimestamp())
            {
                return null;
            }

            _pending.Remove(first);
            _changes.Notify();
            return first;
        }
    }

    private bool Schedule(VirtualTimer timer, TimeSpan duration)
    {
        lock (_lock)
        {
            _pending.Remove(timer);
            if (duration != Timeout.InfiniteTimeSpan && !timer.IsDisposed)
            {
                (timer.Duration, timer.Due) = (duration, GetTimestamp() + duration.Ticks);
                _pending.Add(timer);
                _started.Add(duration);
            }
        }

        _changes.Notify();
        if (duration == TimeSpan.Zero)
        {
            Advance(TimeSpan.Zero);
        }

        return !timer.IsDisposed;
    }

    private sealed class VirtualTimer(VirtualTime time, Action callback, bool isPause) : ITimer
    {
        public Action Callback => callback;

        public bool IsPause => isPause;

        public bool IsDisposed { get; private set; }

        public TimeSpan Duration { get; set; }

        public long Due { get; set; }

        public bool Change(TimeSpan dueTime, TimeSpan period) => period > TimeSpan.Zero
            ? throw new NotSupportedException("the virtual clock does not support periodic timers")
            : time.Schedule(this, dueTime);

        public void Dispose()
        {
            IsDisposed = true;
            time.Schedule(this, Timeout.InfiniteTimeSpan);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
