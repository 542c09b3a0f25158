using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Upgrades doozerd node by node, and rolls one node back on the way. The store keeps the release's format until the last node is
/// upgraded.
/// </summary>
/// <param name="last">The release's doozerd.</param>
/// <param name="files">The load whose writes must be kept.</param>
/// <param name="callers">The load of which no call may fail.</param>
internal sealed class Upgrades(string last, Files files, Callers callers)
{
    private int? _releasedFormat;

    public Fault[] All =>
    [
        new("call the release", async run =>
        {
            await callers.WaitForWritesAsync();
            _releasedFormat = await WaitForFormatAsync(run);
        }),
        Replace(0, isNew: true), Replace(1, isNew: true), Replace(0, isNew: false),
        Replace(0, isNew: true), Replace(2, isNew: true),
        new("call the new version", async run =>
        {
            await WaitForNewestFormatAsync(run);
            await files.WaitForWritesAsync(100);
        }),
    ];

    /// <summary>Waits until all storage nodes vote, and returns the store's format.</summary>
    public static async Task<int> WaitForFormatAsync(DrillRun run)
    {
        int? format = null;
        await run.UntilAsync(async () => (format = await ReadFormatAsync(run)) is not null, "all nodes vote");
        return format!.Value;
    }

    public static Task WaitForNewestFormatAsync(DrillRun run) => run.UntilAsync(
        async () => await ReadFormatAsync(run) == StoreFormat.Newest, $"the store has format {StoreFormat.Newest}");

    public Task StartAsync(DrillRun run)
    {
        run.Cluster.Storage.ForEach(node => node.Program = last);
        return Recover.StartAllAsync(run);
    }

    /// <summary>
    /// Returns the lowest format of the voters, or null unless all storage nodes vote. It uses only the original protocol's GET,
    /// which every version serves.
    /// </summary>
    private static async Task<int?> ReadFormatAsync(DrillRun run)
    {
        using var client = run.Cluster.Connect(run.Cluster.Storage[0]);
        var formats = new List<int>();
        for (var slot = 0; slot < run.Cluster.Storage.Count; slot++)
        {
            if (await client.GetAsync($"/ctl/cal/{slot}") is not { Value.Length: > 0 } voter
                || await client.GetAsync($"/ctl/node/{voter.Value}/{StoreFormat.FileName}") is not { } file)
            {
                return null;
            }

            formats.Add(StoreFormat.Parse(file.Value));
        }

        return formats.Min();
    }

    private Fault Replace(int index, bool isNew) => new($"{(isNew ? "upgrade" : "roll back")} node {index + 1}", async run =>
    {
        var format = await WaitForFormatAsync(run);
        Require.That(format == _releasedFormat, $"the store has format {format} while a node reads only {_releasedFormat}");
        var node = run.Cluster.Storage[index];
        await node.StopAsync();
        node.Program = isNew ? run.Cluster.Setup.Doozerd : last;
        await node.StartAsync();
        await run.Cluster.AgreeAsync(TestTimes.Hang, run.Stop);
        var figures = callers.Take();
        run.Print($"  {node} has version {node.Status!.Version}; meanwhile {figures}");
        Require.That(figures is { Errors: 0, Writes.Length: > 0 }, $"calls failed: {figures}; last error: {callers.LastError}");
    });
}
