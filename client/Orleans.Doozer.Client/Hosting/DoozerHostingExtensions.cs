using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.ServiceDiscovery;
using Orleans.Doozer;

#pragma warning disable IDE0130 // A hosting verb lives where .NET users look for it.

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>What an application's host does with <see cref="IDoozer"/>, which has to be registered too.</summary>
public static class DoozerHostingExtensions
{
    /// <summary>
    /// Runs a hosted service in one process at a time. When that process dies, another one starts it after the lease has ended
    /// (<see cref="DoozerClientOptions.LeaseTime"/>). Who loses the lead has its stopping token cancelled before anybody else starts. The service may take
    /// its <see cref="Leadership"/>, to write through the lock or to pass its token on.
    /// </summary>
    /// <remarks>A service that ends by itself is not started again while its process leads; the next leader begins from the start. Keep what was
    /// done in a file, if it must not be done twice.</remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="election">What is to be led: any text that is the same in all processes.</param>
    /// <typeparam name="T">The service, for example a <see cref="BackgroundService"/>. A new instance is made each time.</typeparam>
    public static IServiceCollection AddLeaderElectedService<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, string election)
        where T : class, IHostedService
    {
        ArgumentException.ThrowIfNullOrEmpty(election);
        services.TryAddScoped<CurrentLeadership>();
        services.TryAddScoped(provider => provider.GetRequiredService<CurrentLeadership>().Value
            ?? throw new InvalidOperationException("Only a service that was started by AddLeaderElectedService can take its Leadership."));
        services.AddSingleton(new ElectedService(election, typeof(T)));
        return services.AddWorker(provider => ActivatorUtilities.CreateInstance<LeaderElectedService<T>>(
            provider, election, Prerequisites.RequireClient(provider, nameof(AddLeaderElectedService))));
    }

    /// <summary>Tells others where the web server of this process listens, while it does. <see cref="AddDoozerEndpoints"/> finds it.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="service">What the service is called, for example <c>shop</c>. An endpoint of its own, <c>_admin.shop</c>, is called by
    /// <c>http://_admin.shop</c>.</param>
    public static IServiceCollection AnnounceDoozerEndpoint(this IServiceCollection services, string service) => services.Announce(new(service, null));

    /// <summary>The same for an address that the server does not know: behind a proxy or a port forward, or with the name of its certificate.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="service">What the service is called, for example <c>shop</c>.</param>
    /// <param name="address">Where others reach it: <c>http://10.0.0.7:5000</c>.</param>
    /// <exception cref="ArgumentException">Others cannot reach that address.</exception>
    public static IServiceCollection AnnounceDoozerEndpoint(this IServiceCollection services, string service, Uri address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return ServiceAddress.Describe(address) is { } problem
            ? throw new ArgumentException(
                $"Others cannot reach '{address}': {problem}. Leave the address out to announce what the server listens on, or give the one that others use.", nameof(address))
            : services.Announce(new(service, address));
    }

    private static IServiceCollection Announce(this IServiceCollection services, Announcement announcement)
    {
        ArgumentException.ThrowIfNullOrEmpty(announcement.Service, "service");
        return services.AddWorker(provider => ActivatorUtilities.CreateInstance<EndpointAnnouncer>(
            provider, announcement, Prerequisites.RequireClient(provider, nameof(AnnounceDoozerEndpoint))));
    }

    /// <summary>Lets <c>Microsoft.Extensions.ServiceDiscovery</c> find the processes that <see cref="AnnounceDoozerEndpoint(IServiceCollection, string)"/> told of:
    /// <c>http://shop</c> in an HTTP client goes to one of them.</summary>
    public static IServiceCollection AddDoozerEndpoints(this IServiceCollection services) => services
        .AddSingleton(provider => ActivatorUtilities.CreateInstance<KnownEndpoints>(provider, Prerequisites.RequireClient(provider, nameof(AddDoozerEndpoints))))
        .AddSingleton<IServiceEndpointProviderFactory>(provider => provider.GetRequiredService<KnownEndpoints>())
        .AddWorker(provider => new EndpointFollower(provider));

    /// <summary>Adds a check that the cluster answers and can decide. An application that can do without it for a while is better off with
    /// <see cref="HealthStatus.Degraded"/> as <paramref name="failure"/>.</summary>
    public static IHealthChecksBuilder AddDoozer(
        this IHealthChecksBuilder builder, string name = "doozer", HealthStatus? failure = null, IEnumerable<string>? tags = null, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var limit = timeout ?? DoozerHealthCheck.Patience;
        var check = new HealthCheckRegistration(name, Create, failure, tags, limit)
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
        return builder.Add(check);

        IHealthCheck Create(IServiceProvider provider) => new DoozerHealthCheck(
            () => Prerequisites.RequireClient(provider, "AddHealthChecks().AddDoozer"), limit, provider.GetService<LastValidOptions>());
    }
}
