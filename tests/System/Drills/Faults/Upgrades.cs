using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Upgrades doozerd node by node, and rolls one node back on the way. If the release cannot read timestamps, the store records
/// none until the last node is upgraded.
/// </summary>
/// <param name="last">The release's doozerd.</param>
/// <param name="files">The load whose writes must be kept.</param>
/// <param name="callers">The load of which no call may fail.</param>
internal sealed class Upgrades(string last, Files files, Callers callers)
{
    private DoozerClient _client = null!;
    private bool _readsTimes;

    public Fault[] All =>
    [
        new("call the release", CallReleaseAsync),
        Replace(0, isNew: true), Replace(1, isNew: true), Replace(0, isNew: false),
        Replace(0, isNew: true), Replace(2, isNew: true),
        new("call the new version", async run =>
        {
            await run.UntilAsync(async () => await GetTimeAsync(run) is not null, "the store keeps times");
            await files.WaitForWritesAsync(100);
        }),
    ];

    public Task StartAsync(DrillRun run)
    {
        run.Cluster.Storage.ForEach(node => node.Program = last);
        return Recover.StartAllAsync(run);
    }

    private async Task CallReleaseAsync(DrillRun run)
    {
        await callers.WaitForWritesAsync();
        _client = run.Own(run.Cluster.ConnectClient());
        var result = await Programs.RunAsync(
            Programs.Doozer, ["--store", "other", "put", "/misplaced", "1"], uri: run.Cluster.Uri);
        Require.That(
            result.ExitCode != 0 && await _client.GetAsync("/misplaced", cancellationToken: run.Stop) is null,
            "a released node accepted a write for another store");
        _readsTimes = await _client.WalkAsync($"/ctl/node/*/{StoreFormat.FileName}", cancellationToken: run.Stop)
            .AnyAsync(file => StoreFormat.Parse(file.Text) >= StoreFormat.Stamps, run.Stop);
    }

    private Fault Replace(int index, bool isNew) => new($"{(isNew ? "upgrade" : "roll back")} node {index + 1}", async run =>
    {
        Require.That(_readsTimes || await GetTimeAsync(run) is null, "the store has a time while a node is old");
        var node = run.Cluster.Storage[index];
        await node.StopAsync();
        node.Program = isNew ? run.Cluster.Setup.Doozerd : last;
        await node.StartAsync();
        await run.Cluster.AgreeAsync(TestTimes.Hang, run.Stop);
        var figures = callers.Take();
        run.Print($"  {node} has version {node.Status!.Version}; meanwhile {figures}");
        Require.That(figures is { Errors: 0, Writes.Length: > 0 }, $"calls failed: {figures}; last error: {callers.LastError}");
    });

    /// <summary>Returns the store's time, or null while some node cannot read timestamps.</summary>
    private async Task<DateTimeOffset?> GetTimeAsync(DrillRun run)
    {
        try
        {
            return await _client.GetTimeAsync(run.Stop);
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.UnknownVerb)
        {
            return null;
        }
    }
}
