using System.Globalization;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.KeyStore;

namespace Doozer.Cli.Tests;

/// <summary>Tests logs of many pages. The allocations of the whole process are counted, so these tests run alone.</summary>
[Collection(nameof(LogGrowthTests))]
[CollectionDefinition(nameof(LogGrowthTests), DisableParallelization = true)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class LogGrowthTests
{
    [Theory]
    [InlineData(100_000, false)]
    [InlineData(100_000, true)]
    [InlineData(500, true)]
    public async Task Log_TenTimesTheChanges_AllocatesInProportion(int history, bool isVersioned)
    {
        await MeasureAsync(1_000, history, isVersioned);

        long small = await MeasureAsync(3_000, history, isVersioned);
        long large = await MeasureAsync(30_000, history, isVersioned);

        Assert.InRange(large, small, 13 * small);
    }

    [Theory]
    [InlineData(100_000)]
    [InlineData(500)]
    public async Task Log_PurgedAndUnrelatedChangesInBetween_PrintsEachOtherChangeOnce(int history)
    {
        await using GatewayHost host = await GatewayHost.StartAsync(store: new SingleNodeStore(history));
        await RunAsync(host, "versions", "add", "/app");
        var kept = new List<long>();
        for (int number = 0; number < 2_500; number++)
        {
            kept.Add(host.Store.Set($"/app/kept/{number % 7}", "v"));
            host.Store.Set("/app/secret", "v");
            host.Store.Set("/other", "v");
        }

        host.Store.Delete("/app/secret");
        await RunAsync(host, "versions", "purge", "/app/secret", "--force");

        Assert.Equal(kept.OrderDescending(), RevisionsOf(await RunAsync(host, "log", "/app/**")));
    }

    [Theory]
    [InlineData("/app/one/0")]
    [InlineData("/app/one/*")]
    public async Task Versions_FewAmongMany_AreReadWithoutScanningTheOthers(string glob)
    {
        await using GatewayHost host = await GatewayHost.StartAsync(store: new SingleNodeStore(500));
        await RunAsync(host, "versions", "add", "/app");
        var written = new List<long>();
        for (int number = 0; number < 4; number++)
        {
            written.Add(host.Store.Set("/app/one/0", "v"));
            host.Store.Set("/app/other", "v");
        }

        var versions = new StoreVersions(host.Store.Current);
        IEnumerable<DoozerEvent?> scanned = versions.ScanBackward(Glob.Parse(glob), new(written[1]), new(written[2]));

        Assert.Equal([written[2], written[1]], scanned.Select(change => change?.Revision.Value ?? 0));
    }

    private static async Task<long> MeasureAsync(int changes, int history, bool isVersioned)
    {
        await using GatewayHost host = await GatewayHost.StartAsync(store: new SingleNodeStore(history));
        if (isVersioned)
        {
            await RunAsync(host, "versions", "add", "/app");
        }

        long[] written = [.. Enumerable.Range(0, changes).Select(number => host.Store.Set($"/app/{number % 100}/key", "v"))];
        host.Store.Status = host.Store.Status with { OldestRevision = new(Math.Max(1, written[^1] - history)) };
        long before = GC.GetTotalAllocatedBytes(precise: true);
        CommandResult result = await RunAsync(host, "log", "/app/**");
        long allocated = GC.GetTotalAllocatedBytes(precise: true) - before;

        Assert.Equal(written.OrderDescending(), RevisionsOf(result));
        return allocated;
    }

    private static IEnumerable<long> RevisionsOf(CommandResult log) => log.Output.TrimEnd('\n').Split('\n')
        .Select(line => long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));

    private static async Task<CommandResult> RunAsync(GatewayHost host, params string[] args)
    {
        CommandResult result = await CommandRun.OfAsync(["-a", $"doozer:?ca={host.Address}", .. args]);
        Assert.True(result.ExitCode == 0, result.Error);
        return result;
    }
}
