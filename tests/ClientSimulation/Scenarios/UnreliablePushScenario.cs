namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Writes watched files in bursts, while the pages that nodes push over Orleans are lost, repeated and reordered. Each burst has
/// a new watcher, because a client polls after a loss.
/// </summary>
internal sealed class UnreliablePushScenario(World world) : Scenario
{
    private const int MinBursts = 4;
    private const int MaxBursts = 100;

    // This outlasts a watch's request, so only the reply can reveal that the last page of a burst is missing.
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    public override int[] Histories => [1000];

    public override bool PushesOverOrleans(int seed) => true;

    public override void Start() => _ = world.GuardAsync(WriteAsync(world.Launch(new())));

    public override void Verify()
    {
        if (!world.Network.PageFaults.HaveAllOccurred)
        {
            world.Fail(nameof(Scenario), $"the nodes pushed too few pages in {MaxBursts} bursts for every fault to occur");
        }
    }

    private async Task WriteAsync(AppProcess process)
    {
        var writer = new WatchUser(world, process);
        var faults = world.Network.PageFaults;
        faults.Probability = 0.3;
        for (var burst = 0; burst < MaxBursts && (burst < MinBursts || !faults.HaveAllOccurred); burst++)
        {
            var watcher = world.Launch(new());
            watcher.Repeat(() => new WatchUser(world, watcher).FollowAsync("/data/**"), isEndless: true);
            await process.SleepAsync(Silence, process.Stopping);

            // The longest burst exceeds the pages of one request.
            for (var writes = world.Pick(1, 5, 40); writes > 0; writes--)
            {
                await writer.WriteAsync();
            }
        }

        world.Heal();
    }
}
