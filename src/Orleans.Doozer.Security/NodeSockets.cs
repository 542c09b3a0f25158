using System.Net;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;

namespace Orleans.Doozer.Security;

/// <summary>Opens the TCP connection on which a <see cref="Handshake"/> or a plain protocol then runs.</summary>
internal static class NodeSockets
{
    /// <summary>Connects to a node by host name or IP address.</summary>
    /// <exception cref="SocketException">The name is unknown, or no address accepts the connection.</exception>
    public static async Task ConnectToNodeAsync(this Socket socket, string host, int port, CancellationToken cancellationToken)
    {
        var addresses = IPAddress.TryParse(host, out var address)
            ? [address] : await NameLookups.Shared.ResolveAsync(host).WaitAsync(cancellationToken).ConfigureAwait(false);
        await socket.ConnectToNodeAsync(addresses, port, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Tries the IPv4 addresses first, because a node listens on its name's IPv4 address if there is one. An unresponsive
    /// IPv6 address would use up the caller's timeout: Windows takes two seconds to report a closed port, even on loopback.
    /// </summary>
    public static async Task ConnectToNodeAsync(
        this Socket socket, IPAddress[] addresses, int port, CancellationToken cancellationToken)
    {
        SocketException? first = null;
        foreach (var address in addresses.Where(address => socket.DualMode || address.AddressFamily == socket.AddressFamily)
            .OrderBy(static address => address.AddressFamily != AddressFamily.InterNetwork))
        {
            try
            {
                await socket.ConnectAsync(address, port, cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (SocketException exception)
            {
                first ??= exception;
            }
        }

        ExceptionDispatchInfo.Throw(first ?? new SocketException((int)SocketError.HostNotFound));
    }

    /// <summary>Enables TCP keep-alive as far as the platform supports it. Without probes, a host that has vanished looks like an
    /// idle one, and a watch can be idle for days.</summary>
    public static void TryEnableKeepAlive(this Socket socket)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 10);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        }
        catch (SocketException)
        {
            // Wine and older versions of Windows lack some of these options. The connection works with the system's defaults.
        }
    }
}
