using Microsoft.Data.Sqlite;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.SystemTests.Drills;

namespace Orleans.Doozer.SystemTests;

/// <summary>Damaged nodes that must keep their files. The drill <c>damage</c> covers those that replace themselves.</summary>
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class SelfReplacementTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_OneDamagedAndOneDown_WaitsForThePeerAndReplacesItselfOnlyOnce(bool isEmbedded)
    {
        await using var cluster = CreateCluster(isEmbedded);
        using var logs = new FailureLogs(cluster.Root);
        var old = await WriteAsync(cluster);
        await cluster.Storage[1].KillAsync();

        await RestartDamagedAsync(cluster, 0);
        await AssertWaitsAsync(cluster, 0);
        await StartAsync(cluster);

        Assert.NotEqual(old, (await WaitForStatusAsync(cluster, 0, report => report.Votes)).Node);
        await AssertKeptAsync(cluster, 0);

        await RestartDamagedAsync(cluster, 0);
        var exitCode = await cluster.Storage[0].EndAsync();
        Assert.True(isEmbedded ? exitCode != 0 : exitCode == 2, $"the node exited with {exitCode}");
        Assert.Contains("the disk is probably failing", cluster.Storage[0].Process.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_TwoOfThreeDamaged_MovesNothingAndCanBeSalvaged()
    {
        await using var cluster = CreateCluster(isEmbedded: false);
        using var logs = new FailureLogs(cluster.Root);
        var first = await WriteAsync(cluster);

        await Task.WhenAll(RestartDamagedAsync(cluster, 0), RestartDamagedAsync(cluster, 1));
        await Task.WhenAll(AssertWaitsAsync(cluster, 0), AssertWaitsAsync(cluster, 1));

        Assert.Equal(0, await cluster.Storage[0].StopAsync());
        await Task.WhenAll(cluster.Storage.Skip(1).Select(node => node.KillAsync()));
        var dump = await Programs.RunAsync(Programs.Doozerd, ["-d", cluster.Storage[0].Plan.Data, "--dump", "--intact-prefix"]);
        Assert.Contains("/file kept", dump.Output, StringComparison.Ordinal);
        var survivor = cluster.Storage[0];
        await survivor.RunAsync(
            Programs.Doozerd,
            ["recover", .. NodeCommand.LocationOf(survivor.Plan), "--replace-damaged", "--intact-prefix",
                "--survivor", cluster.Storage[1].Plan.Data, "--yes", first]);
        await cluster.Storage[0].StartAsync();
        await AssertKeptAsync(cluster, 0);
    }

    [UnixFact("deletion of open files")]
    public async Task Run_TwoOfThreeLoseTheirDatabase_KeepServingReadsAndBackups()
    {
        await using var cluster = CreateCluster(isEmbedded: false);
        using var logs = new FailureLogs(cluster.Root);
        await WriteAsync(cluster);
        int[] damaged = [0, 1];

        Array.ForEach(damaged, index => File.Delete(Path.Combine(cluster.Storage[index].Plan.Data, "journal.db")));

        foreach (var index in damaged)
        {
            await WaitForStatusAsync(
                cluster, index, report => report.Notice.Any(notice => notice.Contains("no majority", StringComparison.Ordinal)));
            await AssertKeptAsync(cluster, index);
        }

        var file = Path.Combine(cluster.Root, "backup");
        var backup = await Programs.RunAsync(Programs.Doozer, ["backup", file], uri: cluster.Storage[0].Process.Uri);
        Assert.True(backup.ExitCode == 0, backup.Error);
    }

    private static DrillCluster CreateCluster(bool isEmbedded) =>
        new(new() { Node = new() { ReplacesDamaged = true } }, (isEmbedded ? Hosts.Embedded : Hosts.Doozerd) | Hosts.SecondStore);

    private static async Task StartAsync(DrillCluster cluster)
    {
        await cluster.StartAsync();
        await cluster.AgreeAsync(TestTimes.Hang, CancellationToken.None);
    }

    /// <summary>Writes a file once both stores have their voters, and returns the first node's ID.</summary>
    private static async Task<string> WriteAsync(DrillCluster cluster)
    {
        await StartAsync(cluster);
        using var client = new NodeClient(cluster.Storage[0].Address);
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

    private static async Task RestartDamagedAsync(DrillCluster cluster, int index)
    {
        await cluster.Storage[index].KillAsync();
        await DamageAsync(cluster.Storage[index].Plan.Data);
        cluster.Storage[index].Start();
    }

    private static async Task AssertWaitsAsync(DrillCluster cluster, int index)
    {
        await WaitForStatusAsync(
            cluster, index, report => report.Waits.Contains("no majority without it", StringComparison.Ordinal));
        Assert.Empty(Directory.GetDirectories(cluster.Storage[index].Plan.Data));
    }

    private static async Task AssertKeptAsync(DrillCluster cluster, int index)
    {
        using var client = new NodeClient(cluster.Storage[index].Address);
        Assert.Equal("kept", (await client.GetAsync("/file"))?.Value);
    }

    private static async Task<StatusReport> WaitForStatusAsync(DrillCluster cluster, int index, Func<StatusReport, bool> holds)
    {
        var node = cluster.Storage[index];
        using var client = new NodeClient(node.Address);
        StatusReport? report = null;
        await Wait.UntilAsync(
            async () =>
            {
                Assert.True(node.IsRunning, node.Process.Log);
                report = await client.StatusAsync();
                return report is not null && holds(report);
            },
            $"node {index} reports the expected status");
        return report!;
    }
}
