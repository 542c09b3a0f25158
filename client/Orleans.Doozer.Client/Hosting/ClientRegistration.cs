using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>
/// Describes how an application's client is created. As with other .NET services, the last call of <c>AddDoozerClient</c> wins.
/// An <see cref="IDoozer"/> that the application registers directly, such as a test double, always takes precedence.
/// </summary>
/// <param name="Uri">The cluster's address, or null to use the application's own Orleans client.</param>
/// <param name="Create">Creates the client.</param>
internal sealed record ClientRegistration(string? Uri, Func<IServiceProvider, DoozerClient> Create)
{
    /// <summary>
    /// Registers the client for an Orleans provider. All providers with the same address share one client, as does the
    /// application if it uses that address. If the application has no client yet, this one becomes its default client.
    /// </summary>
    /// <returns>A function that resolves the client.</returns>
    public static Func<IServiceProvider, IDoozer> RegisterShared(IServiceCollection services, string uri)
    {
        ClusterAddress.Require(uri);
        var key = new SharedKey(uri);
        var registration = new ClientRegistration(
            uri, provider => DoozerServiceCollectionExtensions.Connect(provider, uri, Options.DefaultName));
        if (services.All(service => service.ServiceType != typeof(ClientRegistration)))
        {
            registration.AddTo(services);
        }

        // The application's default client may connect to another cluster.
        registration.AddTo(services, key);
        return provider => provider.GetService<ClientRegistration>()?.Uri == uri
            ? provider.GetRequiredService<IDoozer>()
            : provider.GetRequiredKeyedService<IDoozer>(key);
    }

    // The container's errors also quote registered instances.
    public override string ToString() => nameof(ClientRegistration);

    public void AddTo(IServiceCollection services)
    {
        AddCommonServices(services);
        if (Uri is null)
        {
            RoutingSilo.AddTo(services);
            SiloMembers.AddTo(services);
            UntracedCallFilter.AddTo(services);
            KubernetesAgentFilter.AddTo(services, _ => true);
            AddStartup(services);
        }

        services.AddSingleton(this);
        services.TryAddSingleton<IDoozer>(provider => provider.GetRequiredService<ClientRegistration>().Create(provider));
        services.TryAddScoped(CreateForGrain);
    }

    public void AddTo(IServiceCollection services, object key)
    {
        AddCommonServices(services);
        services.AddKeyedSingleton(key, this);
        services.TryAddKeyedSingleton<IDoozer>(key, CreateKeyed);
    }

    private static DoozerClient CreateKeyed(IServiceProvider provider, object? key)
    {
        var client = provider.GetRequiredKeyedService<ClientRegistration>(key).Create(provider);
        provider.GetService<StallMonitor>()?.Include(((ILockStore)client).Stalls);
        return client;
    }

    // Outside a grain, a silo returns the context of its hosted client.
    private static GrainDoozer CreateForGrain(IServiceProvider provider) =>
        provider.GetService<IGrainContextAccessor>()?.GrainContext is { } context && !context.GrainId.IsClient()
            ? new(provider.GetRequiredService<IDoozer>(), context)
            : throw new InvalidOperationException("GrainDoozer is available only in a grain. Inject IDoozer elsewhere.");

    private static void AddStartup(IServiceCollection services)
    {
        services.TryAddSingleton<StoreStartup>();

        // A program without Orleans' server package is no silo, so its calls need not pass the filter.
        if (services.Any(service => service.ServiceType == typeof(Grains.IStoreRouter)))
        {
            services.TryAddEnumerable(ServiceDescriptor.Singleton<IOutgoingGrainCallFilter, StartupCallFilter>());
        }
    }

    private static void AddCommonServices(IServiceCollection services)
    {
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, ConfigurationLogBinder>());
        DoozerClock.AddTo(services);
        ExceptionSerialization.AddTo(services);
        OrleansVersionCheck.AddTo(services);
    }

    /// <summary>The service key of a shared client. The container's errors quote keys, so its text has no password.</summary>
    private sealed record SharedKey(string Uri)
    {
        public override string ToString() => $"Orleans.Doozer {DoozerUri.WithoutQuery(Uri)}";
    }
}
