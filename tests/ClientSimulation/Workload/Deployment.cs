namespace Orleans.Doozer.ClientSimulation;

/// <summary>Keeps the application's processes running. Each version has another job schedule.</summary>
internal sealed class Deployment(World world)
{
    private readonly AppProcess[] _processes = new AppProcess[world.Random.Next(1, 4)];
    private int _started;

    public int Version { get; private set; }

    /// <summary>The newest schedule. No two versions have the same text.</summary>
    public string Cron => $"{Version % 2}-{59 - Version}/{2 + (Version % 3)} * * * * *";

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
        Version++;
        world.Note($"deploy the schedule {Cron}");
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

    public void KillAll() => Array.ForEach(_processes, process => process.Machine.Kill());

    public string? FindPending() =>
        _processes.Select(process => process.FindPending()).FirstOrDefault(pending => pending is not null);

    /// <summary>
    /// The process that announces its schedule last wins, so a new version starts only after the old one has exited.
    /// </summary>
    private void Relaunch(int slot) => world.Scheduler.After(world.Seconds(0.1, 4), () =>
    {
        if (_processes[slot].Machine.IsDead && _processes.All(process => process.Machine.IsDead || process.Version == Version))
        {
            Launch(slot);
        }
        else
        {
            Relaunch(slot);
        }
    });

    private void Launch(int slot) => _processes[slot] = new(world, $"app{++_started}", Version, Cron);
}
