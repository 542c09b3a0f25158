namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Runs two jobs in three processes that are killed, paused, partitioned and restarted, sometimes with another schedule, while
/// the cluster has outages. A run may outlast its lease's TTL and its next due time.
/// </summary>
internal class JobFailoverScenario(World world) : Scenario
{
    private static readonly TimeSpan LongestFault = TimeSpan.FromSeconds(40);
    private readonly AppProcess[] _processes = new AppProcess[3];

    // A job that runs each minute may have to finish an interrupted run first.
    public override TimeSpan ConvergenceLimit => TimeSpan.FromSeconds(180);

    protected World World => world;

    protected virtual TimeSpan Duration => TimeSpan.FromMinutes(15);

    /// <summary>The schedules of the application's two versions.</summary>
    protected virtual Schedule[] Versions => [Schedule.EveryTenSeconds, Schedule.EveryMinute];

    public override void Start()
    {
        for (var slot = 0; slot < _processes.Length; slot++)
        {
            Launch(slot);
        }

        world.Network.Trouble = 0.002;
        for (var at = Draw(LongestFault); at < Duration; at += Draw(LongestFault))
        {
            world.Scheduler.After(at, Inject);
        }

        world.Scheduler.After(Duration + LongestFault, world.Heal);
    }

    protected virtual JobUser CreateUser(AppProcess process) => new(world, process, () => Draw(TimeSpan.FromSeconds(20)));

    private void Launch(int slot)
    {
        var process = _processes[slot] = JobUser.Launch(world);
        CreateUser(process).Start([("a", Versions[0]), ("b", world.Pick<Schedule>(Versions))]);
    }

    private void Inject()
    {
        var slot = world.Random.Next(_processes.Length);
        var (process, time) = (_processes[slot], Draw(LongestFault));
        world.Count("faults");
        switch (world.Random.Next(6))
        {
            case 0:
                world.Note($"pause all nodes for {time.TotalSeconds / 2:0.000} s");
                Array.ForEach(world.Nodes, node => node.Process.Machine.Pause(time / 2));
                break;
            case 1 or 2 when !process.IsStopping:
                process.Stop(isGraceful: false);
                world.Scheduler.After(time, () => Launch(slot));
                break;
            case 3:
                world.Note($"partition {process.Machine.Name} for {time.TotalSeconds:0.000} s");
                process.Machine.Partition(time);
                break;
            default:
                world.Note($"pause {process.Machine.Name} for {time.TotalSeconds:0.000} s");
                process.Machine.Pause(time);
                break;
        }
    }

    /// <summary>Returns a random duration up to a maximum, biased toward short ones.</summary>
    private TimeSpan Draw(TimeSpan longest) => longest * (world.Random.NextDouble() * world.Random.NextDouble());
}
