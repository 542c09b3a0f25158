namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Runs a <see cref="CrashLoad"/> on every node. No acknowledged write may be lost, and no read may be stale.</summary>
internal sealed class Files : Workload
{
    private CrashLoad _load = null!;

    public int WritersPerNode { get; init; } = 2;

    /// <summary>Gets the delay after each call, which keeps a long drill from filling the store.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(25);

    public TimeSpan? Timeout { get; init; }

    /// <summary>Gets the number of writes that precede each fault.</summary>
    public int WritesPerRound { get; init; } = 100;

    /// <summary>Gets whether all writes are read back after each fault, and not only at the end.</summary>
    public bool ChecksEachRound { get; init; }

    /// <summary>Gets the number of acknowledged writes.</summary>
    public int Count => _load.Acknowledged.Count;

    public CrashLoad Load => _load;

    /// <summary>Repeats a write until a node acknowledges it, and returns the elapsed time.</summary>
    public static async Task<TimeSpan> WaitForWriteAsync(
        DrillRun run, Member node, string path, TimeSpan attempt, TimeSpan? limit = null)
    {
        using var client = run.Cluster.Connect(node, attempt);
        return await run.UntilAsync(
            async () => (await client.SetAsync(path, "x")).Outcome == Outcome.Ok, $"{node} acknowledges a write", limit);
    }

    public Task WaitForWritesAsync(int more) => _load.WaitForWritesAsync(more, Run.Stop);

    public override Task StartAsync()
    {
        _load = Run.Own(new CrashLoad(Cluster.Addresses, Pause, Timeout) { Identity = Cluster.Identity });
        _load.Start(WritersPerNode);
        return Task.CompletedTask;
    }

    public override Task BeginRoundAsync() => WaitForWritesAsync(WritesPerRound);

    public override Task CheckRoundAsync() => ChecksEachRound ? CheckAsync() : Task.CompletedTask;

    public override async Task<string> FinishAsync()
    {
        await _load.StopAsync();
        await CheckAsync();
        Require.That(_load.Reads > 0, "no read was answered, so none could be stale");
        return $"{Count} acknowledged writes at every node, {_load.Reads} reads not stale";
    }

    private async Task CheckAsync()
    {
        await Judge.RequireKeptAsync(Cluster.Addresses, _load.Acknowledged.ToArray(), Cluster.Identity);
        Judge.RequireFresh(_load);
    }
}
