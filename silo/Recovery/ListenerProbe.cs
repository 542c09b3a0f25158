using System.Net.Sockets;
using Orleans.Doozer.Clustering;

namespace Doozer.Silo;

/// <summary>Finds a running silo by its open port, which also works if it is paused or has other credentials.</summary>
internal static class ListenerProbe
{
    /// <summary>Determines whether a process accepts connections at <c>host:port</c>.</summary>
    public static async Task<bool> AnswersAsync(string address, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (!RegisterAddress.TryParse(address, out var host, out var port))
        {
            return false;
        }

        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(host, port, cancellationToken).AsTask().WaitAsync(timeout, cancellationToken);
            return true;
        }
        catch (Exception exception) when (exception is SocketException or TimeoutException)
        {
            // As with the other nodes, an address that does not answer in time counts as stopped.
            return false;
        }
    }
}
