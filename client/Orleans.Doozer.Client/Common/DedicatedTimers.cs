namespace Orleans.Doozer;

/// <summary>The system clock, with one-shot timers that do not use the thread pool.</summary>
/// <remarks>
/// A thread that takes a due timer first ensures that another thread waits for the next one. There are thus at most two more
/// threads than running callbacks. At <paramref name="maxThreads"/>, due timers wait for a callback to return.
/// </remarks>
internal sealed class DedicatedTimers(int maxThreads) : TimeProvider
{
    public const int MaxCallbackThreads = 32;
    private const int MaxWaitingThreads = 2;
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);
    private readonly object _gate = new();
    private readonly SortedSet<Alarm> _alarms = new(Comparer<Alarm>.Create((left, right) => left.Key.CompareTo(right.Key)));
    private TimeSpan _wakeAt;
    private long _sequence;
    private int _waitingThreads;
    private int _threads;

    /// <summary>Gets the timers for renewals and their timeouts. Each client has at most one of each, which bounds them.</summary>
    public static DedicatedTimers Instance { get; } = new(int.MaxValue);

    /// <summary>Gets the timers whose callbacks never block, and run no code of the application.</summary>
    public static DedicatedTimers Deadlines { get; } = new(1);

    /// <summary>Gets the timers that run the application's cancellation callbacks, which may block.</summary>
    public static DedicatedTimers Callbacks { get; } = new(MaxCallbackThreads);

    private TimeSpan Now => GetElapsedTime(0);

    /// <summary>Replaces the system clock. Any other clock keeps its timers, because only it knows when they are due.</summary>
    public TimeProvider Replace(TimeProvider time) => time == System ? this : time;

    public void RunAfter(TimeSpan delay, Action action) => CreateTimer(_ => action(), null, delay, Timeout.InfiniteTimeSpan);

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
        if (_waitingThreads > 0 || _threads == maxThreads)
        {
            return;
        }

        try
        {
            new Thread(Run) { IsBackground = true, Name = "Doozer timer" }.UnsafeStart();
            _threads++;
            _waitingThreads++;
        }
        catch (Exception exception) when (_threads > 0 && exception is OutOfMemoryException or ThreadStartException)
        {
            // The process has reached its thread limit. The timer stays queued for a running thread.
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
                    _threads--;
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
            catch (Exception exception) when (exception is AggregateException or OutOfMemoryException or ThreadStartException)
            {
                // An application's cancellation callback has thrown, or no thread could start for it.
                // The failure is reported through UnobservedTaskException.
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
