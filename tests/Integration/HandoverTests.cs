using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Runs without other tests, because a leader waits only one second for its successor.</summary>
[Collection(ClusterTests.Name)]
public sealed class HandoverTests
{
    [Fact]
    public async Task Leader_StopsInAnOrderlyWay_GoesWhenItKnowsItsSuccessor()
    {
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 3);
        var leader = await cluster.LeaderAsync();

        await cluster.StopNodeAsync(leader.Index);

        Assert.Contains(leader.Store.Leader, cluster.Nodes.Where(node => node != leader).Select(node => node.Id));
    }
}
