using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>
/// How an application's client is made. The last call of <c>AddDoozerClient</c> counts, as with other services of .NET. An <see cref="IDoozer"/> that the application
/// registers itself, as for its tests, always comes first.
/// </summary>
/// <param name="Uri">The address that it was given; null for the application's own Orleans client.</param>
/// <param name="Create">Makes the client.</param>
internal sealed record ClientRegistration(string? Uri, Func<IServiceProvider, DoozerClient> Create)
{
    /// <summary>Registers the client of a cluster that keeps something for Orleans. All parts with one address share it, with the application itself if that uses the same
    /// cluster. If the application has no client yet, this is its client too.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="uri">Some of the cluster's nodes.</param>
    /// <returns>Finds the client.</returns>
    public static Func<IServiceProvider, IDoozer> Share(IServiceCollection services, string uri)
    {
        ClusterAddress.Require(uri);
        var key = $"Orleans.Doozer {uri}";
        var registration = new ClientRegistration(uri, provider => DoozerServiceCollectionExtensions.Connect(provider, uri, Options.DefaultName));
        if (services.All(service => service.ServiceType != typeof(ClientRegistration)))
        {
            registration.AddTo(services);
        }

        // The application's own client may be that of another cluster.
        registration.AddTo(services, key);
        return provider => provider.GetService<ClientRegistration>()?.Uri == uri ? provider.GetRequiredService<IDoozer>() : provider.GetRequiredKeyedService<IDoozer>(key);
    }

    public void AddTo(IServiceCollection services)
    {
        AddLog(services);
        services.AddSingleton(this);
        services.TryAddSingleton<IDoozer>(provider => provider.GetRequiredService<ClientRegistration>().Create(provider));
    }

    public void AddTo(IServiceCollection services, string key)
    {
        AddLog(services);
        services.AddKeyedSingleton(key, this);
        services.TryAddKeyedSingleton<IDoozer>(key, (provider, _) => provider.GetRequiredKeyedService<ClientRegistration>(key).Create(provider));
    }

    private static void AddLog(IServiceCollection services) => services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, ApplicationLog>());
}
