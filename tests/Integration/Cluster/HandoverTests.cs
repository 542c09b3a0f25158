using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class HandoverTests
{
    /// <summary>No election timeout expires during the test, so only the handover can produce a new leader.</summary>
    [Fact]
    public async Task Leader_StopsGracefully_IsSucceededWithoutAnElectionTimeout()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        var leader = await cluster.LeaderAsync();

        await cluster.StopNodeAsync(leader.Index);

        Assert.NotEqual(leader.Id, (await cluster.LeaderAsync()).Id);
        Assert.True((await cluster.Client.NopAsync()).IsFile);
    }

    /// <summary>Runs the sample of the testing guide, which uses the default options.</summary>
    [Fact]
    public async Task Leader_StopsWithDefaultTimeouts_IsSucceeded()
    {
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 3);
        var leader = await cluster.LeaderAsync();

        await cluster.StopNodeAsync(leader.Index);

        Assert.NotEqual(leader.Id, (await cluster.LeaderAsync()).Id);
    }
}
