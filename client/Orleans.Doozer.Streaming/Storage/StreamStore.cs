using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Doozer.Streaming;

/// <summary>The client and the paths of one provider. Creating it makes no request.</summary>
internal sealed class StreamStore : IAsyncDisposable, IDisposable
{
    private readonly DoozerClient? _ownClient;
    private readonly Lazy<StreamKeys> _keys;

    /// <param name="services">The application's services.</param>
    /// <param name="provider">The provider's name.</param>
    /// <param name="cluster">The cluster's URI, or null for the cluster of the application's client.</param>
    public StreamStore(IServiceProvider services, string provider, string? cluster)
    {
        Provider = provider;

        // The keys need the grain storages, which cannot be created yet while the silo validates its settings.
        _keys = new(() => StreamKeys.Of(services, provider));
        Files = new(services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId, provider);
        Time = services.GetRequiredKeyedService<TimeProvider>(DoozerClock.ServiceKey);
        var store = services.GetOptionsByName<DoozerStreamOptions>(provider).Store;
        if (cluster is null)
        {
            Client = RequireClient(services, provider);
            if (store is null || store == Client.Store)
            {
                return;
            }
        }

        _ownClient = CreateClient(services, provider, store, cluster);
        Client = _ownClient;
    }

    public string Provider { get; }

    public IDoozer Client { get; }

    public StreamFiles Files { get; }

    public TimeProvider Time { get; }

    public StreamKeys Keys => _keys.Value;

    /// <summary>Gets the place of the events. Clients compare it with that of the silos, so its text is wire format.</summary>
    public string Location => $"{Files.Root} in the store '{Client.Store}'";

    public ValueTask DisposeAsync() => _ownClient?.DisposeAsync() ?? ValueTask.CompletedTask;

    public void Dispose() => _ownClient?.Dispose();

    private static IDoozer RequireClient(IServiceProvider services, string provider) =>
        services.GetService<IDoozer>() ?? throw new OrleansConfigurationException(
            $"The stream provider '{provider}' cannot start: the application has no Doozer client. For an embedded store, call "
            + "UseEmbeddedDoozer on a silo, or UseDoozer on an Orleans client. For a separate cluster, pass its address, as in "
            + $"AddDoozerStreams(\"{provider}\", \"doozer:?ca=host:8046\").");

    private static DoozerClient CreateClient(IServiceProvider services, string provider, string? store, string? cluster)
    {
        try
        {
            return services.CreateDoozerClient(store, cluster);
        }
        catch (Exception exception) when (exception is ArgumentException or InvalidOperationException)
        {
            throw new OrleansConfigurationException($"The stream provider '{provider}' cannot start: {exception.Message}");
        }
    }
}
