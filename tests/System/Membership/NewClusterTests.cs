using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests a node with a replaced disk that starts without the node list while its peers are down.</summary>
public sealed class NewClusterTests
{
    [Theory]
    [InlineData(true, null, true)]
    [InlineData(false, null, false)]
    [InlineData(false, 23, true)]
    [InlineData(true, 25, false)]
    public void WhenClaimed_ByAnotherCluster_FencesOnlyANewOne(bool isNew, int? hours, bool expected)
    {
        var time = new FakeTimeProvider();
        var founder = NodeId.Parse("FOUNDER");
        var store = StateMachine.CreateGenesis(
            [.. ControlFiles.Genesis("local", founder, "db1:8046", "host", ""), new(null, WriteKind.Set, ControlFiles.NodeFile(founder, "writable"), "true"u8.ToArray(), Revision.Clobber)], new(), timeMs: time.GetUtcNow().ToUnixTimeMilliseconds());
        time.Advance(TimeSpan.FromHours(hours ?? 0));
        var self = new NodeFacts(new(ClusterIncarnation.Parse("own"), 1, IsSoleAcceptor: true, HasQuorum: true), "db1:23046", [])
        {
            Age = Server.ClusterAge.Of(hours is null ? null : store.Current, isNew, time),
        };

        Assert.Equal(expected, IdentityRules.WhenClaimed(self,
            ClusterIncarnation.Parse("other")).Outcome == IdentityOutcome.Fence);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Doozerd_BootstrapsWhileItsPeersAreDown_YieldsToThemAndKeepsItsData()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        Assert.Equal(0, (await Programs.RunAsync(Programs.Doozer, ["add", "/old"], "x", cluster.Uri)).ExitCode);
        foreach (var node in cluster.Nodes)
        {
            await node.KillAsync();
        }

        cluster.Wipe(2);
        await using var forgetful = new DoozerdProcess(cluster.Nodes[2].Port, attach: null, cluster.DataOf(2));
        await forgetful.StartAsync();
        Assert.Equal(0, (await Programs.RunAsync(Programs.Doozer, ["add", "/new"], "y", forgetful.Uri)).ExitCode);

        await Task.WhenAll(cluster.Nodes[0].StartAsync(), cluster.Nodes[1].StartAsync());

        Assert.Equal("x", (await Programs.RunAsync(Programs.Doozer, ["get", "/old"], uri: cluster.Uri)).Output);
        Assert.Equal(1, await forgetful.EndAsync());
        Assert.Matches("new, empty data directory.*list of all nodes", forgetful.Log);
        Assert.Contains("/new", (await Programs.RunAsync(Programs.Doozerd, ["-d", cluster.DataOf(2), "--dump"])).Output, StringComparison.Ordinal);

        // Now that the peers are running, the node serves no client after the same mistake.
        cluster.Wipe(2);
        var again = await Programs.RunAsync(Programs.Doozerd, ["-l", $"127.0.0.1:{cluster.Nodes[2].Port}", "-w", "false", "-d", cluster.DataOf(2)]);
        Assert.Equal(1, again.ExitCode);
        Assert.Contains("expects a member at this address", again.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("serves on", again.Error, StringComparison.Ordinal);
    }
}
