namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Partitions the nodes from one another, so that a watch fails at one node after another and its probe timeout grows. Then the
/// client's probes are lost. Once the network heals, the watch must resume within seconds.
/// </summary>
internal sealed class LostProbeScenario(World world) : Scenario
{
    private const string Path = "/data/x";

    // This is longer than the timeout of any call of a watch, so the client sends its next probes during the partition.
    private static readonly TimeSpan ClientPartition = TimeSpan.FromSeconds(10);
    private Task? _write;

    public override int[] Histories => [1000];

    public override TimeSpan ConvergenceLimit => TimeSpan.FromSeconds(15);

    public override void Start()
    {
        var process = world.Launch(new());
        process.Repeat(() => new WatchUser(world, process).FollowAsync(Path), isEndless: true);
        world.Scheduler.After(TimeSpan.FromSeconds(5), () => world.Network.IsSplit = true);

        // By now the watch has failed more than ten times, and each failure has doubled the timeout.
        world.Scheduler.After(TimeSpan.FromSeconds(25), () =>
        {
            world.Note($"partition {process.Machine.Name}");
            process.Machine.Partition(ClientPartition);
            world.Scheduler.After(ClientPartition, () =>
            {
                world.Network.IsSplit = false;
                _write = world.GuardAsync(process.Client.Transaction().Set(Path, new byte[1]).Delete(Path).CommitAsync());
                world.Heal();
            });
        });
    }

    public override string? FindPending() => _write!.IsCompleted ? null : "the write after the partition has not returned";
}
