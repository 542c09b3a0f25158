namespace Orleans.Doozer.SystemTests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class BootstrapNodeTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-founder-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    /// <summary>The bootstrap node restarts with its original command line.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task BootstrapNode_RestartedWithAnEmptyDisk_JoinsTheOthers()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        var founder = cluster.Nodes[0];
        var before = (await Programs.RunAsync(Programs.Doozer, ["self"], uri: founder.Uri)).Output;
        Assert.Equal(0, (await Programs.RunAsync(Programs.Doozer, ["add", "/kept"], "x", founder.Uri)).ExitCode);
        await founder.KillAsync();
        cluster.Wipe(0);

        founder = cluster.Nodes[0];
        await founder.StartAsync();

        await Wait.UntilAsync(
            async () => (await Programs.RunAsync(Programs.Doozer, ["get", "/kept"], uri: founder.Uri)).Output == "x", "the node has the cluster's files");
        Assert.NotEqual(before, (await Programs.RunAsync(Programs.Doozer, ["self"], uri: founder.Uri)).Output);
    }

    /// <summary>The node is killed between the first entries of its store.</summary>
    [Fact]
    public async Task BootstrapNode_KilledDuringBootstrap_Resumes()
    {
        await using var founder = new DoozerdProcess(TestPorts.TakeForDoozerd(1)[0], attach: null, Path.Combine(_root, "n0"));
        founder.Start();
        await Wait.UntilAsync(
            () => Task.FromResult(founder.Log.Contains("bootstrapped cluster", StringComparison.Ordinal)),
                "the node bootstraps its cluster");
        await founder.KillAsync();
        await founder.StartAsync();

        var found = await Programs.RunAsync(Programs.Doozer, ["-r", "6", "find", "/ctl"], uri: founder.Uri);
        Assert.Contains("/ctl/name\n", found.Output, StringComparison.Ordinal);
        Assert.Contains("/ctl/cal/0\n", found.Output, StringComparison.Ordinal);
        Assert.Contains("/ctl/ns/local/", found.Output, StringComparison.Ordinal);
    }
}
