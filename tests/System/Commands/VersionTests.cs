namespace Orleans.Doozer.SystemTests;

/// <summary>Tests that the versions of a setting survive unrelated writes, a node's replacement and a restore.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class VersionTests
{
    private const string Setting = "/config/shop/Limit";

    [UnixFact("SIGTERM")]
    public async Task Setting_AfterAMillionWritesAReplacedNodeAndARestore_IsTracedAndRolledBack()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        var first = cluster.Nodes[0];
        await DoozerAsync(first, "put", Setting, "good");
        var good = (await DoozerAsync(first, "rev")).Trim();
        await DoozerAsync(first, "put", Setting, "bad");
        var log = await DoozerAsync(first, "log", Setting);
        Assert.Equal(2, log.Split('\n').Count(line => line.Contains('@', StringComparison.Ordinal)));

        await WriteAMillionAsync(cluster);
        Assert.Equal(0, await cluster.Nodes[2].StopAsync());
        cluster.Wipe(2);
        await cluster.Nodes[2].StartAsync();
        var backup = Path.Combine(cluster.Root, "backup");
        await DoozerAsync(first, "backup", backup);
        await RequireRollbackAsync(cluster.Nodes, log, good);

        var port = TestPorts.TakeForDoozerd(1)[0];
        string[] arguments = ["-l", $"127.0.0.1:{port}", "-w", "false", "-d", Path.Combine(cluster.Root, "restored")];
        var restore = await Programs.RunAsync(Programs.Doozerd, ["restore", backup, "--all-stopped", .. arguments]);
        Assert.True(restore.ExitCode == 0, restore.Error);
        await using var restored = new DoozerdProcess("127.0.0.1", port, arguments);
        await restored.StartAsync();
        await RequireRollbackAsync([restored], log, good);
    }

    private static async Task WriteAMillionAsync(DoozerdCluster cluster)
    {
        await using var client = DoozerClient.Connect(cluster.Uri);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async writer =>
        {
            for (var i = 0; i < 1000; i++)
            {
                var transaction = Enumerable.Range(0, 125)
                    .Aggregate(client.Transaction(), (builder, file) => builder.Set($"/busy/{writer}/{file}", new byte[1]));
                Assert.True((await transaction.CommitAsync()).Succeeded);
            }
        }));
    }

    private static async Task RequireRollbackAsync(List<DoozerdProcess> nodes, string log, string revision)
    {
        foreach (var node in nodes)
        {
            Assert.Equal(log, await DoozerAsync(node, "log", Setting));
            Assert.Equal("good", await DoozerAsync(node, "-r", revision, "get", Setting));
            Assert.Equal("Limit\n", await DoozerAsync(node, "-r", revision, "ls", "/config/shop"));
        }

        Assert.Equal($"change {Setting}\n", await DoozerAsync(nodes[^1], "rollback", "/config/shop", "--to", log.Split('\n')[1].Split(' ')[0]));
        Assert.Equal("good", await DoozerAsync(nodes[0], "get", Setting));
    }

    private static async Task<string> DoozerAsync(DoozerdProcess node, params string[] arguments)
    {
        var result = await Programs.RunAsync(Programs.Doozer, arguments, uri: node.Uri);
        Assert.True(result.ExitCode == 0, $"doozer {string.Join(' ', arguments)}: {result.Error}");
        return result.Output;
    }
}
