namespace Orleans.Doozer.ClientSimulation;

/// <summary>Runs the counter, the backlog, lock sets and both barriers while messages are lost and machines pause.</summary>
internal sealed class RecipeScenario(World world) : Scenario
{
    private const int Workers = 3;
    private const int Rounds = 12;
    private static readonly TimeSpan Patience = TimeSpan.FromHours(1);
    private readonly RecipeCheck _check = new(world, Workers);
    private readonly List<Task> _work = [];
    private readonly List<Task> _gateWaiters = [];

    public override void Start()
    {
        for (var worker = 0; worker < Workers; worker++)
        {
            // The short timeout produces unknown outcomes. A barrier's member could not continue after one.
            var hasty = world.Launch(new() { RequestTimeout = TimeSpan.FromSeconds(2), PageSize = 2 });
            hasty.Repeat(() => CountAsync(hasty));
            hasty.Repeat(() => ProduceAsync(hasty));
            hasty.Repeat(() => ConsumeAsync(hasty), isEndless: true);
            hasty.Repeat(() => LockAllAsync(hasty));
            _work.Add(world.GuardAsync(PassRoundsAsync(world.Launch(new() { RequestTimeout = Patience }))));
        }

        _work.Add(world.GuardAsync(FlashGatesAsync(world.Launch(new() { RequestTimeout = Patience }))));
        world.Network.Trouble = world.Pick(0, 0.01, 0.05);
        for (var fault = 0; fault < 6; fault++)
        {
            world.Scheduler.After(world.Seconds(1, 15), Inject);
        }

        world.Scheduler.After(TimeSpan.FromSeconds(20), world.Heal);
    }

    public override string? FindPending()
    {
        if (_work.Concat(_gateWaiters).Any(task => !task.IsCompleted))
        {
            return "a process is still blocked at a barrier";
        }

        return world.Log.State.Stat(RecipeCheck.Backlog).Exists
            ? "the backlog is not empty"
            : world.Processes.Select(process => process.FindPending()).FirstOrDefault(each => each is not null)
                ?? _check.FindUndelivered();
    }

    public override void Verify() => _check.VerifyCounter();

    private void Inject()
    {
        var time = world.Seconds(0.1, 5);
        var client = world.Pick<AppProcess>([.. world.Processes]).Machine;
        world.Count("faults");
        world.Pick<Action<TimeSpan>>(client.Pause, client.Partition, world.Pick<Node>(world.Nodes).Process.Machine.Pause)(time);
    }

    private async Task CountAsync(AppProcess process)
    {
        _check.Adding();
        _check.Added(await new Counter(process.Client, RecipeCheck.Counter).AddAsync(1));
    }

    private Task ProduceAsync(AppProcess process) => new Backlog(process.Client, RecipeCheck.Backlog).AddAsync(_check.NewItem());

    private async Task ConsumeAsync(AppProcess process)
    {
        using var timeout = new CancellationTokenSource(
            world.Pick(world.Seconds(0, 0.05), world.Seconds(0, 2), Timeout.InfiniteTimeSpan), process.Machine);
        try
        {
            _check.Took(process, await new Backlog(process.Client, RecipeCheck.Backlog).TakeAsync(timeout.Token));
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // A cancellation is no excuse for a missing item.
            world.Count("canceled takes");
        }
        catch (DoozerOutcomeUnknownException)
        {
            _check.MayHaveLostItem();
        }
    }

    private async Task LockAllAsync(AppProcess process)
    {
        string[] names = [world.Pick("a", "b", "c"), world.Pick("a", "b", "c")];
        var timeout = world.Pick(TimeSpan.Zero, world.Seconds(0.01, 2), Timeout.InfiniteTimeSpan);
        var locks = await process.Client.TryAcquireLocksAsync(names, timeout, process.Machine) ?? [];
        var holders = locks.Select(held => new Holder(process.Machine, held, LockFile.PathOf(held.Name), 1, false)).ToList();
        holders.ForEach(world.Locks.Acquired);
        await process.SleepAsync(world.Seconds(0, 1), default);
        holders.ForEach(world.Locks.Released);
        await Task.WhenAll(locks.Select(held => held.DisposeAsync().AsTask()));
    }

    private async Task PassRoundsAsync(AppProcess process)
    {
        await using var lease = await process.Client.TakeLeaseAsync(Patience);
        var barrier = new DoubleBarrier(process.Client, "/phase", Workers);
        for (var round = 0; round < Rounds; round++)
        {
            _check.Arrived($"entry {round}");
            var place = await barrier.EnterAsync(lease);
            _check.Passed($"entry {round}");
            await process.SleepAsync(world.Seconds(0, 1), default);
            _check.Arrived($"exit {round}");
            await barrier.LeaveAsync(place);
            _check.Passed($"exit {round}");
        }
    }

    /// <summary>Opens barriers only for a moment, when their closing may have left the history.</summary>
    private async Task FlashGatesAsync(AppProcess keeper)
    {
        for (var gate = 0; gate < 4; gate++)
        {
            var path = $"/gate{gate}";
            var barrier = new Barrier(keeper.Client, path);
            await barrier.CloseAsync();
            await keeper.SleepAsync(world.Seconds(0, 3), default);
            var waiter = world.Launch(new() { RequestTimeout = Patience });
            var waiting = world.GuardAsync(new Barrier(waiter.Client, path).WaitAsync());
            _gateWaiters.Add(waiting);
            await keeper.SleepAsync(world.Seconds(0.5, 2), default);
            _check.BeforeOpening(path, waiting, waiter.Machine.Requests);

            // After a fault, the waiter may not have seen the closed barrier yet.
            var isWaiting = waiter.Client.Connection.GetLatestRevision() != default;
            waiter.Machine.Partition(world.Pick(TimeSpan.Zero, world.Seconds(0, 4)));
            await barrier.OpenAsync();
            if (isWaiting)
            {
                world.Count("barriers closed again");
                await barrier.CloseAsync();
            }
        }
    }
}
