using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer;
using Orleans.Messaging;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Stores an Orleans application's membership table in a Doozer cluster.</summary>
public static class DoozerMembershipExtensions
{
    /// <summary>
    /// Adds the Doozer membership provider to a silo (<c>silo.Services</c>) or an Orleans client (<c>client.Services</c>). The
    /// table belongs to the application's <see cref="ClusterOptions.ClusterId"/>. Also registers <see cref="IDoozer"/>, unless
    /// the application does.
    /// </summary>
    /// <param name="services">The services of the silo or client.</param>
    /// <param name="uri">One or more nodes of the Doozer cluster: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    public static IServiceCollection AddDoozerMembership(this IServiceCollection services, string uri)
    {
        ArgumentNullException.ThrowIfNull(services);
        var doozer = ClientRegistration.RegisterShared(services, uri);
        SiloMembers.AddTo(services);
        services.RemoveAll<MembershipMonitor>().AddSingleton(provider => new MembershipMonitor(
            doozer(provider), new(provider.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId),
            new MonitoredSilo(provider), DoozerClock.Of(provider), provider.GetRequiredService<ILogger<MembershipMonitor>>()));
        services.RemoveAll<IMembershipTable>().AddSingleton<IMembershipTable>(provider => new StoreMembershipTable(
            doozer(provider), provider.GetRequiredService<IOptions<ClusterOptions>>(), FindMonitor(provider)));
        services.RemoveAll<IGatewayListProvider>().AddSingleton<IGatewayListProvider, StoreGateways>();
        services.Configure<GatewayOptions>(gateway => gateway.GatewayListRefreshPeriod = GatewayFinder.RefreshPeriod);
        return services;
    }

    private static MembershipMonitor? FindMonitor(IServiceProvider provider)
    {
        // An Orleans client has no row in the table.
        if (provider.GetService<ILocalSiloDetails>() is null)
        {
            return null;
        }

        return provider.GetRequiredService<MembershipMonitor>();
    }
}
