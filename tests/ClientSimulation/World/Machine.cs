namespace Orleans.Doozer.ClientSimulation;

/// <summary>The clock of one process. All its timers and messages pass through here, so it can be paused or killed.</summary>
internal sealed class Machine(World world, string name) : TimeProvider
{
    private static readonly TimeSpan Resumption = TimeSpan.FromMilliseconds(1);

    // After a fault, an election and a retried attempt complete within this time.
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(5);

    // Machines start at different times, and the job service seeds its jitter with a timestamp. The client uses 0 for "never".
    private readonly long _firstTimestamp = world.Random.NextInt64(TimeSpan.TicksPerHour, TimeSpan.TicksPerDay);
    private TimeSpan _pausedUntil = TimeSpan.FromSeconds(-1);
    private TimeSpan _partitionedUntil;

    public string Name => name;

    public bool IsDead { get; private set; }

    /// <summary>Whether the process has handled everything that was due.</summary>
    public bool IsAwake => !IsDead && world.Now > _pausedUntil + Resumption;

    /// <summary>Whether all of this client's requests and replies are lost.</summary>
    public bool IsPartitioned => world.Now < _partitionedUntil;

    /// <summary>The additional latency of the replies to this client.</summary>
    public TimeSpan ReplyDelay { get; set; }

    /// <summary>The last time at which a fault may affect this process. It is in the future while the fault lasts.</summary>
    public TimeSpan LastFault { get; private set; }

    /// <summary>The number of requests that this client has sent.</summary>
    public int Requests { get; set; }

    public TimeSpan WallClockOffset { get; set; }

    /// <summary>The speed of both clocks and of the timers, relative to virtual time.</summary>
    public double ClockRate { get; init; } = 1;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _firstTimestamp + (world.Now * ClockRate).Ticks;

    public override DateTimeOffset GetUtcNow() => world.WallTime + WallClockOffset + (world.Now * (ClockRate - 1));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    public void Kill() => (IsDead, LastFault) = (true, TimeSpan.MaxValue);

    public void Pause(TimeSpan time)
    {
        _pausedUntil = Later(_pausedUntil, world.Now + time);
        RecordFault(time);
    }

    public void Partition(TimeSpan time)
    {
        _partitionedUntil = Later(_partitionedUntil, world.Now + time);
        RecordFault(time);
    }

    public void RecordFault(TimeSpan duration) => LastFault = Later(LastFault, world.Now + duration + Recovery);

    /// <summary>
    /// Runs an action in this process. Actions that fall due during a pause run in random order when the pause ends.
    /// </summary>
    public void Post(TimeSpan delay, Action action)
    {
        if (IsDead)
        {
            return;
        }

        world.Scheduler.After(delay, () =>
        {
            if (world.Now < _pausedUntil)
            {
                Post(_pausedUntil - world.Now + (Resumption * world.Random.NextDouble()), action);
            }
            else if (!IsDead)
            {
                action();
            }
        });
    }

    private static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private sealed class VirtualTimer(Machine machine, TimerCallback callback, object? state) : ITimer
    {
        private int _version;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = ++_version;
            if (dueTime != Timeout.InfiniteTimeSpan && !_isDisposed)
            {
                machine.Post(new((long)Math.Ceiling(dueTime.Ticks / machine.ClockRate)), () =>
                {
                    if (version == _version && !_isDisposed)
                    {
                        Change(period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan, period);
                        callback(state);
                    }
                });
            }

            return !_isDisposed;
        }

        public void Dispose() => _isDisposed = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
