using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Integration.Tests;

public sealed class StoreWatchTests
{
    [Fact]
    public async Task StoreGrain_CallsNameEachNode_ReachThatNodesWatches()
    {
        var cluster = await TestCluster.WithElections.Value;
        var path = SharedCluster.NewDirectory();
        var revision = await cluster.Client.SetAsync(path, "a", Revision.Missing);
        var store = cluster.ClusterClient.GetGrain<IStoreGrain>("default");
        var watches = store.AsReference<IStoreWatchGrain>();
        var route = await store.Route();
        Assert.Equal(3, route.Nodes.Length);

        foreach (var node in route.Nodes)
        {
            var stream = Guid.NewGuid();
            await watches.Change(node, new(stream, 1, [new(path, revision)], []));
            var followed = await watches.Follow(node, new(stream, TestTimes.Hang, 1), default);
            var polled = await watches.Wait(node, new(path, revision, TestTimes.Hang, 1), default);
            var atNode = await cluster.ClusterClient.GetGrain<IWatchGrain>(NodeGrainKeys.Create("default", node))
                .Follow(new(stream, TimeSpan.Zero, 1), default);

            Assert.Equal("a", Assert.Single(followed.Events).Text);
            Assert.Equal("a", Assert.Single(polled.Events).Text);
            Assert.Equal(DoozerErrorCode.None, atNode.Status.Error);
        }
    }
}
