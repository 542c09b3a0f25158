using System.Net.Sockets;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Gateway.Tests.Support;

internal static class TlsClients
{
    public static async Task<RawClient> ConnectAsync(this GatewayHost host, ClusterIdentity identity)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(host.Address);
        return new(socket, await Handshake.AsClientAsync(new NetworkStream(socket), identity, "localhost", default));
    }
}
