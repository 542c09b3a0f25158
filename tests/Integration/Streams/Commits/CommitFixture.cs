using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.TestingHost;
using Orleans.Storage;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>An application with storages and stream providers in its own store, a second store and another cluster.</summary>
public sealed class CommitFixture : IAsyncLifetime
{
    public const int FarStoreBytes = 4 << 20;

    internal CommitApplication Application { get; private set; } = null!;

    internal DoozerTestCluster Far { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Far = await TestCluster.StartAsync(1, options =>
        {
            options.ConfigureNode = (_, node) => node.MaxStoreBytes = FarStoreBytes;
            options.ConfigureClient = client => client.AddMemoryStreams(StreamApplication.Provider);
        });
        Application = await CommitApplication.StartAsync(
            AddProviders, configure: options => options.ConfigureNode = (_, node) => node.Stores.Add("second"));
    }

    public async Task DisposeAsync()
    {
        await Application.DisposeAsync();
        await Far.DisposeAsync();
    }

    private void AddProviders(ISiloBuilder silo) => silo
        .AddDoozerGrainStorage("second", storage => storage.Store = "second")
        .AddDoozerStreams("second", streams => streams.Store = "second")
        .AddDoozerGrainStorage("far", Far.ConnectionString)
        .AddDoozerStreams("far", Far.ConnectionString)
        .AddDoozerGrainStorage("encoded", storage =>
        {
            storage.Compress = true;
            storage.Encrypt = true;
            storage.EncryptionKeys = Batches.Keys;
        })
        .AddDoozerStreams("encoded", streams => streams.Encrypt = true)
        .AddMemoryGrainStorage("memory")
        .AddMemoryStreams("memory")
        .Services.AddKeyedSingleton<IGrainStorage, WriteBehindStorage>("decorated")
        .Configure<DoozerStreamOptions>(StreamApplication.Provider, streams => streams.Encrypt = false);
}
