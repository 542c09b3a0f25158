namespace Orleans.Doozer.SystemTests;

/// <summary>Tests recovery after two of three nodes lose their disks.</summary>
public sealed class RecoveryDrillTests
{
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Recover_TwoOfThreeDisksAreLost_TheThirdServesAndAnEmptyNodeRejoins()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        Assert.Equal(0, (await Programs.RunAsync(Programs.Doozer, ["add", "/kept"], "x", cluster.Nodes[2].Uri)).ExitCode);
        foreach (var lost in (int[])[0, 1])
        {
            await cluster.Nodes[lost].KillAsync();
            cluster.Wipe(lost);
        }

        // An operator starts the node right after replacing its disk. It discovers the old cluster but cannot copy its state.
        cluster.Nodes[0].Start();
        var status = await Programs.RunAsync(Programs.Doozer, ["status"], uri: cluster.Nodes[2].Uri);
        Assert.Contains($"doozerd -l {cluster.Nodes[2].Address} -a ", status.Output, StringComparison.Ordinal);
        await Wait.UntilAsync(
            () => Task.FromResult(cluster.Nodes[0].Log.Contains("Joined the membership register", StringComparison.Ordinal)), "the node finds the old cluster");
        var self = (await Programs.RunAsync(Programs.Doozer, ["self"], uri: cluster.Nodes[2].Uri)).Output.Trim();
        Assert.Equal(0, await cluster.Nodes[2].StopAsync());

        cluster.Replace(2, "--recover", "--yes", self);
        await cluster.Nodes[2].StartAsync();
        await RequireKeptAsync(cluster.Nodes[2]);
        await RequireKeptAsync(cluster.Nodes[0]);
    }

    private static Task<TimeSpan> RequireKeptAsync(DoozerdProcess node) => Wait.UntilAsync(
        async () => (await Programs.RunAsync(Programs.Doozer, ["get", "/kept"], uri: node.Uri)).Output == "x", $"{node.Address} has the old cluster's files");
}
