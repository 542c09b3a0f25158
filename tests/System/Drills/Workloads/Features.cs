namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Uses every client feature after each fault, and reads large files from the victim.</summary>
internal sealed class Features : Workload
{
    private const int LargeFiles = 24;
    private readonly byte[] _large = new byte[1_000_000];
    private DoozerClient _overOrleans = null!;
    private DoozerClient _overTcp = null!;

    /// <summary>
    /// Returns a fault that gives each node its turn. With another doozerd, the cluster is mixed: a restarted node returns as the
    /// other program, and a wiped one as the first.
    /// </summary>
    public static Fault Restart(Injection injection, string? other) => new($"{injection.Name} a node", async run =>
    {
        var nodes = run.Cluster.Storage;
        var node = nodes[(run.Round.Number + (run.Round.Number / nodes.Count)) % nodes.Count];
        var first = run.Cluster.Setup.Doozerd;
        var switches = injection != Inject.Wipe && node.Program == first;
        node.Program = switches ? other ?? first : first;
        await Fault.InjectAsync(run, Hold.None, (injection, node));
        await node.WaitAsync();
    });

    public override async Task StartAsync()
    {
        _overOrleans = Run.Own(Cluster.ConnectClient());
        _overTcp = Run.Own(Cluster.ConnectClient(isTcp: true));

        // A wiped node must receive these in a snapshot of many chunks.
        Run.Random.NextBytes(_large);
        for (var i = 0; i < LargeFiles; i++)
        {
            await _overTcp.SetAsync($"/large/{i}", _large, Revision.Clobber, Run.Stop);
        }
    }

    public override async Task CheckRoundAsync()
    {
        var victim = Run.Round.Victims[0];
        await using var client = DoozerClient.Connect(DrillCluster.UriOf(victim), new() { SinglePort = true });
        var intact = await client.WalkAsync("/large/*", cancellationToken: Run.Stop)
            .CountAsync(file => file.Value.Span.SequenceEqual(_large), Run.Stop);
        Require.That(intact == LargeFiles, $"{victim} has {intact} of {LargeFiles} large files intact");

        await FeatureTour.UseLibraryAsync(_overOrleans, "/tour/orleans", Run.Stop);
        await FeatureTour.UseLibraryAsync(_overTcp, "/tour/tcp", Run.Stop);
        await FeatureTour.UseCliAsync(DrillCluster.UriOf(victim), Path.Combine(Cluster.Root, "backup"));
        await FeatureTour.UseHttpAsync(Cluster.Storage[0].Plan.Web, Run.Stop);
        Cluster.Storage.ForEach(node => NativeCode.RequireComplete(node.Process.Log, []));
        Run.Print($"  RSS {string.Join(' ', Cluster.Storage.Select(RssMiB))} MiB");
    }

    public override Task<string> FinishAsync() => Task.FromResult("every feature worked after each fault");

    protected override bool Prepare()
    {
        Cluster.Storage[0].Plan = Cluster.Storage[0].Plan with { HasWeb = true };
        return true;
    }

    private static long RssMiB(Member node)
    {
        node.Process.Process.Refresh();
        return node.Process.Process.WorkingSet64 >> 20;
    }
}
