using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests.Security;

/// <summary>An open connection between two programs.</summary>
internal sealed class ConnectionPair(Stream caller, Stream called) : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public static async Task<ConnectionPair> OpenAsync(ClusterIdentity client, ClusterIdentity server)
    {
        using var patience = new CancellationTokenSource(Patience);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = new TcpClient();
        await socket.ConnectAsync((IPEndPoint)listener.LocalEndpoint, patience.Token);
        var answering = Handshake.AsServerAsync(await listener.AcceptSocketAsync(patience.Token), server, patience.Token);
        return new(await Handshake.AsClientAsync(socket.GetStream(), client, "127.0.0.1", patience.Token), (await answering)!);
    }

    /// <summary>Checks whether data written on one side reaches the other.</summary>
    public async Task<bool> IsOpenAsync()
    {
        using var patience = new CancellationTokenSource(Patience);
        try
        {
            await caller.WriteAsync(new byte[1], patience.Token);
            return await called.ReadAsync(new byte[1], patience.Token) == 1;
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
