namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Keeps up to three processes running, which take locks, lead, watch, write and run a job. Each version has another schedule.
/// </summary>
internal sealed class Deployment(World world)
{
    private readonly AppProcess[] _processes = new AppProcess[world.Random.Next(1, 4)];
    private readonly Dictionary<AppProcess, int> _versions = [];
    private int _version;

    /// <summary>The newest schedule. No two versions have the same text.</summary>
    private Schedule Schedule => Schedule.AtSeconds(_version % 2, 59 - _version, 2 + (_version % 3));

    public void Start()
    {
        for (var slot = 0; slot < _processes.Length; slot++)
        {
            Launch(slot);
        }
    }

    public AppProcess PickProcess() => world.Pick<AppProcess>(_processes);

    public void Upgrade()
    {
        _version++;
        world.Note($"deploy the schedule {Schedule.Plan}");
        Array.ForEach(_processes, Restart);
    }

    public void Restart(AppProcess process)
    {
        if (!process.IsStopping)
        {
            process.Stop(isGraceful: world.Chance(0.7));
            Relaunch(Array.IndexOf(_processes, process));
        }
    }

    public string? FindPending() =>
        _processes.Select(process => process.FindPending()).FirstOrDefault(pending => pending is not null);

    /// <summary>
    /// The process that announces its schedule last wins, so a new version starts only after the old one has exited.
    /// </summary>
    private void Relaunch(int slot) => world.Scheduler.After(world.Seconds(0.1, 4), () =>
    {
        if (_processes[slot].Machine.IsDead && _processes.All(each => each.Machine.IsDead || _versions[each] == _version))
        {
            Launch(slot);
        }
        else
        {
            Relaunch(slot);
        }
    });

    private void Launch(int slot)
    {
        var process = _processes[slot] = world.Launch(new()
        {
            LeaseTime = TimeSpan.FromSeconds(world.Pick(4, 10, 10, 20)),
            RequestTimeout = TimeSpan.FromSeconds(world.Pick(2, 5, 15)),
            SilenceTimeout = TimeSpan.FromSeconds(world.Pick(0.6, 2, 2)),
            PageSize = world.Pick(2, 1000),
        });
        _versions[process] = _version;
        world.Jobs.FinalPlan = Schedule.Plan;
        new JobUser(world, process, () => world.Seconds(0.01, world.Pick(0.1, 3))).Start([("report", Schedule)]);

        var (locks, watches) = (new LockUser(world, process), new WatchUser(world, process));
        process.Repeat(locks.UseAsync);
        process.Repeat(locks.UseAsync);
        process.Repeat(watches.WriteAsync);
        process.Repeat(watches.WatchBrieflyAsync);
        process.Repeat(() => watches.FollowAsync(world.Pick<string>(WatchUser.Globs)), isEndless: true);
        process.Repeat(() => watches.FollowStatesAsync(world.Pick<string>(WatchUser.Globs)), isEndless: true);
        if (world.Chance(0.6))
        {
            process.Repeat(locks.LeadAsync, isEndless: true);
        }
    }
}
