using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>Finds the addresses through which this machine reaches the cluster.</summary>
internal static partial class ClusterRoutes
{
    /// <summary>Returns the local address of the route to each node in the client's URI, or else that of this silo.</summary>
    public static async Task<IReadOnlyList<IPAddress>> FindAsync(
        IDoozer doozer, IServiceProvider services, ILogger logger, CancellationToken cancellationToken)
    {
        if (doozer is DoozerClient { Connection.ClientPorts: { } ports })
        {
            var routes = ports.Uri.Addresses.Select(node => FindAsync(node, logger, cancellationToken));
            return [.. (await Task.WhenAll(routes).ConfigureAwait(false)).OfType<IPAddress>()];
        }

        if (services.GetService<ILocalSiloDetails>() is { } silo)
        {
            return [silo.SiloAddress.Endpoint.Address];
        }

        return [];
    }

    private static async Task<IPAddress?> FindAsync(ServerAddress node, ILogger logger, CancellationToken cancellationToken)
    {
        try
        {
            // Connecting a datagram socket selects a route, and sends nothing.
            using var socket = new Socket(SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(node.Host, node.Port, cancellationToken).ConfigureAwait(false);
            var local = ((IPEndPoint)socket.LocalEndPoint!).Address;
            return local.IsIPv4MappedToIPv6 ? local.MapToIPv4() : local;
        }
        catch (Exception exception) when (exception is SocketException or ArgumentException)
        {
            // The client itself reports a cluster that it cannot reach.
            LogNoRoute(logger, node.Host, exception.Message);
            return null;
        }
    }

    [LoggerMessage(5, LogLevel.Debug, "The announced address is not compared with the route to {Host}: {Reason}")]
    private static partial void LogNoRoute(ILogger logger, string host, string reason);
}
