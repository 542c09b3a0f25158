using Microsoft.Data.Sqlite;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.SystemTests.Scripts;

namespace Orleans.Doozer.SystemTests;

/// <summary>Damaged nodes that must keep their files. <see cref="DamageDrill"/> covers those that replace themselves.</summary>
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class SelfReplacementTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_OneDamagedAndOneDown_WaitsForThePeerAndReplacesItselfOnlyOnce(bool isEmbedded)
    {
        await using var cluster = await DoozerdCluster.StartAsync(DamageDrill.CreatePlan(isEmbedded));
        var old = await WriteAsync(cluster);
        await cluster.Nodes[1].KillAsync();

        await RestartDamagedAsync(cluster, 0);
        await AssertWaitsAsync(cluster, 0);
        await cluster.StartNodesAsync();

        Assert.NotEqual(old, (await WaitForStatusAsync(cluster, 0, report => report.Votes)).Node);
        await AssertKeptAsync(cluster, 0);

        await RestartDamagedAsync(cluster, 0);
        var exitCode = await cluster.Nodes[0].EndAsync();
        Assert.True(isEmbedded ? exitCode != 0 : exitCode == 2, $"the node exited with {exitCode}");
        Assert.Contains("the disk is probably failing", cluster.Nodes[0].Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_TwoOfThreeDamaged_MovesNothingAndCanBeSalvaged()
    {
        var plan = DamageDrill.CreatePlan(isEmbedded: false);
        await using var cluster = await DoozerdCluster.StartAsync(plan);
        var first = await WriteAsync(cluster);

        await Task.WhenAll(RestartDamagedAsync(cluster, 0), RestartDamagedAsync(cluster, 1));
        await Task.WhenAll(AssertWaitsAsync(cluster, 0), AssertWaitsAsync(cluster, 1));

        Assert.Equal(0, await cluster.Nodes[0].StopAsync());
        await Task.WhenAll(cluster.Nodes.Skip(1).Select(node => node.KillAsync()));
        var dump = await Programs.RunAsync(Programs.Doozerd, ["-d", cluster.DataOf(0), "--dump", "--intact-prefix"]);
        Assert.Contains("/file kept", dump.Output, StringComparison.Ordinal);
        var recovery = await Programs.RunAsync(
            Programs.Doozerd,
            ["recover", "-l", $"{plan.Addresses[0]}", "-a", string.Join(',', plan.Addresses), "-d", cluster.DataOf(0),
                .. plan.Options, "--intact-prefix", "--survivor", cluster.DataOf(1), "--yes", first]);
        Assert.True(recovery.ExitCode == 0, recovery.Error);
        await cluster.Nodes[0].StartAsync();
        await AssertKeptAsync(cluster, 0);
    }

    [UnixFact("deletion of open files")]
    public async Task Run_TwoOfThreeLoseTheirDatabase_KeepServingReadsAndBackups()
    {
        await using var cluster = await DoozerdCluster.StartAsync(DamageDrill.CreatePlan(isEmbedded: false));
        await WriteAsync(cluster);
        int[] damaged = [0, 1];

        Array.ForEach(damaged, index => File.Delete(Path.Combine(cluster.DataOf(index), "journal.db")));

        foreach (var index in damaged)
        {
            await WaitForStatusAsync(
                cluster, index, report => report.Notice.Any(notice => notice.Contains("no majority", StringComparison.Ordinal)));
            await AssertKeptAsync(cluster, index);
        }

        var file = Path.Combine(cluster.Root, "backup");
        var backup = await Programs.RunAsync(Programs.Doozer, ["backup", file], uri: cluster.Nodes[0].Uri);
        Assert.True(backup.ExitCode == 0, backup.Error);
    }

    /// <summary>Writes a file once both stores have their voters, and returns the first node's ID.</summary>
    private static async Task<string> WriteAsync(DoozerdCluster cluster)
    {
        await DamageDrill.WaitForSecondStoreAsync(cluster);
        using var client = new NodeClient(cluster.Nodes[0].Address);
        Assert.Equal(Outcome.Ok, (await client.SetAsync("/file", "kept")).Outcome);
        return (await client.StatusAsync())!.Node;
    }

    /// <summary>Deletes a record whose loss cannot be repaired, but which leaves the log to a salvage.</summary>
    internal static async Task DamageAsync(string directory)
    {
        await using var connection = new SqliteConnection($"Data Source={Path.Combine(directory, "journal.db")};Pooling=False");
        await connection.OpenAsync();
        await using var command = new SqliteCommand("DELETE FROM record WHERE name = 'identity/record-writes'", connection);
        Assert.Equal(1, await command.ExecuteNonQueryAsync());
    }

    private static async Task RestartDamagedAsync(DoozerdCluster cluster, int index)
    {
        await cluster.Nodes[index].KillAsync();
        await DamageAsync(cluster.DataOf(index));
        cluster.Nodes[index].Start();
    }

    private static async Task AssertWaitsAsync(DoozerdCluster cluster, int index)
    {
        await WaitForStatusAsync(
            cluster, index, report => report.Waits.Contains("no majority without it", StringComparison.Ordinal));
        Assert.Empty(Directory.GetDirectories(cluster.DataOf(index)));
    }

    private static async Task AssertKeptAsync(DoozerdCluster cluster, int index)
    {
        using var client = new NodeClient(cluster.Nodes[index].Address);
        Assert.Equal("kept", (await client.GetAsync("/file"))?.Value);
    }

    private static async Task<StatusReport> WaitForStatusAsync(DoozerdCluster cluster, int index, Func<StatusReport, bool> holds)
    {
        var node = cluster.Nodes[index];
        using var client = new NodeClient(node.Address);
        StatusReport? report = null;
        await Wait.UntilAsync(
            async () =>
            {
                Assert.True(node.IsRunning, node.Log);
                report = await client.StatusAsync();
                return report is not null && holds(report);
            },
            $"node {index} reports the expected status");
        return report!;
    }
}
