namespace Orleans.Doozer.SystemTests;

/// <summary>Checks that the files which SIGKILL leaves are never taken for damage.</summary>
[Collection(ClusterTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class RepeatedKillTests(SharedCluster shared)
{
    [Fact]
    public async Task ThreeNodes_200KillsUnderLoad_RaiseNoAlarm()
    {
        var cluster = await shared.StartAsync();
        await using var load = new CrashLoad([.. cluster.Nodes.Select(node => node.Address)], TimeSpan.FromMilliseconds(5));
        load.Start(writersPerNode: 4);
        var random = new Random(1);

        for (var kills = 0; kills < 200; kills += cluster.Nodes.Count)
        {
            await load.WaitForWritesAsync(random.Next(20, 1500));
            await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
            await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
        }

        await load.StopAsync();
        Assert.Empty(load.Stale);
        Assert.All(cluster.Nodes, node => Assert.DoesNotContain("damaged", node.Log, StringComparison.Ordinal));
        await Judge.RequireKeptAsync([.. cluster.Nodes.Select(node => node.Address)], [.. load.Acknowledged]);
    }
}
