namespace Orleans.Doozer.SystemTests;

/// <summary>Measures the write outage when the leader is killed or stopped gracefully.</summary>
internal static class Failover
{
    // These writes warm up the nodes for a few seconds, so that results are comparable with other systems.
    private const int FirstWrites = 20_000;

    public static async Task RunAsync(int rounds, bool inOrder)
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        await using var load = new CrashLoad([.. cluster.Nodes.Select(node => node.Address)]);
        load.Start(writersPerNode: 4);
        await load.WaitForWritesAsync(FirstWrites);
        var gaps = new List<double>();
        for (var round = 1; round <= rounds; round++)
        {
            await load.WaitForWritesAsync(1000);
            load.ResetGap();
            var leader = await cluster.FindLeaderAsync();
            await (inOrder ? cluster.Nodes[leader].StopAsync() : cluster.Nodes[leader].KillAsync());
            await load.WaitForWritesAsync(1000);
            gaps.Add(load.LongestGap.TotalMilliseconds);
            Console.WriteLine($"round {round}: node {leader} {(inOrder ? "stopped" : "killed")}, longest gap {gaps[^1]:0} ms");
            cluster.Nodes[leader].Start();
            await cluster.Nodes[leader].WaitAsync();
        }

        gaps.Sort();
        Console.WriteLine(
            $"median {gaps[gaps.Count / 2]:0} ms, worst {gaps[^1]:0} ms; {load.Acknowledged.Count} writes acknowledged, {load.Stale.Count} stale reads");
    }
}
