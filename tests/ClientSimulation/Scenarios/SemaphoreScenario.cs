namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Contends for a semaphore while waiters cancel and leases expire. All places but one end up with holders that never release
/// them, so a waiter that misses the departure of any predecessor is stranded.
/// </summary>
internal sealed class SemaphoreScenario(World world) : Scenario
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(3);
    private readonly List<(AppProcess Process, Task Call)> _calls = [];
    private readonly LockTarget _target = LockTarget.Semaphore("s", world.Pick(2, 3, 5, PredecessorPatterns.MaxCount + 2));

    public override void Start()
    {
        var processes = Enumerable.Range(0, 4).Select(_ => world.Launch(new() { LeaseTime = TimeSpan.FromSeconds(3) })).ToArray();
        var callers = _target.MaxHolders + world.Pick(6, 12, 28);
        for (var caller = 0; caller < callers; caller++)
        {
            var process = world.Pick<AppProcess>(processes);
            _calls.Add((process, world.GuardAsync(UseAsync(process, keepsPlace: caller < _target.MaxHolders - 1))));
        }

        world.Network.Trouble = world.Pick(0, 0, 0, 0.01);
        world.Scheduler.After(world.Seconds(0.5, Duration.TotalSeconds), () => ExpireLease(processes[0]));
        world.Scheduler.After(Duration, world.Heal);
    }

    public override string? FindPending() => _calls.Where(call => !call.Process.Machine.IsDead && !call.Call.IsCompleted)
        .Select(call => $"a waiter of {call.Process.Machine.Name} is stranded").FirstOrDefault();

    private void ExpireLease(AppProcess process)
    {
        world.Count("faults longer than a lease");
        if (world.Chance(0.5))
        {
            process.Stop(isGraceful: false);
        }
        else
        {
            process.Machine.Partition(world.Seconds(3.5, 5));
        }
    }

    private async Task UseAsync(AppProcess process, bool keepsPlace)
    {
        await process.SleepAsync(world.Seconds(0, 1.5), default);
        using var patience = new CancellationTokenSource(Timeout.InfiniteTimeSpan, process.Machine);
        if (!keepsPlace && world.Chance(0.3))
        {
            patience.CancelAfter(world.Seconds(0, 2));
        }

        try
        {
            var held = await process.Client.AcquireLockAsync(_target, patience.Token);
            if (keepsPlace)
            {
                _ = world.GuardAsync(HoldAsync(process, held, Timeout.InfiniteTimeSpan));
                return;
            }

            await HoldAsync(process, held, world.Seconds(0.001, world.Pick(0.02, 0.1, 1.5)));
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested)
        {
            world.Count("canceled waiters");
        }
    }

    private async Task HoldAsync(AppProcess process, IDoozerLock held, TimeSpan time)
    {
        var holder = new Holder(process.Machine, held, _target.Path, _target.MaxHolders, IsShared: false);
        world.Locks.Acquired(holder);
        await process.SleepAsync(time, held.Lost);
        world.Locks.Released(holder);
        await held.DisposeAsync();
    }
}
