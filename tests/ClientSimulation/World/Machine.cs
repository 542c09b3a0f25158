namespace Orleans.Doozer.ClientSimulation;

/// <summary>The clock of one process. All its timers and messages pass through here, so it can be paused or killed.</summary>
internal sealed class Machine(World world, string name) : TimeProvider
{
    private static readonly DateTimeOffset Epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Resumption = TimeSpan.FromMilliseconds(1);
    private TimeSpan _pausedUntil = TimeSpan.FromSeconds(-1);

    public string Name => name;

    public bool IsDead { get; private set; }

    /// <summary>Whether the process has handled everything that was due.</summary>
    public bool IsAwake => !IsDead && world.Now > _pausedUntil + Resumption;

    public TimeSpan WallClockOffset { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    // The client uses timestamp 0 for "never".
    public override long GetTimestamp() => world.Now.Ticks + TimeSpan.TicksPerHour;

    public override DateTimeOffset GetUtcNow() => Epoch + world.Now + WallClockOffset;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    public void Kill() => IsDead = true;

    public void Pause(TimeSpan time) => _pausedUntil = world.Now + time > _pausedUntil ? world.Now + time : _pausedUntil;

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

    private sealed class VirtualTimer(Machine machine, TimerCallback callback, object? state) : ITimer
    {
        private int _version;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = ++_version;
            if (dueTime != Timeout.InfiniteTimeSpan && !_isDisposed)
            {
                machine.Post(dueTime, () =>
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
