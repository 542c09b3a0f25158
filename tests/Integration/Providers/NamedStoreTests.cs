using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Integration.Tests;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests providers that name their store.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class NamedStoreTests
{
    [Fact]
    public async Task Providers_InAStorageSiloAndWithAnAddress_WriteOnlyToTheNamedStore()
    {
        var section = new ConfigurationBuilder().AddInMemoryCollection([new("Provider:Store", "state")]).Build()
            .GetSection("Provider");
        await using var cluster = await TestCluster.StartAsync(1, options =>
        {
            options.ConfigureNode = (_, node) => node.Stores.Add("state");
            options.ConfigureSilo = silo =>
            {
                silo.Services.AddDoozerClient(TestCluster.UseLongTimeouts);
                new ReminderProvider().Configure(silo, null, section);
                new GrainStorageProvider().Configure(silo, "carts", section);
            };
        });
        var outside = Host.CreateEmptyApplicationBuilder(null);
        outside.UseOrleans(silo => silo.UseLocalhostClustering()
            .Configure<DoozerClientOptions>(TestCluster.UseLongTimeouts)
            .AddDoozerGrainStorage("carts", cluster.ConnectionString, storage => storage.Store = "state"));
        await using var outsideServices = outside.Services.BuildServiceProvider();

        await WriteStateAsync(cluster.Node(0).Services, "cart/1");
        await WriteStateAsync(outsideServices, "cart/2");
        await cluster.GetService<IReminderTable>(0).UpsertRow(new()
        {
            GrainId = GrainId.Parse("cart/1"),
            ReminderName = "expire",
            StartAt = DateTime.UtcNow.AddDays(1),
            Period = TimeSpan.FromDays(1),
        });

        await using var state = new DoozerClient(
            cluster.GetService<IGrainFactory>(0), new() { Store = "state", RequestTimeout = TestTimes.Hang });
        Assert.Equal(2, await state.WalkAsync("/grain/**").CountAsync());
        Assert.Equal(1, await state.WalkAsync("/reminder/**/expire").CountAsync());
        Assert.Equal(0, await cluster.Client.WalkAsync("/grain/**").CountAsync());
        Assert.Equal(0, await cluster.Client.WalkAsync("/reminder/**").CountAsync());
    }

    private static Task WriteStateAsync(IServiceProvider services, string grain) =>
        services.GetRequiredKeyedService<IGrainStorage>("carts")
            .WriteStateAsync("cart", GrainId.Parse(grain), new GrainState<string>("tea"));
}
