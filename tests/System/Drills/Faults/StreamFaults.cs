using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The faults of the <c>streams</c> drills. Most meet a backlog, because delivered events cannot be lost.</summary>
internal sealed class StreamFaults(StreamEvents events)
{
    private DrillCluster? _separate;

    public Fault[] OfSilos =>
    [
        new("stop", Inject.Stop, Target.Any(Role.Routing)),
        new("kill", Inject.Kill, Target.Leader),
        new("stop-all", run => RestartAllAsync(run, Inject.Stop)),
        new("kill-all", run => RestartAllAsync(run, Inject.Kill)),
        new("restore", RestoreAsync),
    ];

    public Fault[] OfSeparateCluster =>
    [
        new("kill-leader", async run => await KillNodesAsync(run, [await StoreOf(run).FindLeaderAsync(run.Stop)])),
        new("kill-majority", run => KillNodesAsync(run, run.Shuffle(StoreOf(run).Storage)[..2])),
        new("kill-silo", Inject.Kill, Target.Any(Role.Routing)),
        new("restore", RestoreAsync),
    ];

    public async Task StartWithSeparateClusterAsync(DrillRun run)
    {
        _separate = run.Own(new DrillCluster(new() { Doozerd = run.Cluster.Setup.Doozerd }, Hosts.Doozerd));
        await _separate.StartAsync();
        await _separate.AgreeAsync(TestTimes.Hang, run.Stop);
        run.Cluster.All.ForEach(member => member.Plan = member.Plan with { StreamCluster = _separate.Uri });
        await Recover.StartAllAsync(run);
    }

    /// <summary>Publishes to hanging subscribers until a resource rejects events. Other data must still fit.</summary>
    public Fault Flood(string resource) => new("flood", async run =>
    {
        await events.HoldAsync();
        events.Flood(isOn: true);
        await run.PollAsync(() => run.Cluster.All.TrueForAll(IsRejected), $"the {resource} limit rejects every process's events");
        await using var doozer = run.Cluster.ConnectClient(isTcp: true);
        await Task.WhenAll(Enumerable.Range(0, 10).Select(number => doozer.CreateAsync($"/state/{number}", new byte[10_000])));
        events.Flood(isOn: false);
        events.Release();

        bool IsRejected(Member member) => member.Events(DrillEventKind.CallFailed, run.Round.Injected).Any(
            failure => failure.Value!.Contains("/orleans-stream", StringComparison.Ordinal)
                && failure.Value.Contains($"limited by {resource}", StringComparison.Ordinal));
    });

    /// <summary>Fills the volumes completely, as another program would, while delivered events have to be deleted.</summary>
    public Fault FillDisks => new("fill the disks", async run =>
    {
        await events.HoldAsync();
        var files = run.Cluster.Storage.ConvertAll(node => Path.Combine(node.Plan.Home, "other"));
        foreach (var (node, file) in run.Cluster.Storage.Zip(files))
        {
            await node.RunAsync("sh", ["-c", $"cat /dev/zero > '{file}'; test -s '{file}'"]);
        }

        var filled = Stopwatch.GetTimestamp();
        events.Release();
        await UntilRejectedAsync(run, filled);
        files.ForEach(File.Delete);
    });

    private static Task<TimeSpan> UntilRejectedAsync(DrillRun run, long since) => run.PollAsync(
        () => run.Cluster.All.Exists(member => member.Events(DrillEventKind.CallFailed, since).Any()), "a publication fails");

    private DrillCluster StoreOf(DrillRun run) => _separate ?? run.Cluster;

    private async Task KillNodesAsync(DrillRun run, List<Member> nodes)
    {
        await events.HoldAsync();
        await Task.WhenAll(nodes.Select(node => node.KillAsync()));
        events.Release();
        if (nodes.Count > 1)
        {
            await UntilRejectedAsync(run, Stopwatch.GetTimestamp());
        }

        await StoreOf(run).StartAsync();
        await StoreOf(run).AgreeAsync(TestTimes.Hang, run.Stop);
    }

    private async Task RestartAllAsync(DrillRun run, Injection injection)
    {
        await events.HoldAsync();
        await KillAsync(run, run.Cluster.Of(Role.OrleansClient));
        var backlog = events.ListOwed().Count;
        Require.That(backlog > 0, "the subscribers have no backlog");
        run.Print($"  backlog: {backlog}");
        run.Round.Victims.AddRange(run.Cluster.Silos);
        var stops = Task.WhenAll(run.Cluster.Silos.Select(silo => injection.ApplyAsync(run, silo)));

        // A graceful stop waits for the deliveries that have begun. The events behind them remain.
        events.Release();
        await stops;
        await StartAllAsync(run);
    }

    /// <summary>Restores a backup whose events were delivered and deleted after it, and requires them again.</summary>
    private async Task RestoreAsync(DrillRun run)
    {
        var store = StoreOf(run);
        var backup = Path.Combine(store.Root, $"round{run.Round.Number}.backup");
        await events.HoldAsync();
        var saved = events.ListOwed().FindAll(id => !StreamEvents.IsOfClient(id.Stream));
        await store.RunCliAsync(["backup", "--all", backup]);
        events.Release();
        await events.CheckRoundAsync();

        // The runbook stops the applications first.
        await KillAsync(run, [.. run.Cluster.All.Union(store.All)]);
        events.ExcuseUndelivered();
        var restored = Stopwatch.GetTimestamp();
        store.Storage.ForEach(node => node.Wipe());
        var first = store.Storage[0];
        await first.RunAsync(store.Setup.Doozerd, ["restore", backup, .. NodeCommand.LocationOf(first.Plan)]);
        await first.StartAsync();
        await (_separate?.StartAsync() ?? Task.CompletedTask);
        await StartAllAsync(run);
        Require.That(saved.Count > 0, "the backup has no events");
        await events.UntilDeliveredAsync(saved, restored);
        run.Print($"  the backup's {saved.Count} events arrived again");
    }

    private async Task KillAsync(DrillRun run, List<Member> members)
    {
        run.Round.Victims.AddRange(members);
        await Task.WhenAll(members.Select(member => member.KillAsync()));
        events.ExcuseStoppedClients();
    }

    // The routing silo starts with the storage silos, so that its agents start before the store serves.
    private static async Task StartAllAsync(DrillRun run)
    {
        await Task.WhenAll(run.Cluster.Silos.Where(silo => !silo.IsRunning).Select(silo => silo.StartAsync()));
        await run.Cluster.StartAsync();
    }
}
