namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Runs contended locks, a double barrier and two jobs while an operator ends leases and controls the jobs, and instances are
/// replaced. Every wait must end after the faults, even if a job stays paused.
/// </summary>
internal sealed class OperatorScenario(World world) : Scenario
{
    private const int BarrierMembers = 2;
    private static readonly string[] Jobs = ["a", "b"];
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestFault = TimeSpan.FromSeconds(10);
    private readonly AppProcess[] _instances = new AppProcess[2];
    private readonly List<Task> _members = [];

    public override void Start()
    {
        Array.ForEach(Jobs, world.Turns.Register);
        for (var slot = 0; slot < _instances.Length; slot++)
        {
            Launch(slot);
        }

        var console = world.Launch(new());
        var commands = new Operator(world, console);
        console.Repeat(commands.EndLeaseAsync);
        foreach (var job in Jobs)
        {
            console.Repeat(() => commands.ControlAsync(job));
            console.Repeat(() => RunJobAsync(console, job));
        }

        _members.Add(world.GuardAsync(PassBarrierAsync()));
        world.Network.Trouble = world.Pick(0, 0, 0.01);
        for (var fault = 0; fault < 4; fault++)
        {
            world.Scheduler.After(world.Seconds(1, Duration.TotalSeconds), Inject);
        }

        world.Scheduler.After(Duration, world.Heal);
    }

    public override string? FindPending()
    {
        var running = world.Processes.Where(process => !process.Machine.IsDead).Union(_instances);
        if (running.Select(process => process.FindPending()).FirstOrDefault(each => each is not null) is { } pending)
        {
            return pending;
        }

        // The last member arrives after the operator has finished, because a member cannot rejoin a round that has ended.
        if (_members.Count < BarrierMembers && world.WallTime - world.HealedAt > LongestFault * 2)
        {
            _members.Add(world.GuardAsync(PassBarrierAsync()));
        }

        return _members.Count(member => member.IsCompleted) == BarrierMembers ? null : "a process is still blocked at a barrier";
    }

    private void Launch(int slot)
    {
        var process = JobUser.Launch(world);
        _instances[slot] = process;
        new JobUser(world, process, () => world.Seconds(0.01, 6)) { FailureRate = 0.3 }
            .Start([.. Jobs.Select(job => (job, Schedule.EveryTenSeconds))]);
        var locks = new LockUser(world, process);
        for (var user = 0; user < 5; user++)
        {
            process.Repeat(locks.UseAsync);
        }
    }

    private void Inject()
    {
        var slot = world.Random.Next(_instances.Length);
        world.Count("faults");
        if (world.Chance(0.15))
        {
            var time = world.Seconds(1, LongestFault.TotalSeconds);
            world.Note($"pause all nodes for {time.TotalSeconds:0.000} s");
            Array.ForEach(world.Nodes, node => node.Process.Machine.Pause(time));
        }
        else if (!_instances[slot].IsStopping)
        {
            _instances[slot].Stop(isGraceful: world.Chance(0.8));
            world.Scheduler.After(world.Seconds(0, 3), () => Launch(slot));
        }
    }

    private async Task RunJobAsync(AppProcess process, string job)
    {
        await process.SleepAsync(world.Seconds(0, 10), process.Stopping);
        if (world.Log.State.Stat(JobFiles.StateOf(job)).Exists)
        {
            await process.Client.RunJobAsync(job);
            world.Count("awaited runs");
        }
    }

    private async Task PassBarrierAsync()
    {
        var process = world.Launch(new() { RequestTimeout = TimeSpan.FromHours(1) });
        var barrier = new DoubleBarrier(process.Client, "/phase", BarrierMembers);
        while (true)
        {
            await using var lease = await process.Client.TakeLeaseAsync(TimeSpan.FromSeconds(10));
            try
            {
                var place = await barrier.EnterAsync(process.Bugs.Apply(lease));
                if (_members.Count < BarrierMembers)
                {
                    world.Fail(nameof(OperatorScenario), "a process passed the barrier before all had arrived");
                }

                await barrier.LeaveAsync(place);
                return;
            }
            catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LeaseEnded)
            {
                world.Count("barrier entries that ended");
            }
        }
    }
}
