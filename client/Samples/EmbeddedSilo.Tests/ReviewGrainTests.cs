using Orleans.Doozer.TestingHost;
using Orleans.Streams;

namespace Orders.Tests;

public sealed class ReviewGrainTests
{
    [Fact]
    public async Task Review_Published_ReachesTheGrain()
    {
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 1, options =>
        {
            options.ConfigureSilo = silo =>
                silo.AddDoozerGrainStorageAsDefault().AddDoozerGrainStorage("PubSubStore").AddDoozerStreams("events");
            options.ConfigureClient = client => client.AddDoozerStreams("events");
            options.StartTimeout = TimeSpan.FromMinutes(2);
        });

        await cluster.ClusterClient.GetStreamProvider("events").GetStream<Review>("reviews", "north").OnNextAsync(new Review(4));

        var grain = cluster.ClusterClient.GetGrain<IReviewGrain>("north");
        await cluster.DefaultStore.UntilAsync(async () => await grain.LatestAsync() == 4);
    }
}
