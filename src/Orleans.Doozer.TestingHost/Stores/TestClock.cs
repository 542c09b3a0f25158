namespace Orleans.Doozer.TestingHost;

/// <summary>A clock whose wall time can jump. Its timers and timestamps, which drive elections and leases, do not.</summary>
internal sealed class TestClock : TimeProvider
{
    private long _offsetTicks;

    /// <summary>Gets the latest time that a test may set. An overflow would stop a node that other tests use.</summary>
    public static DateTimeOffset Latest { get; } = DateTimeOffset.MaxValue.AddYears(-1);

    public void Advance(TimeSpan time) => Interlocked.Add(ref _offsetTicks, time.Ticks);

    public override DateTimeOffset GetUtcNow() => Shift(base.GetUtcNow());

    /// <summary>Returns a clock that adds the same jumps to a silo's clock, which a test may have replaced.</summary>
    public TimeProvider Over(TimeProvider silo) => silo == this ? this : new Shifted(this, silo);

    private DateTimeOffset Shift(DateTimeOffset time) => time.AddTicks(Interlocked.Read(ref _offsetTicks));

    private sealed class Shifted(TestClock clock, TimeProvider silo) : TimeProvider
    {
        public override long TimestampFrequency => silo.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => clock.Shift(silo.GetUtcNow());

        public override long GetTimestamp() => silo.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            silo.CreateTimer(callback, state, dueTime, period);
    }
}
