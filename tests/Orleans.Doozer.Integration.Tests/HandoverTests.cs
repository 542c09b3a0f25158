using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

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
