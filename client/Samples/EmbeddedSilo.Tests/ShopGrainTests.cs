using Orleans.Doozer.TestingHost;

namespace Orders.Tests;

public sealed class ShopGrainTests
{
    [Fact]
    public async Task Orders_Placed_AreNumberedAndReported()
    {
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 1, options =>
        {
            options.ConfigureSilo = silo => silo.AddDoozerGrainStorageAsDefault().UseDoozerReminderService();
            options.StartTimeout = TimeSpan.FromMinutes(2);    // A busy machine can miss the reminder's first tick.
        });
        var shop = cluster.ClusterClient.GetGrain<IShopGrain>("north");

        Assert.Equal(1, await shop.OrderAsync());
        Assert.Equal(2, await shop.OrderAsync());

        await cluster.DefaultStore.UntilAsync(async () => (await cluster.Client.GetAsync("/orders/north"))?.Text == "2");
    }
}
