using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.ServiceDiscovery;
using Orleans.Doozer;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Integrates <see cref="IDoozer"/> with the application's host. The client must also be registered.</summary>
public static class DoozerHostingExtensions
{
    /// <summary>
    /// Runs a hosted service in one process at a time. If that process crashes, another one starts the service after the lease
    /// expires (<see cref="DoozerClientOptions.LeaseTime"/>). When a process loses leadership, the service's stopping token is
    /// canceled before another process starts it. The service can inject its <see cref="Leadership"/> to make fenced writes or to
    /// pass on the fencing token.
    /// </summary>
    /// <remarks>
    /// A service that completes is not restarted while its process is the leader, but the next leader runs it again. Record its
    /// progress in a file if work must not be repeated. Like any hosted service, it can start before the services registered
    /// after it have started. The host does not start if the class is registered with <c>AddHostedService</c> too, or if
    /// another class has the same election.
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="election">The election's name: any text that is the same in all processes.</param>
    /// <typeparam name="T">
    /// The service, such as a <see cref="BackgroundService"/>. A new instance is created for each term.
    /// </typeparam>
    public static IServiceCollection AddLeaderElectedService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, string election)
        where T : class, IHostedService
    {
        ArgumentException.ThrowIfNullOrEmpty(election);
        services.TryAddScoped<CurrentLeadership>();
        services.TryAddScoped(provider => provider.GetRequiredService<CurrentLeadership>().Value
            ?? throw new InvalidOperationException("Only a service that was started by AddLeaderElectedService can inject "
                + "Leadership."));
        services.AddSingleton(new ElectedService(election, typeof(T)));
        return services.AddWorker(provider => ActivatorUtilities.CreateInstance<LeaderElectedService<T>>(
            provider, election, Prerequisites.RequireClient(provider, nameof(AddLeaderElectedService))));
    }

    /// <summary>
    /// Registers this process's web server addresses for service discovery (<see cref="AddDoozerEndpoints"/>) while it is
    /// listening.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="service">
    /// The service's name, such as <c>shop</c>. Clients call a named endpoint such as <c>_admin.shop</c> as
    /// <c>http://_admin.shop</c>.
    /// </param>
    public static IServiceCollection AnnounceDoozerEndpoint(this IServiceCollection services, string service) =>
        services.Announce(service, null, _ => { });

    /// <summary>Registers this process's web server addresses for service discovery, with options.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="service">The service's name, such as <c>shop</c>.</param>
    /// <param name="configure">Configures the announcement, for example to follow the application's health checks.</param>
    public static IServiceCollection AnnounceDoozerEndpoint(
        this IServiceCollection services, string service, Action<AnnouncementOptions> configure) =>
        services.Announce(service, null, configure);

    /// <summary>
    /// Registers an explicit address for service discovery, such as that of a proxy or port forward, or the host name in the
    /// server's certificate.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="service">The service's name, such as <c>shop</c>.</param>
    /// <param name="address">The address that clients call, such as <c>http://10.0.0.7:5000</c>.</param>
    /// <exception cref="ArgumentException">Clients cannot call the address.</exception>
    public static IServiceCollection AnnounceDoozerEndpoint(this IServiceCollection services, string service, Uri address) =>
        services.AnnounceDoozerEndpoint(service, address, _ => { });

    /// <summary>Registers an explicit address for service discovery, with options.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="service">The service's name, such as <c>shop</c>.</param>
    /// <param name="address">The address that clients call, such as <c>http://10.0.0.7:5000</c>.</param>
    /// <param name="configure">Configures the announcement, for example to follow the application's health checks.</param>
    /// <exception cref="ArgumentException">Clients cannot call the address.</exception>
    public static IServiceCollection AnnounceDoozerEndpoint(
        this IServiceCollection services, string service, Uri address, Action<AnnouncementOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(address);
        return ServiceAddress.FindProblem(address) is { } problem
            ? throw new ArgumentException(
                $"Clients cannot reach '{address}': {problem}. Omit the address to announce the server's own, or specify the "
                + "one that clients use.", nameof(address))
            : services.Announce(service, address, configure);
    }

    private static IServiceCollection Announce(
        this IServiceCollection services, string service, Uri? address, Action<AnnouncementOptions> configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(service);
        ArgumentNullException.ThrowIfNull(configure);
        var announcement = new Announcement(service, address, new());
        configure(announcement.Options);
        if (announcement.Options.HealthCheckInterval is { Ticks: <= 0 } or { Days: > 0 })
        {
            throw new ArgumentException("HealthCheckInterval must be positive and less than a day.", nameof(configure));
        }

        DoozerClock.AddTo(services);
        return services.AddWorker(provider => ActivatorUtilities.CreateInstance<EndpointAnnouncer>(
            provider, announcement, Prerequisites.RequireClient(provider, nameof(AnnounceDoozerEndpoint))));
    }

    /// <summary>
    /// Adds a <c>Microsoft.Extensions.ServiceDiscovery</c> provider for the endpoints registered with
    /// <see cref="AnnounceDoozerEndpoint(IServiceCollection, string)"/>, so that an HTTP client resolves <c>http://shop</c> to
    /// one of them.
    /// </summary>
    public static IServiceCollection AddDoozerEndpoints(this IServiceCollection services) => services
        .AddSingleton(provider => ActivatorUtilities.CreateInstance<KnownEndpoints>(
            provider, Prerequisites.RequireClient(provider, nameof(AddDoozerEndpoints))))
        .AddSingleton<IServiceEndpointProviderFactory>(provider => provider.GetRequiredService<KnownEndpoints>())
        .ConfigureHttpClientDefaults(http => http.AddHttpMessageHandler(provider => new UnknownServiceHandler(provider)))
        .AddWorker(provider => new EndpointPreloader(provider));

    /// <summary>
    /// Adds a health check that verifies that the cluster has a quorum. If the application can run without the cluster for a
    /// while, pass <see cref="HealthStatus.Degraded"/> as <paramref name="failure"/>. The check is degraded, with the reason,
    /// while a job, an election, an announcement, discovery or the settings cannot work, for example because an access token
    /// lacks a permission or has exhausted its quota. It is also degraded while options configured with <c>KeepLastValid</c> have
    /// an invalid configuration. It fails until each configuration source has loaded once.
    /// </summary>
    public static IHealthChecksBuilder AddDoozer(
        this IHealthChecksBuilder builder, string name = "doozer", HealthStatus? failure = null,
        IEnumerable<string>? tags = null, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var limit = timeout ?? DoozerHealthCheck.DefaultTimeout;
        var check = new HealthCheckRegistration(name, Create, failure, tags, limit)
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
        builder.Services.AddSingleton(new ClusterHealthCheck(name));
        builder.Services.TryAddSingleton(StallMonitor.Create);
        return builder.Add(check);

        IHealthCheck Create(IServiceProvider provider) => new DoozerHealthCheck(
            () => Prerequisites.RequireClient(provider, "AddHealthChecks().AddDoozer"), limit, FindWorkers(provider));
    }

    // This is an iterator, so that an error in creating a service fails only the check that enumerates it.
    private static IEnumerable<IClusterWorker> FindWorkers(IServiceProvider provider)
    {
        IEnumerable<object?> candidates =
        [
            provider.GetService<LastValidOptions>(),
            provider.GetService<StallMonitor>(),
            .. DoozerConfigurationProvider.FindAll(provider.GetService<IConfiguration>()),
            .. provider.GetServices<IHostedService>(),
        ];
        foreach (var worker in candidates.OfType<IClusterWorker>())
        {
            yield return worker;
        }
    }
}
