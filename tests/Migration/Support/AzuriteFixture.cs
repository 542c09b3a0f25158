using System.Security.Cryptography;
using Azure.Data.Tables;
using Azure.Storage.Blobs;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Azurite's blob and table services, which must be on the PATH, and a Doozer cluster.</summary>
public sealed class AzuriteFixture : IAsyncLifetime
{
    private const string Account = "test";
    private readonly string _key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    private LocalServer? _blobs;
    private LocalServer? _tables;

    public DoozerTestCluster Doozer { get; private set; } = null!;

    private BlobServiceClient Blobs => new(Connection);

    private TableServiceClient Tables => new(Connection);

    public string Connection => $"DefaultEndpointsProtocol=http;AccountName={Account};AccountKey={_key};"
        + $"BlobEndpoint=http://127.0.0.1:{_blobs!.Port}/{Account};TableEndpoint=http://127.0.0.1:{_tables!.Port}/{Account}";

    public async Task InitializeAsync()
    {
        _blobs = await StartAsync("blob");
        _tables = await StartAsync("table");
        Doozer = await DoozerTestCluster.StartAsync(nodes: 1);
    }

    public async Task DisposeAsync()
    {
        _blobs?.Dispose();
        _tables?.Dispose();
        await Doozer.DisposeAsync();
    }

    /// <summary>Uses a container for each storage.</summary>
    internal Deployment DeployOnBlobs(string serviceId)
    {
        var deployment = Deploy(serviceId, (silo, storage) => silo.AddAzureBlobGrainStorage(
            storage, blobs => (blobs.BlobServiceClient, blobs.ContainerName) = (Blobs, ContainerOf(storage))));
        return deployment with { KeysOf = storage => AzureKeys.ListBlobs(Blobs.GetBlobContainerClient(ContainerOf(storage))) };

        string ContainerOf(string storage) => $"{serviceId}-{storage.ToLowerInvariant()}";
    }

    /// <summary>Uses one table for all storages.</summary>
    internal Deployment DeployOnTables(string serviceId)
    {
        var deployment = Deploy(
            serviceId, (silo, storage) => silo.AddAzureTableGrainStorage(storage, table => table.TableServiceClient = Tables));
        var table = Tables.GetTableClient("OrleansGrainState");
        return deployment.WithKeys(AzureKeys.ListRows(table, serviceId, GrainId.Parse("cart/with/slash-and-dash")));
    }

    internal Deployment Deploy(string serviceId, Action<ISiloBuilder, string> addStorage) => new(serviceId, serviceId, silo =>
    {
        silo.UseAzureStorageClustering(table => table.TableServiceClient = Tables);
        silo.UseAzureTableReminderService(table => table.TableServiceClient = Tables);
        Array.ForEach(Shop.Storages, storage => addStorage(silo, storage));
    });

    private Task<LocalServer> StartAsync(string service) => LocalServer.StartAsync(
        port =>
        [
            $"azurite-{service}", $"--{service}Host", "127.0.0.1", $"--{service}Port", $"{port}", "--inMemoryPersistence",
            "--skipApiVersionCheck", "--disableTelemetry", "--silent",
        ],
        new() { ["AZURITE_ACCOUNTS"] = $"{Account}:{_key}" });
}
