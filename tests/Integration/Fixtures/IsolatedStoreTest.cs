using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Gives each test an empty store on the cluster that the test classes share.</summary>
public abstract class IsolatedStoreTest : IAsyncLifetime
{
    protected static DateTimeOffset Noon { get; } = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);

    protected DoozerTestCluster Cluster { get; private set; } = null!;

    protected DoozerTestStore Store { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Cluster = await TestCluster.WithElections.Value;
        Store = await Cluster.CreateStoreAsync(startTime: Noon);
    }

    public async Task DisposeAsync() => await Store.DisposeAsync();

    /// <summary>Starts an application that knows only the store's connection string.</summary>
    protected async Task<IHost> StartAsync(Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddDoozerClient(Store.ConnectionString);
        configure(builder);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
