using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The grain storages of another application, which runs in this process and uses the cluster from outside.</summary>
internal static class ExternalStorage
{
    /// <summary>Starts that application for the rest of the run, and returns a storage for each store.</summary>
    public static async Task<IGrainStorage[]> StartAsync(DrillRun run, params string[] stores)
    {
        var ports = TestPorts.Take(2);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.Configure<DoozerClientOptions>(client => client.Identity = new() { Secret = run.Cluster.Secret });
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(ports[0], ports[1]);
            Array.ForEach(stores, store => silo.AddDoozerGrainStorage(store, run.Cluster.Uri, storage =>
            {
                storage.Store = store;
                storage.Encrypt = run.Cluster.Hosts.HasFlag(Hosts.Encryption);
                storage.EncryptionKeys = storage.Encrypt == true ? EncryptionKeys.Parse(EncryptionKeys.Generate()) : null;
            }));
        });
        var application = builder.Build();
        run.Own((IAsyncDisposable)application);
        await application.StartAsync(run.Stop);
        run.Defer(() => application.StopAsync());
        return Array.ConvertAll(stores, application.Services.GetRequiredKeyedService<IGrainStorage>);
    }
}
