using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Orleans.Doozer;

/// <summary>The cluster that a provider uses. Providers with the same cluster and store share one client.</summary>
internal sealed class ProviderCluster
{
    private readonly string? _uri;
    private readonly Func<IServiceProvider, IDoozer> _getUsualClient;

    private ProviderCluster(IServiceCollection services, string? uri, Func<IServiceProvider, IDoozer> getUsualClient)
    {
        _uri = uri;
        _getUsualClient = getUsualClient;
        DoozerClock.AddTo(services);
        services.TryAddKeyedSingleton(KeyedService.AnyKey, (provider, key) => Connect(provider, (StoreAddress)key!));
    }

    /// <summary>Registers the cluster at an address.</summary>
    public static ProviderCluster At(IServiceCollection services, string uri) =>
        new(services, uri, ClientRegistration.RegisterShared(services, uri));

    /// <summary>Registers the cluster of the application's own client. An error names <paramref name="method"/>.</summary>
    public static ProviderCluster OfApplication(IServiceCollection services, string method) =>
        new(services, null, provider => Prerequisites.RequireClient(provider, method));

    /// <summary>Registers the store of a provider, so that a starting silo can wait for it.</summary>
    public ProviderStore AddStore(IServiceCollection services, Func<IServiceProvider, string?> getName)
    {
        var store = new ProviderStore(provider => GetClient(provider, getName(provider)));
        services.AddSingleton(store);
        return store;
    }

    /// <summary>Returns the client of a store, or the cluster's usual client if no store is named.</summary>
    private IDoozer GetClient(IServiceProvider provider, string? store)
    {
        var usual = _getUsualClient(provider);
        if (store is null || store == usual.Store)
        {
            return usual;
        }

        var registration = provider.GetService<ClientRegistration>() ?? throw new InvalidOperationException(
            $"A provider cannot use the store '{store}', because the application registered its IDoozer directly. "
            + "Call AddDoozerClient, or pass the address of the cluster to the provider.");
        return provider.GetRequiredKeyedService<StoreClient>(new StoreAddress(_uri ?? registration.Uri, store)).Client;
    }

    private static StoreClient Connect(IServiceProvider provider, StoreAddress address) =>
        new(provider.CreateDoozerClient(address.Store, address.Uri));

    private sealed record StoreAddress(string? Uri, string Store)
    {
        // The container's errors quote service keys, and the URI may contain a password.
        public override string ToString() => Store;
    }

    // A private service type keeps the registration for any key from answering the application's own keys.
    private sealed class StoreClient(DoozerClient client) : IAsyncDisposable, IDisposable
    {
        public DoozerClient Client => client;

        public ValueTask DisposeAsync() => client.DisposeAsync();

        public void Dispose() => client.Dispose();
    }
}
