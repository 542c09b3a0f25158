using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using Orleans.Messaging;

#pragma warning disable IDE0130 // Hosting extensions belong in the namespace where .NET users expect them.

namespace Orleans.Hosting;

/// <summary>
/// Connects an application's Orleans client to a Doozer cluster, in order to call its grains directly. Other applications need
/// only <see cref="DoozerServiceCollectionExtensions"/>.
/// </summary>
public static class DoozerClientBuilderExtensions
{
    /// <summary>Registers <see cref="IDoozer"/> for one store.</summary>
    public static IClientBuilder UseDoozer(this IClientBuilder builder, Action<DoozerClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddDoozerClient(configure);
        return builder;
    }

    /// <summary>Finds the gateways of a cluster of doozerd nodes.</summary>
    /// <param name="builder">The client.</param>
    /// <param name="uri">Some of the nodes, by their <c>-l</c> addresses: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    /// <param name="clusterName">The cluster's name, as on its nodes (<c>-c</c>).</param>
    /// <param name="identity">
    /// The credentials, or null to read <c>DOOZER_SECRET</c> and the related environment variables.
    /// </param>
    /// <exception cref="OrleansConfigurationException">The URI is invalid.</exception>
    public static IClientBuilder UseDoozerClustering(
        this IClientBuilder builder, string uri, string clusterName = "local", ClusterIdentity? identity = null)
    {
        var address = ParseSetting(() => ClusterAddress.Parse(uri));
        identity ??= ParseSetting(() => IdentitySettings.FromEnvironment().Open());
        builder.FindGateways(ParseSetting(() => ClusterAddress.RegistersOf(address)), clusterName, identity);
        builder.Services.AddSingleton(services =>
        {
            var finder = services.GetRequiredService<IGatewayListProvider>() as GatewayFinder;
            return new ClientPorts(address with { Identity = identity }, () => finder?.DescribeCluster());
        });
        return builder;
    }

    /// <summary>Finds the gateways of an application's own cluster whose silos use <c>UseDoozerClustering</c>.</summary>
    /// <param name="builder">The client.</param>
    /// <param name="registers">The addresses of some of the silos' membership registers, each as <c>host:port</c>.</param>
    /// <param name="clusterName">The cluster's name, as on its silos.</param>
    /// <param name="identity">The credentials, like <c>DoozerClusteringOptions.Identity</c> on the silos; null for none.</param>
    /// <exception cref="OrleansConfigurationException">An address is invalid.</exception>
    public static IClientBuilder UseDoozerClustering(
        this IClientBuilder builder, IReadOnlyList<string> registers, string clusterName = "local",
        ClusterIdentity? identity = null)
    {
        var nodes = registers.Select(address => RegisterAddress.TryParse(address, out _, out _)
            ? new NodeAddress(address, address)
            : throw new OrleansConfigurationException(
                $"UseDoozerClustering: '{DoozerUri.WithoutQuery(address)}' is not a valid address: write host:port.")).ToList();
        if (nodes.Count == 0)
        {
            throw new OrleansConfigurationException(
                "UseDoozerClustering: the address list is empty; specify at least one membership register as host:port.");
        }

        return builder.UseGateways(
            services => new(
                nodes, FindRequiredName(services, clusterName), (node, hello) => QuerySiloAsync(node, identity, hello),
                services.GetRequiredService<ILogger<GatewayFinder>>(), TimeProvider.System),
            clusterName,
            identity);
    }

    /// <summary>Queries a silo's register. Its rejection recommends variables that this kind of client does not read.</summary>
    private static async Task<ClusterTable> QuerySiloAsync(NodeAddress node, ClusterIdentity? identity, Action onHello)
    {
        try
        {
            return await MembershipRegisterClient.QueryAsync(node, identity, onHello).ConfigureAwait(false);
        }
        catch (StrangerException exception)
        {
            var cause = identity is null ? "it requires credentials" : exception.Message;
            throw new StrangerException(
                $"{cause}; this client does not read DOOZER_SECRET: match the silos' credentials with 'identity:' in "
                    + "UseDoozerClustering, or with Orleans:Clustering:Secret",
                exception);
        }
    }

    // A ClusterId that is set in code replaces the name. Older silos do not report it, so only Orleans' handshake checks it.
    private static string? FindRequiredName(IServiceProvider services, string clusterName) =>
        services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId == clusterName ? clusterName : null;

    private static IClientBuilder FindGateways(
        this IClientBuilder builder, IReadOnlyList<NodeAddress> nodes, string clusterName, ClusterIdentity? identity) =>
        builder.UseGateways(
            services => GatewayFinder.Create(
                nodes, identity, FindRequiredName(services, clusterName), services.GetRequiredService<ILogger<GatewayFinder>>()),
            clusterName,
            identity);

    internal static T ParseSetting<T>(Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (FormatException exception)
        {
            throw new OrleansConfigurationException(exception.Message);
        }
    }
}
