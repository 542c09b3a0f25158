namespace Orleans.Doozer.SystemTests;

/// <summary>Tests recovery after two of three nodes lose their disks.</summary>
public sealed class RecoveryDrillTests
{
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task Recover_TwoOfThreeDisksAreLost_TheThirdServesAndAnEmptyNodeRejoins() => RecoverAsync(oldDisksReturn: false);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Recover_OldMajorityReturns_IsFenced() => RecoverAsync(oldDisksReturn: true);

    private static async Task RecoverAsync(bool oldDisksReturn)
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        Assert.Equal(0, (await Programs.RunAsync(Programs.Doozer, ["add", "/kept"], "x", cluster.Nodes[2].Uri)).ExitCode);
        foreach (var lost in (int[])[0, 1])
        {
            await cluster.Nodes[lost].KillAsync();
            Directory.Move(cluster.DataOf(lost), cluster.DataOf(lost) + "-old");
        }

        // An operator starts the node right after replacing its disk. It discovers the old cluster but cannot copy its state.
        cluster.Nodes[0].Start();
        var status = await Programs.RunAsync(Programs.Doozer, ["status"], uri: cluster.Nodes[2].Uri);
        Assert.Contains($"doozerd recover -l {cluster.Nodes[2].Address} -a ", status.Output, StringComparison.Ordinal);
        await Wait.UntilAsync(
            () => Task.FromResult(cluster.Nodes[0].Log.Contains("Joined the membership register", StringComparison.Ordinal)), "the node finds the old cluster");
        var self = (await Programs.RunAsync(Programs.Doozer, ["self"], uri: cluster.Nodes[2].Uri)).Output.Trim();
        Assert.Equal(0, await cluster.Nodes[2].StopAsync());

        var recovery = await cluster.RunCommandAsync(2, "recover", "--yes", self);
        Assert.True(recovery.ExitCode == 0, recovery.Error);
        await cluster.Nodes[2].StartAsync();
        await RequireKeptAsync(cluster.Nodes[2]);
        await RequireKeptAsync(cluster.Nodes[0]);
        if (!oldDisksReturn)
        {
            return;
        }

        // The old disks reappear. While the new cluster is down, their nodes cannot learn that their cluster is superseded.
        await cluster.Nodes[0].KillAsync();
        await cluster.Nodes[2].KillAsync();
        foreach (var lost in (int[])[0, 1])
        {
            cluster.Wipe(lost);
            Directory.Move(cluster.DataOf(lost) + "-old", cluster.DataOf(lost));
            cluster.Nodes[lost].Start();
        }

        await Task.WhenAll(cluster.Nodes[0].WaitAsync(), cluster.Nodes[1].WaitAsync());
        cluster.Nodes[2].Start();
        foreach (var old in (int[])[0, 1])
        {
            Assert.Equal(1, await cluster.Nodes[old].EndAsync());
            Assert.Matches("is fenced: .*replaced by a recovery", cluster.Nodes[old].Log);
        }

        // A node that has learned this remembers it without contacting a peer.
        await cluster.Nodes[2].KillAsync();
        cluster.Nodes[0].Start();
        Assert.Equal(1, await cluster.Nodes[0].EndAsync());
    }

    private static Task<TimeSpan> RequireKeptAsync(DoozerdProcess node) => Wait.UntilAsync(
        async () => (await Programs.RunAsync(Programs.Doozer, ["get", "/kept"], uri: node.Uri)).Output == "x", $"{node.Address} has the old cluster's files");
}
