using System.Collections.Concurrent;

namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>One client's lock code over a <see cref="MemoryLockStore"/>, in virtual time.</summary>
public abstract class LockTest
{
    private protected static readonly TimeSpan Ttl = TimeSpan.FromDays(1);
    private protected static readonly TimeSpan Tick = TimeSpan.FromTicks(1);
    private protected static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private protected static readonly TimeSpan MonitorDelay = TimeSpan.FromMilliseconds(100);
    private protected static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2.5);
    private protected static readonly LockTarget Writer = LockTarget.Exclusive("x");
    private protected static readonly LockTarget Reader = LockTarget.Shared("x");

    private protected LockTest()
    {
        Store = new(Time);
        Leases = new(() => GrantAsync(Ttl), Store.ReleaseTimeout);
        Queue = new(Store, Leases, "owner", Time) { Lost = Losses.Enqueue, WaitsForItself = Deadlocks.Enqueue };
    }

    private protected VirtualTime Time { get; } = new();

    private protected MemoryLockStore Store { get; }

    private protected MemoryFiles Files => Store.Files;

    private protected SharedLease Leases { get; }

    private protected LockQueue Queue { get; }

    private protected ConcurrentQueue<string> Losses { get; } = new();

    private protected ConcurrentQueue<string> Deadlocks { get; } = new();

    private protected static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    private protected static string PathOf(HeldLock held) => held.Entry.PathAt(held.Token);

    private protected static Task UntilCanceledAsync(CancellationToken token) =>
        Task.WhenAny(Task.Delay(Timeout.Infinite, token)).WaitAsync(TestTimes.Hang, CancellationToken.None);

    private protected Task<Lease> GrantAsync(TimeSpan ttl) => Lease.AcquireAsync(Store, ttl, "owner", Time, default);

    private protected Task<Lease> RentAsync() => Leases.RentAsync(default).Now();

    private protected Task<IDoozerLock?> AcquireAsync(LockTarget target, TimeSpan? timeout = null) =>
        Queue.AcquireAsync(target, timeout ?? Timeout.InfiniteTimeSpan, default).WaitAsync(TestTimes.Hang);

    private protected async Task<HeldLock> HoldAsync(LockTarget target) =>
        Assert.IsType<HeldLock>(await AcquireAsync(target).Now());

    /// <summary>Advances the clock, and asserts that a condition becomes true with the last tick.</summary>
    private protected void AssertExactlyAfter(TimeSpan duration, Func<bool> condition)
    {
        Time.Advance(duration - Tick);
        Assert.False(condition(), $"the condition held before {duration}");
        Time.Advance(Tick);
        Assert.True(condition(), $"the condition did not hold after {duration}");
    }
}
