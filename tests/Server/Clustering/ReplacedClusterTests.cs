using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Verifies that a cluster recovered from one surviving node and the returning old nodes never both serve.</summary>
public sealed class ReplacedClusterTests
{
    [Theory]
    [InlineData("a~7", "a", true)]
    [InlineData("a~8", "a~7", true)]
    [InlineData("a~7", "a~8", false)]
    [InlineData("a", "a~7", false)]
    [InlineData("a", "a", false)]
    [InlineData("b~7", "a", false)]
    [InlineData("a~x", "a", false)]
    public void Succeeds_TwoIds_DeterminesWhichClusterIsSuperseded(string later, string earlier, bool expected)
    {
        Assert.Equal(expected, ClusterIncarnation.Succeeds(later, earlier));
        Assert.True(ClusterIncarnation.Succeeds(Recovered(later, 9), later));
        Assert.True(ClusterIncarnation.Parse(Recovered(later, 9)).IsRecovered);
    }

    [Theory]
    [InlineData("old", "b", true)]
    [InlineData("old~6", "B", true)]
    [InlineData("old-restored-6-", "b", true)]
    [InlineData("old", "elsewhere", false)]
    [InlineData("old~9", "b", false)]
    [InlineData("old-restored-9-", "b", false)]
    [InlineData("old-restored-6-~9", "b", false)]
    public void Fencing_ClusterWasRestored_FencesEarlierClustersAtItsAddresses(string other, string address, bool expected)
    {
        var restored = Restored("new", 7, ["a", "b"]);

        Assert.All([restored, Recovered(restored, 8)], id =>
            Assert.Equal(expected, ClusterIncarnation.Parse(id).IsRestoredOver(ClusterIncarnation.Parse(other), [address])));
        Assert.False(ClusterIncarnation.Parse(restored).IsRecovered);
        Assert.Equal([true, true, false], new[] { restored, Restored("new", 7, []), "new" }.Select(id =>
            ClusterIncarnation.Parse(id).IsRestored));
    }

    [Fact]
    public async Task OldNodes_MajorityRunsWhenTheNewClusterStarts_AreFencedAndDoNotRestart()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var address = IPEndPoint.Parse(cluster.Nodes[2].Address);
        await cluster.StopAsync(2);
        var told = new TaskCompletionSource();
        foreach (var old in (int[])[0, 1])
        {
            await cluster.StopAsync(old);
            await cluster.StartNodeAsync(old, options => options.Replaced = () => told.TrySetResult());
        }

        // The survivor starts although the old nodes have a majority, and its identity is unknown to them.
        await using var survivor = await StartSurvivorAsync(Recovered(cluster.ClusterId, 7), address);
        Assert.Equal(Recovered(cluster.ClusterId, 7), survivor.ClusterId);
        await cluster.Nodes[0].NoteAliveAsync("127.0.0.1:1@1", 1);
        await told.Task.WaitAsync(TestTimes.Hang);

