using System.Net;
using System.Net.Sockets;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>A proxy to a local port that limits the combined bandwidth of all its connections.</summary>
internal sealed class ThrottledProxy : IAsyncDisposable
{
    private const int Piece = 16 * 1024;
    private const int LargeTransferBytes = 4 * Piece;
    private const int TrickleBytes = 128;
    private static readonly TimeSpan TrickleInterval = TimeSpan.FromMilliseconds(25);
    private readonly TcpListener _listener;
    private readonly int _to;
    private readonly TimeSpan _time;
    private readonly SemaphoreSlim _line = new(1);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;
    private volatile TaskCompletionSource? _heldBack;
    private long _bytes;

    public ThrottledProxy(int from, int to, int bytesPerSecond)
    {
        (_listener, _to, _time) = (new(IPAddress.Loopback, from), to, TimeSpan.FromSeconds((double)Piece / bytesPerSecond));
        _listener.Start();
        _serving = ServeAsync();
    }

    /// <summary>
    /// The number of further bytes, in either direction, after which the connection breaks once; null for never.
    /// </summary>
    public int? BreaksAfter { get; set; }

    /// <summary>
    /// Slows each stream that carries a large transfer until <see cref="Release"/>, so that a megabyte takes over three minutes.
    /// The stream does not stop, because a client would replace a silent connection.
    /// </summary>
    /// <returns>A task that completes when a stream is slowed.</returns>
    public Task HoldBackLargeTransfers()
    {
        var heldBack = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _heldBack = heldBack;
        return heldBack.Task;
    }

    /// <summary>Returns the bytes that were carried in both directions since the previous call.</summary>
    public long TakeByteCount() => Interlocked.Exchange(ref _bytes, 0);

    public void Release() => _heldBack = null;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Stop();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            _ = CarryAsync(await _listener.AcceptTcpClientAsync(_stop.Token));
        }
    }

    private async Task CarryAsync(TcpClient client)
    {
        // Otherwise the socket buffer would absorb most of the data immediately.
        client.ReceiveBufferSize = Piece;
        using var near = client;
        using var far = new TcpClient();
        await far.ConnectAsync(IPAddress.Loopback, _to, _stop.Token);
        await Task.WhenAny(CarryAsync(near.GetStream(), far.GetStream()), CarryAsync(far.GetStream(), near.GetStream()));
    }

    private async Task CarryAsync(NetworkStream from, NetworkStream to)
    {
        var piece = new byte[Piece];
        var carried = 0L;
        while (true)
        {
            var heldBack = carried > LargeTransferBytes ? _heldBack : null;
            var count = await from.ReadAsync(piece.AsMemory(0, heldBack is null ? Piece : TrickleBytes), _stop.Token);
            if (count == 0)
            {
                return;
            }

            carried += count;
            Interlocked.Add(ref _bytes, count);
            if (heldBack is not null)
            {
                // Only a backlog fills the buffer. A short message after an earlier large transfer does not.
                if (count == TrickleBytes)
                {
                    heldBack.TrySetResult();
                }

                await Task.Delay(TrickleInterval, _stop.Token);
            }

            await _line.WaitAsync(_stop.Token);
            try
            {
                await Task.Delay(_time * ((double)count / Piece), _stop.Token);
            }
            finally
            {
                _line.Release();
            }

            if (BreaksAfter is { } left && (BreaksAfter = left > count ? left - count : null) is null)
            {
                await to.WriteAsync(piece.AsMemory(0, left), _stop.Token);
                return;
            }

            await to.WriteAsync(piece.AsMemory(0, count), _stop.Token);
        }
    }
}
