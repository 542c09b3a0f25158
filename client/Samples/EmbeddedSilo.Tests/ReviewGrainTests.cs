using Orleans.Doozer.TestingHost;

namespace Orders.Tests;

public sealed class ReviewGrainTests
{
    [Fact]
    public async Task Reviews_Submitted_AreAddedToTheRating()
    {
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 1, options =>
        {
            options.ConfigureSilo = silo =>
                silo.AddDoozerGrainStorageAsDefault().AddDoozerGrainStorage("PubSubStore").AddDoozerStreams("events");
            options.ConfigureClient = client => client.AddDoozerStreams("events");
            options.StartTimeout = TimeSpan.FromMinutes(2);
        });

        await cluster.ClusterClient.GetGrain<IReviewGrain>(Guid.NewGuid()).SubmitAsync("north", stars: 4);
        await cluster.ClusterClient.GetGrain<IReviewGrain>(Guid.NewGuid()).SubmitAsync("north", stars: 5);

        // If a subscriber fails, this throws with its exception.
        await cluster.DefaultStore.WaitForStreamsAsync();
        Assert.Equal(9, await cluster.ClusterClient.GetGrain<IRatingGrain>("north").TotalAsync());
    }
}
