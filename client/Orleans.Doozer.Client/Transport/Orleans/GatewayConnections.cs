using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Doozer.Security;
using Orleans.Messaging;

namespace Orleans.Doozer;

/// <summary>Configures how an Orleans client finds its gateways and connects to them.</summary>
internal static class GatewayConnections
{
    public static IClientBuilder UseGateways(
        this IClientBuilder builder, Func<IServiceProvider, GatewayFinder> finder, string clusterName, ClusterIdentity? identity)
    {
        ArgumentNullException.ThrowIfNull(builder);
        GeneratedCode.AddTo(builder.Services, typeof(DoozerClient));
        builder.Services.Configure<ClusterOptions>(cluster =>
        {
            // Orleans rejects connections between different ids. Unlike Doozer's cluster id, the name is known before joining.
            cluster.ClusterId = clusterName;
        });
        builder.Services.Configure<GatewayOptions>(gateway => gateway.GatewayListRefreshPeriod = GatewayFinder.RefreshPeriod);
        builder.Services.AddSingleton<IGatewayListProvider>(finder);
        builder.Services.AddSingleton<GatewayDialer>();
        builder.Services.AddSingleton(services =>
            new GatewayReconnector(services.GetRequiredService<GatewayDialer>().TryConnectAsync, TimeProvider.System));
        return builder.Configure<ClientConnectionOptions>(connections => connections.ConfigureConnection(connection =>
        {
            if (identity is not null)
            {
                connection.Encrypt(identity);
            }

            if (connection.ApplicationServices.GetRequiredService<IGatewayListProvider>() is GatewayFinder gateways)
            {
                connection.UseGuard(
                    context => gateways.VerifyGatewayAsync(context.RemoteEndPoint, context.ConnectionClosed));
            }

            connection.Use(next => context => RunAndReconnectAsync(next, context, connection.ApplicationServices));
        }));
    }

    private static async Task RunAndReconnectAsync(ConnectionDelegate next, ConnectionContext context, IServiceProvider services)
    {
        var reconnector = services.GetRequiredService<GatewayReconnector>();
        var remote = context.RemoteEndPoint;

        // Only a failed handshake throws, and the gateway holds nothing for a client that it has not accepted.
        await next(context).ConfigureAwait(false);
        if (remote is IPEndPoint gateway)
        {
            reconnector.OnClosed(gateway);
        }
    }
}
