using Microsoft.Data.Sqlite;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Embedded silos whose journals have damaged decided data.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DiskRepairTests
{
    private const int Files = 30;
    private const string DamageSnapshot = "UPDATE snapshot SET checksum = ~checksum";

    [Fact]
    public async Task Start_EveryNodeHasOtherDamage_RepairsWithoutALeaderAndStaysRepaired()
    {
        await using var cluster = await StartWithFilesAsync();
        int[] all = [0, 1, 2];
        var directories = Array.ConvertAll(all, index => DirectoryOf(cluster, index));
        foreach (var index in all)
        {
            await cluster.StopNodeAsync(index);
        }

        Damage(directories[0], DamageSnapshot);
        Damage(directories[1], "DELETE FROM log WHERE instr(batch, CAST('value 10.' AS BLOB))");
        Damage(directories[2], "UPDATE log SET round = -1 WHERE instr(batch, CAST('value 20.' AS BLOB))");
        await Task.WhenAll(all.Select(cluster.StartNodeAsync));

        await cluster.UntilAsync(() => cluster.Nodes.All(node => node.Store.Status.Repairs > 0), "not all nodes were repaired");
        Assert.Equal([1, 1, 1], cluster.Nodes.Select(node => node.Store.Status.Repairs));
        var notices = StatusReports.Of(cluster.Node(0).Store.Status).Notice;
        Assert.Contains(notices, notice => notice.Contains("has repaired damaged data", StringComparison.Ordinal));
        foreach (var index in all)
        {
            await AssertHasAllFilesAsync(cluster, index);
        }

        var restarted = await cluster.RestartNodeAsync(0);
        Assert.True(restarted.Store.Status is { HasJoined: true, Repairs: 0 });
        await AssertHasAllFilesAsync(cluster, 0);
    }

    [Fact]
    public async Task Join_EveryRunningNodeHasADamagedSnapshot_GetsOneFromMemory()
    {
        await using var cluster = await StartWithFilesAsync();
        foreach (var node in cluster.Nodes)
        {
            Damage(DirectoryOf(cluster, node.Index), DamageSnapshot);
        }

        var added = await cluster.AddNodeAsync(votes: false);

        await AssertHasAllFilesAsync(cluster, added.Index);
        Assert.All(cluster.Nodes, node => Assert.True(node.Store.Status.CanWrite));
        Assert.Contains(cluster.Nodes, node => node.Store.Status.Repairs > 0);
    }

    private static async Task<DoozerTestCluster> StartWithFilesAsync()
    {
        var cluster = await TestCluster.StartAsync(3, options => options.OnDisk = true, default);
        for (var i = 0; i < Files; i++)
        {
            await cluster.Client.SetAsync($"/k/{i}", $"value {i}.", Revision.Clobber);
        }

        await Task.WhenAll(cluster.Nodes.Select(node => AssertHasAllFilesAsync(cluster, node.Index)));
        return cluster;
    }

    private static async Task AssertHasAllFilesAsync(DoozerTestCluster cluster, int index) =>
        Assert.Equal(Files, (await cluster.ClientOf(index).ListAsync("/k")).Count);

    private static string DirectoryOf(DoozerTestCluster cluster, int index) =>
        cluster.GetService<NodeIdentity>(index).Directory!.Path;

    private static void Damage(string directory, string sql)
    {
        using var connection = new SqliteConnection($"Data Source={Path.Combine(directory, "journal.db")};Pooling=False");
        connection.Open();
        using var command = new SqliteCommand(sql, connection);
        Assert.True(command.ExecuteNonQuery() > 0);
    }
}