        await cluster.StopAsync(1);
        var refusal = await Assert.ThrowsAsync<RegisterConfigurationException>(() => cluster.StartNodeAsync(1));
        Assert.True(refusal.IsReplaced);
        Assert.Matches($"{address} .*recovered cluster", refusal.Message);
    }

    [Fact]
    public async Task OldNode_NeverContactsTheNewCluster_IsFencedWhenContactedByIt()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        await cluster.StopAsync(0);
        var (address, told) = (RegisterCluster.NewAddress(), 0);
        var old = await cluster.StartNodeAsync(0, options =>
        {
            options.Attach.Add($"{address}");
            options.Replaced = () => told++;
        });

        await using var survivor = await StartSurvivorAsync(Recovered(cluster.ClusterId, 7), address, old.Address);

        await old.Monitor.CheckAsync(probesMembers: false, default);
        Assert.Equal(1, told);
    }

    /// <summary>If the other cluster is at the address by mistake, the old node continues once that cluster is gone.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task OldNode_MeetsARestoredCluster_IsFencedOnlyIfSuperseded(bool expected)
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var (address, place) = (RegisterCluster.NewAddress(), expected ? cluster.Nodes[0].Address : "elsewhere:1");
        await cluster.StopAsync(0);
        await using var restored = await StartSurvivorAsync(Restored("new", 7, [$"{address}", place]), address);

        var refusal = await Assert.ThrowsAsync<RegisterConfigurationException>(() => cluster.StartNodeAsync(0, options => options.Attach.Add($"{address}")));

        Assert.Equal(expected, refusal.IsReplaced);
    }

    /// <summary>
    /// The backup was restored on each node. A node that is rejected only while the other one responds would serve later.
    /// </summary>
    [Theory]
    [InlineData("a", "b")]
    [InlineData("b", "a")]
    public async Task RestoredNode_AnotherOneServes_IsFencedPermanently(string first, string second)
    {
        var address = RegisterCluster.NewAddress();
        await using var serving = await StartSurvivorAsync(Restored(first, 7, []), address);

        var refusal = await Assert.ThrowsAsync<RegisterConfigurationException>(
            () => StartRestoredInVirtualTimeAsync(second, $"{address}"));

        Assert.True(refusal.IsReplaced);
        Assert.Matches($"{address}.* Restore on one node", refusal.Message);
    }

    /// <summary>The old nodes kept their data, and started while the restored one was down.</summary>
    [Theory]
    [InlineData(0, true)]
    [InlineData(2, false)]
    public async Task RestoredNode_TheOldClusterIsBack_IsFencedOnlyIfThatHasAMajority(int stopped, bool expected)
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        for (var i = 1; i <= stopped; i++)
        {
            await cluster.StopAsync(i);
        }

        if (stopped > 0)
        {
            // The restored node asks for the table in each round, and waits until the old node's read has timed out.
            await cluster.StopAsync(0);
            await cluster.StartNodeAsync(
                0, options => options.CallTimeout = options.OperationTimeout = TimeSpan.FromMilliseconds(50));
        }

        var refusal = await Assert.ThrowsAsync<RegisterConfigurationException>(
            () => StartRestoredInVirtualTimeAsync("new", cluster.Nodes[0].Address));

        Assert.Equal(expected, refusal.IsReplaced);
    }

    [Fact]
    public async Task RestoredNodes_AllStartAtOnce_OneIsLeft()
    {
        IPEndPoint[] addresses = [RegisterCluster.NewAddress(), RegisterCluster.NewAddress(), RegisterCluster.NewAddress()];

        var starts = addresses.Select(async (address, index) =>
        {
            try
            {
                return await StartSurvivorAsync(Restored($"{index}", 7, []), address, [.. addresses.Select(other => $"{other}")]);
            }
            catch (RegisterConfigurationException refusal) when (refusal.IsReplaced)
            {
                return null;
            }
        });

        await using var left = Assert.Single(await Task.WhenAll(starts), node => node is not null);
    }

    /// <summary>A disk was replaced, and its node started without the list of all nodes while the others were down.</summary>
    [Fact]
    public async Task Node_MeetsANewClusterAtAMemberAddress_ContinuesOnceThatYields()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var address = IPEndPoint.Parse(cluster.Nodes[2].Address);
        foreach (var index in (int[])[0, 1, 2])
        {
            await cluster.StopAsync(index);
        }

        var told = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var alone = await StartAloneAsync(address, other => told.TrySetResult(other));
        var time = new SteppedTime();
        var starting = cluster.StartNodeAsync(
            1,
            options =>
            {
                Attach(options, address);
                options.CallTimeout = options.OperationTimeout = TimeSpan.FromSeconds(1);
            },
            time);

        Assert.Equal(cluster.ClusterId, await time.RunAsync(told.Task));
        Assert.False(starting.IsCompleted);
        await alone.DisposeAsync();
        Assert.Equal(cluster.ClusterId, (await time.RunAsync(starting)).ClusterId);
    }

    [Fact]
    public async Task CheckIdentity_NewClusterAtAListedAddress_NotifiesOnlyThatCluster()
    {
        var (address, told) = (RegisterCluster.NewAddress(), new List<string>());
        await using var cluster = await RegisterCluster.StartAsync(2);
        await cluster.StopAsync(1);
        await cluster.StartNodeAsync(1, options => Attach(options, address));
        await using var alone = await StartAloneAsync(address, told.Add);

        await cluster.Nodes[0].Monitor.CheckAsync(probesMembers: false, default);
        Assert.Empty(told);
        await cluster.Nodes[1].Monitor.CheckAsync(probesMembers: false, default);

        Assert.Equal([cluster.ClusterId], told);
    }

    /// <summary>The old node started while the restored cluster was unreachable.</summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public async Task CheckIdentity_ARestoredClusterWaits_FencesTheOldOneOnlyIfOthersHadJoinedIt(int acceptors, bool expected)
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        await cluster.StopAsync(0);
        var (address, isTold) = (RegisterCluster.NewAddress(), false);
        var old = await cluster.StartNodeAsync(0, options =>
        {
            options.Attach.Add($"{address}");
            options.Replaced = () => isTold = true;
        });
        var id = Restored("new", 7, [$"{address}", old.Address]);
        RegisterPeer[] keepers = [.. Enumerable.Range(1, acceptors).Select(node => new RegisterPeer(NodeId.Parse($"NEW{node}"), $"127.0.0.1:{node}"))];
        await using var restored = new RegisterListener(
            address, (_, _, _, _) => Task.FromResult<RegisterReply>(new WelcomeReply(id, "test", keepers[0].Node, acceptors, [.. keepers], 1)), NullLogger.Instance);
        restored.Start();

        await old.Monitor.CheckAsync(probesMembers: false, default);

        Assert.Equal(expected, isTold);
    }

    /// <summary>
    /// A restored node that starts while the old cluster runs stops itself. One that started while the old nodes were
    /// unresponsive has accepted writes.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task CheckIdentity_ARestoredNodeIsAlone_FencesTheOldClusterOnlyOnceItServes(bool serves)
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        await cluster.StopAsync(0);
        var (address, isTold) = (RegisterCluster.NewAddress(), false);
        var old = await cluster.StartNodeAsync(0, options =>
        {
            options.Attach.Add($"{address}");
            options.Replaced = () => isTold = true;
        });
        var starting = StartSurvivorAsync(Restored("new", 7, [$"{address}", old.Address]), address, serves ? [] : [old.Address]);
        await using var restored = serves ? await starting : null;

        await old.Monitor.CheckAsync(probesMembers: false, default);

        Assert.Equal(serves, isTold);
        await cluster.StopAsync(0);
        await using var late = serves ? null : await starting;
    }

    /// <summary>The member's connection was open when it stopped, and has not been used since.</summary>
    [Fact]
    public async Task CheckIdentity_NewClusterImmediatelyReplacesAMember_IsNotifiedOnTheFirstCheck()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var (address, told) = (IPEndPoint.Parse(cluster.Nodes[2].Address), new List<string>());
        await cluster.StopAsync(0);
        await cluster.StartNodeAsync(0, options => Attach(options, address));
        await cluster.StopAsync(2);
        await using var alone = await StartAloneAsync(address, told.Add);

        await cluster.Nodes[0].Monitor.CheckAsync(probesMembers: false, default);

        Assert.Contains(cluster.ClusterId, told);
    }

    private static string Recovered(string id, long epoch) => ClusterIncarnation.Parse(id).Recover(epoch).Text;

    private static string Restored(string id, long epoch, string[] list) => ClusterIncarnation.Restore(id, epoch, list).Text;

    private static void Attach(RegisterNodeOptions options, IPEndPoint address)
    {
        options.Attach.Add($"{address}");
        options.Displaces = other => Assert.Fail($"a cluster that had several members yielded to {other}");
    }

    private static async Task<RegisterNode> StartAloneAsync(IPEndPoint address, Action<string> displaces)
    {
        var options = new RegisterNodeOptions { Self = NodeId.Parse("ALONE"), ClusterId = "alone", ClusterName = "test", ListenEndpoint = address, Displaces = displaces };
        await options.Storage.SaveAsync(RegisterVotes.Bootstrap(new(options.Self, $"{address}"), "alone", "test"), default);
        var node = new RegisterNode(options.WithLongTimeouts());
        await node.StartAsync();
        return node;
    }

    /// <summary>Starts a restored node, and skips the grace period in which it waits for the other cluster to stop.</summary>
    private static Task<RegisterNode> StartRestoredInVirtualTimeAsync(string id, string attach)
    {
        var time = new SteppedTime();
        return time.RunAsync(StartSurvivorAsync(Restored(id, 7, []), RegisterCluster.NewAddress(), time, attach));
    }

    private static Task<RegisterNode> StartSurvivorAsync(string clusterId, IPEndPoint address, params string[] attach) =>
        StartSurvivorAsync(clusterId, address, virtualTime: null, attach);

    private static async Task<RegisterNode> StartSurvivorAsync(
        string clusterId, IPEndPoint address, SteppedTime? virtualTime, params string[] attach)
    {
        var options = new RegisterNodeOptions { Self = NodeId.Parse($"SURVIVOR{address.Port}"), ClusterName = "test", ListenEndpoint = address };
        Array.ForEach(attach, options.Attach.Add);
        options.WithLongTimeouts();
        if (virtualTime is not null)
        {
            RegisterTimeouts.UseShortTimeouts(options);
        }

        await options.Storage.SaveAsync(RegisterVotes.Bootstrap(new(options.Self, $"{address}"), clusterId, "test"), default);
        var node = new RegisterNode(options, time: virtualTime);
        await node.StartAsync();
        return node;
    }
}
