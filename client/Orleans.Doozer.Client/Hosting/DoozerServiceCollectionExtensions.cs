using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer;

#pragma warning disable IDE0130 // Hosting extensions belong in the namespace where .NET users expect them.

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers <see cref="IDoozer"/>.</summary>
public static class DoozerServiceCollectionExtensions
{
    /// <summary>
    /// Registers <see cref="IDoozer"/> for a cluster, in any kind of application. A service can use it before the cluster has
    /// started: the first call waits for the connection up to the request timeout. If this method is called several times, the
    /// last call wins.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="uri">Some of the cluster's nodes: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    /// <param name="configure">Configures the client.</param>
    public static IServiceCollection AddDoozerClient(
        this IServiceCollection services, string uri, Action<DoozerClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ClusterAddress.Require(uri);
        services.Configure(configure ?? (_ => { }));
        new ClientRegistration(uri, provider => Connect(provider, uri, Options.Options.DefaultName)).AddTo(services);
        return services;
    }

    /// <summary>
    /// Registers <see cref="IDoozer"/> for one of several clusters or stores, as <c>[FromKeyedServices(key)] IDoozer</c>.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="key">The service key.</param>
    /// <param name="uri">Some of the cluster's nodes.</param>
    /// <param name="configure">Configures the client.</param>
    public static IServiceCollection AddKeyedDoozerClient(
        this IServiceCollection services, string key, string uri, Action<DoozerClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(key);
        ClusterAddress.Require(uri);
        services.Configure(key, configure ?? (_ => { }));
        new ClientRegistration(uri, provider => Connect(provider, uri, key)).AddTo(services, key);
        return services;
    }

    /// <summary>
    /// Registers <see cref="IDoozer"/> using the application's <see cref="IGrainFactory"/>: that of its Orleans client, or of a
    /// silo that hosts Doozer.
    /// </summary>
    public static IServiceCollection AddDoozerClient(
        this IServiceCollection services, Action<DoozerClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.Configure(configure ?? (_ => { }));
        new ClientRegistration(null, CreateFromGrainFactory).AddTo(services);
        if (services.Any(service => service.ServiceType == typeof(ClusterConnection)))
        {
            return services;
        }

        services.AddSingleton<StopReporter>().AddSingleton<ApplicationHostMonitor>()
            .AddSingleton<IHostedService>(provider => provider.GetRequiredService<ApplicationHostMonitor>());

        // A silo has these services too, but it is part of the cluster and has no connection to wait for.
        services.AddSingleton(provider => new ClusterConnection(
            provider.GetService<ILocalSiloDetails>() is null
                ? provider.GetService<IServiceLifecycle>()?.Started.WaitAsync()
                : null)
        {
            GetShutdownReason = ApplicationHostState.ObserveShutdown(provider),
            IsUnstarted = ApplicationHostState.ObserveStartup(provider),
            Startup = provider.GetRequiredService<StoreStartup>(),
            ClientPorts = provider.GetService<ClientPorts>(),
        });

        // The filter depends on client-only services. A factory keeps service validation from failing in a silo.
        services.AddSingleton<IClientConnectionRetryFilter>(
            provider => ActivatorUtilities.CreateInstance<ConnectionRetry>(provider, DoozerClock.Of(provider)));
        return services.AddSingleton<GatewayCountChangedHandler>(
            provider => (_, gateways) => provider.GetRequiredService<ClusterConnection>().OnGatewayCountChanged(gateways));
    }

    private static DoozerClient CreateFromGrainFactory(IServiceProvider provider)
    {
        Prerequisites.RequireGrains(provider);
        return new(
            provider.GetRequiredService<IGrainFactory>,
            provider.GetRequiredService<IOptions<DoozerClientOptions>>().Value,
            provider.GetRequiredService<ClusterConnection>(),
            DoozerClock.Of(provider),
            loggers: provider.GetService<ILoggerFactory>());
    }

    internal static DoozerClient Connect(IServiceProvider provider, string uri, string name) => DoozerClient.Connect(
        uri,
        provider.GetRequiredService<IOptionsMonitor<DoozerClientOptions>>().Get(name),
        provider.GetService<ILoggerFactory>(),
        DoozerClock.Of(provider));
}
