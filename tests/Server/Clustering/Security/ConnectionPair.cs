using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests.Security;

/// <summary>An open connection between two programs.</summary>
internal sealed class ConnectionPair(Stream caller, Stream called) : IAsyncDisposable
{
    public static async Task<ConnectionPair> OpenAsync(ClusterIdentity client, ClusterIdentity server)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = new TcpClient();
        await socket.ConnectAsync((IPEndPoint)listener.LocalEndpoint, timeout.Token);
        var answering = Handshake.AsServerAsync(await listener.AcceptSocketAsync(timeout.Token), server, timeout.Token);
        return new(await Handshake.AsClientAsync(socket.GetStream(), client, "127.0.0.1", timeout.Token), (await answering)!);
    }

    /// <summary>Checks whether data written on one side reaches the other.</summary>
    public async Task<bool> IsOpenAsync()
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        try
        {
            await caller.WriteAsync(new byte[1], timeout.Token);
            return await called.ReadAsync(new byte[1], timeout.Token) == 1;
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await caller.DisposeAsync();
        await called.DisposeAsync();
    }
}
