using System.Net;
using System.Net.Sockets;

namespace Orleans.Doozer.Clustering;

/// <summary>The result of connecting to a silo's port.</summary>
internal enum ConnectResult
{
    /// <summary>A process listens at the port, although it may hang.</summary>
    Connected,

    /// <summary>The host reported that no process listens at the port.</summary>
    Refused,

    /// <summary>The host did not answer.</summary>
    Unreachable,
}

/// <summary>Tests whether a silo's port is open.</summary>
internal static class SiloPort
{
    public static async Task<ConnectResult> ConnectAsync(EndPoint port, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var client = new TcpClient(port is IPEndPoint ? port.AddressFamily : AddressFamily.Unknown);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        try
        {
            // A name lookup may ignore the token.
            await client.Client.ConnectAsync(port, deadline.Token).AsTask().WaitAsync(deadline.Token);
            return ConnectResult.Connected;
        }
        catch (SocketException exception)
        {
            return exception.SocketErrorCode == SocketError.ConnectionRefused ? ConnectResult.Refused : ConnectResult.Unreachable;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return ConnectResult.Unreachable;
        }
    }
}
