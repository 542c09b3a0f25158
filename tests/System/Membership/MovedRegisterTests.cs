namespace Orleans.Doozer.SystemTests;

[Trait(Tier.Name, Tier.Scheduled)]
public sealed class MovedRegisterTests
{
    [UnixFact("SIGSTOP")]
    public async Task Follower_PausedWhileTheOnlyAcceptorHandsOver_FindsTheRegisterAndRestarts()
    {
        await using var cluster = await DoozerdCluster.StartAsync(ClusterPlan.OnLoopback(1) with { Options = ["--voters", "1"] });
        var first = cluster.Nodes[0];
        foreach (var port in TestPorts.TakeForDoozerd(2))
        {
            var data = cluster.DataOf(cluster.Nodes.Count);
            cluster.Nodes.Add(new(
                "127.0.0.1", port,
                ["-l", $"127.0.0.1:{port}", "-w", "false", "-d", data, "-a", $"{first.Address}", "--voters", "1"]));
            await cluster.Nodes[^1].StartAsync();
        }

        await Wait.UntilAsync(
            async () => (await Programs.RunAsync(Programs.Doozer, ["-a", first.Uri, "find", "/ctl/node"])).Output
                .Split('\n').Count(path => path.EndsWith("/register", StringComparison.Ordinal)) == 3,
            "all nodes have published their register's address");
        var follower = cluster.Nodes[2];
        follower.Signal("STOP");
        Assert.Equal(0, await first.StopAsync());
        await DoozerdCluster.WaitForVotersAsync([cluster.Nodes[1]]);
        follower.Signal("CONT");

        using var client = new NodeClient(follower.Address, TestTimes.Hang);
        using var successor = new NodeClient(cluster.Nodes[1].Address, TestTimes.Hang);
        var acceptor = (await successor.StatusAsync())!.Node;
        await Wait.UntilAsync(
            async () => (await client.StatusAsync())?.Register.SequenceEqual([acceptor]) == true,
            "the follower finds the register");
        Assert.Equal(0, await follower.StopAsync());
        await follower.StartAsync();
    }
}
