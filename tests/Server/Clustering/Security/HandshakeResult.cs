using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests.Security;

/// <summary>The result of a handshake between two processes, as seen from each side.</summary>
/// <param name="Client">Why the client failed or was disconnected; null if it received a reply.</param>
/// <param name="Server">Why the server failed, or "plain"; null if it received a request.</param>
internal sealed record HandshakeResult(string? Client, string? Server)
{
    public bool Succeeded => Client is null && Server is null;

    /// <summary>Connects the client to the server, which echoes one byte.</summary>
    public static async Task<HandshakeResult> OfAsync(ClusterIdentity? client, ClusterIdentity? server)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var answering = AnswerAsync(listener, server, timeout.Token);
        var calling = CallAsync((IPEndPoint)listener.LocalEndpoint, client, timeout.Token);
        return new(await calling, await answering);
    }

    private static async Task<string?> AnswerAsync(TcpListener listener, ClusterIdentity? identity, CancellationToken stop)
    {
        using var socket = await listener.AcceptSocketAsync(stop);
        try
        {
            await using var stream = identity is null ? new NetworkStream(socket) : await Handshake.AsServerAsync(socket, identity, stop);
            if (stream is null)
            {
                return "plain";
            }

            var asked = new byte[1];
            await stream.ReadExactlyAsync(asked, stop);

            // The reply is as long as a short message, because the client detects a plaintext server from its reply.
            await stream.WriteAsync(new byte[64], stop);
            return null;
        }
        catch (IOException exception)
        {
            return exception.Message;
        }
    }

    private static async Task<string?> CallAsync(IPEndPoint address, ClusterIdentity? identity, CancellationToken stop)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(address, stop);
        try
        {
            await using var stream = identity is null ? client.GetStream() : await Handshake.AsClientAsync(client.GetStream(), identity, "127.0.0.1", stop);
            await stream.WriteAsync(new byte[1], stop);
            await stream.ReadExactlyAsync(new byte[1], stop);
            return null;
        }
        catch (IOException exception)
        {
            return exception.Message;
        }
    }
}
