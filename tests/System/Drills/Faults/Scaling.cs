namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Scales, replaces and stops a cluster without an operator. Each letter of a zone starts one new node there.</summary>
internal sealed class Scaling(Registers registers)
{
    public const int Nodes = 13;

    private int _started;
    private DoozerClient _client = null!;
    private IDoozerLock _held = null!;

    public Fault[] All =>
    [
        new("start", StartAsync),
        new("take a lock and scale out", async run =>
        {
            _client = run.Own(run.Cluster.ConnectClient(isTcp: true));
            _held = await _client.AcquireLockAsync("drill", run.Stop);
            await AddAsync(run, "b");
        }),
        new("scale out further", run => AddAsync(run, "c")),
        new("scale in", run => StopAsync(run.Shuffle(run.Cluster.Storage[..3])[..2])),
        new("start green", run => AddAsync(run, "aabb")),
        new("stop blue", run => StopAsync(run.Cluster.Storage[..5].Where(node => node.IsRunning))),
        new("add a third zone", run => AddAsync(run, "c")),
        new("lose a zone", LoseZoneAsync),
        new("stop all together", run => RestartAllAsync(run, groupSize: Nodes)),
        new("stop all, one at a time", run => RestartAllAsync(run, groupSize: 1)),
    ];

    /// <summary>Waits until another voter may stop, and the load has continued.</summary>
    public async Task RecoverAsync(DrillRun run)
    {
        await AwaitToleranceAsync(run);
        await registers.WaitForOperationsAsync(20);
    }

    private static Task StopAsync(IEnumerable<Member> members) => Task.WhenAll(members.Select(Inject.StopAsync));

    private static async Task<string> AwaitToleranceAsync(DrillRun run)
    {
        var uri = DrillCluster.UriOf(run.Cluster.Storage.Where(node => node.IsRunning));
        var status = await run.Cluster.RunCliAsync(["status", "--wait", "--timeout", "60s"], uri, seconds: 90);
        foreach (var store in run.Cluster.Storage[0].Plan.OtherStores)
        {
            // The load uses only the default store.
            await run.Cluster.RunCliAsync(["--store", store, "rev"], uri);
        }

        return status;
    }

    private async Task StartAsync(DrillRun run)
    {
        await AddAsync(run, "aab");
        await Task.WhenAll(run.Cluster.Of(Role.Routing).Select(silo => silo.StartAsync()));
    }

    private async Task LoseZoneAsync(DrillRun run)
    {
        var fenced = await _held.Transaction().CommitAsync();
        Require.That(fenced.Succeeded && !_held.Lost.IsCancellationRequested, "the lock was lost");
        await _held.DisposeAsync();
        await _client.DisposeAsync();
        await run.UntilAsync(
            async () => !(await AwaitToleranceAsync(run)).Contains("without zone", StringComparison.Ordinal),
            "any zone may fail");
        var zone = run.Pick(["a", "b"]);
        var lost = run.Cluster.Storage.FindAll(node => node.IsRunning && node.Plan.Zone == zone);
        await Task.WhenAll(lost.Select(node => node.KillAsync()));
        await AddAsync(run, "d");
    }

    private async Task RestartAllAsync(DrillRun run, int groupSize)
    {
        var running = run.Cluster.Silos.FindAll(silo => silo.IsRunning);
        await StopAsync(run.Cluster.Of(Role.Routing));
        foreach (var group in run.Shuffle(running.Intersect(run.Cluster.Storage)).Chunk(groupSize))
        {
            await StopAsync(group);
        }

        await Task.WhenAll(running.Select(silo => silo.StartAsync()));
        await AddAsync(run, "d");
    }

    private Task AddAsync(DrillRun run, string zones)
    {
        var added = run.Cluster.Storage.Slice(_started, zones.Length);
        _started += zones.Length;
        string[] peers = [.. run.Cluster.Storage[.._started].Select(node => node.Plan.Address)];
        run.Cluster.Of(Role.Routing).ForEach(silo => silo.Plan = silo.Plan with { Peers = peers });
        return Task.WhenAll(added.Zip(zones, (node, zone) =>
        {
            node.Plan = node.Plan with { Peers = peers, Zone = $"{zone}" };
            return node.StartAsync();
        }));
    }
}
