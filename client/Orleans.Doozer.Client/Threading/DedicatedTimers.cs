namespace Orleans.Doozer;

/// <summary>The system clock, with one-shot timers that do not use the thread pool. Their callbacks may block.</summary>
/// <remarks>
/// A thread that takes a due timer first ensures that another thread waits for the next one. There are thus at most two more
/// threads than running callbacks.
/// </remarks>
internal sealed class DedicatedTimers : TimeProvider
{
    private const int MaxWaitingThreads = 2;
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);
    private readonly object _gate = new();
    private readonly SortedSet<Alarm> _alarms = new(Comparer<Alarm>.Create((left, right) => left.Key.CompareTo(right.Key)));
    private TimeSpan _wakeAt;
    private long _sequence;
    private int _waitingThreads;

    public static DedicatedTimers Instance { get; } = new();

    private TimeSpan Now => GetElapsedTime(0);

    /// <summary>Replaces the system clock. Any other clock keeps its timers, because only it knows when they are due.</summary>
    public static TimeProvider For(TimeProvider time) => time == System ? Instance : time;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var alarm = new Alarm(this, callback, state);
        alarm.Change(dueTime, period);
        return alarm;
    }

    private void Schedule(Alarm alarm, TimeSpan delay)
    {
        _alarms.Remove(alarm);
        if (delay == Timeout.InfiniteTimeSpan)
        {
            return;
        }

        _sequence++;
        alarm.Key = (Now + delay, _sequence);
        _alarms.Add(alarm);
        EnsureWaitingThread();
        if (alarm.Key.Due < _wakeAt)
        {
            _wakeAt = alarm.Key.Due;
            Monitor.PulseAll(_gate);
        }
    }

    private void EnsureWaitingThread()
    {
        if (_waitingThreads == 0)
        {
            new Thread(Run) { IsBackground = true, Name = "Doozer timer" }.UnsafeStart();
            _waitingThreads++;
        }
    }

    private void Run()
    {
        while (true)
        {
            TakeDue().Fire();
            lock (_gate)
            {
                if (_waitingThreads == MaxWaitingThreads)
                {
                    return;
                }

                _waitingThreads++;
            }
        }
    }

    private Alarm TakeDue()
    {
        lock (_gate)
        {
            while (true)
            {
                var now = Now;
                var first = _alarms.Min;
                if (first?.Key.Due <= now)
                {
                    _alarms.Remove(first);
                    _waitingThreads--;
                    EnsureWaitingThread();
                    return first;
                }

                // A wake-up time outlives its timer. Otherwise, each briefly held lock would wake these threads.
                if (_wakeAt <= now)
                {
                    _wakeAt = now + MaxWait;
                }

                if (first?.Key.Due < _wakeAt)
                {
                    _wakeAt = first.Key.Due;
                }

                Monitor.Wait(_gate, (int)Math.Ceiling((_wakeAt - now).TotalMilliseconds));
            }
        }
    }

    private sealed class Alarm(DedicatedTimers timers, TimerCallback callback, object? state) : ITimer
    {
        private bool _isDisposed;

        public (TimeSpan Due, long Sequence) Key { get; set; }

        public void Fire()
        {
            try
            {
                callback(state);
            }
            catch (AggregateException exception)
            {
                // An application's cancellation callback has thrown. It is reported through UnobservedTaskException.
                _ = Task.FromException(exception);
            }
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            ArgumentOutOfRangeException.ThrowIfNotEqual(period, Timeout.InfiniteTimeSpan);
            lock (timers._gate)
            {
                if (!_isDisposed)
                {
                    timers.Schedule(this, dueTime);
                }

                return !_isDisposed;
            }
        }

        public void Dispose()
        {
            lock (timers._gate)
            {
                _isDisposed = true;
                timers._alarms.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
