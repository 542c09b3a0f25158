namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Releases a lock that 100 processes watch. Only the first wakes, and it needs no round trip. With an even seed, an operator
/// has ended that process's lease, so the second one gets the lock.
/// </summary>
internal sealed class HandoverScenario(World world) : Scenario
{
    private const int Waiters = 100;
    private static readonly TimeSpan ReplyDelay = TimeSpan.FromMilliseconds(50);
    private static readonly LockTarget Target = LockTarget.Exclusive("a");
    private readonly List<Task> _waits = [];
    private readonly List<AppProcess> _granted = [];
    private readonly TaskCompletionSource _checked = new();

    public override int[] Histories => [1000];

    public override void Start() => _ = world.GuardAsync(RunAsync());

    public override string? FindPending() => _waits.TrueForAll(wait => wait.IsCompleted) ? null : "a process still waits";

    private async Task RunAsync()
    {
        var holder = Launch();
        var held = await holder.Client.AcquireLockAsync(Target);
        var waiters = Enumerable.Range(0, Waiters).Select(_ => Launch()).ToList();

        // The first lock creates the lease that the wait will use.
        var earlier = await waiters[0].Client.AcquireLockAsync("b");
        await earlier.DisposeAsync();
        foreach (var (index, waiter) in waiters.Index())
        {
            _waits.Add(world.GuardAsync(WaitAsync(waiter)));
            if (index < 2)
            {
                await holder.SleepAsync(TimeSpan.FromSeconds(0.1), default);
            }
        }

        await holder.SleepAsync(TimeSpan.FromSeconds(0.7), default);
        if (world.Seed % 2 == 0)
        {
            world.Locks.EndsLease(earlier.Lease.Path);
            await holder.Client.DeleteAsync(earlier.Lease.Path, Revision.Clobber);
            waiters.RemoveAt(0);
        }

        await holder.SleepAsync(TimeSpan.FromSeconds(0.7), default);
        var requests = waiters.Skip(1).Sum(waiter => waiter.Machine.Requests);
        waiters[0].Machine.ReplyDelay = ReplyDelay;
        await Task.WhenAll(held.DisposeAsync().AsTask(), holder.SleepAsync(ReplyDelay * 2, default));
        if (_granted is not [var next] || next != waiters[0])
        {
            world.Fail(nameof(HandoverScenario), $"{_granted.Count} processes got the lock within one reply, not only the first");
        }

        if (waiters.Skip(1).Sum(waiter => waiter.Machine.Requests) != requests)
        {
            world.Fail(nameof(HandoverScenario), "the release woke more than one waiter");
        }

        _checked.SetResult();
        world.Heal();
    }

    // No renewal or probe falls into the measurement.
    private AppProcess Launch() =>
        world.Launch(new() { LeaseTime = TimeSpan.FromMinutes(1), SilenceTimeout = TimeSpan.FromSeconds(3) });

    private async Task WaitAsync(AppProcess process)
    {
        await using var held = await process.Client.AcquireLockAsync(Target);
        var holder = new Holder(process.Machine, held, Target.Path, 1, IsShared: false);
        world.Locks.Acquired(holder);
        _granted.Add(process);
        await _checked.Task;
        world.Locks.Released(holder);
    }
}
