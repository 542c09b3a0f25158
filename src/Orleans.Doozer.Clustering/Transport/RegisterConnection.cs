using System.Net.Sockets;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering;

/// <summary>The connection to one register listener. It carries one call at a time, and reconnects when necessary.</summary>
/// <remarks>
/// A call whose turn has begun runs on its own timeouts, even if its caller stops waiting. During an outage, callers spend nearly
/// all their time in the queue. If each deadline canceled the handshake, none would complete until that queue happened to empty.
/// </remarks>
internal sealed class RegisterConnection(
    string address, TimeSpan connectTimeout, TimeSpan callTimeout, TimeProvider time, ClusterIdentity? identity) : IDisposable
{
    private readonly SemaphoreSlim _mutex = new(1);
    private readonly CancellationTokenSource _closed = new();
    private Stream? _stream;
    private Socket? _socket;

    /// <summary>
    /// Gets whether the connection is open. Between calls, the socket is readable only if the peer closed it.
    /// </summary>
    public bool IsOpen
    {
        get
        {
            try
            {
                return _stream is not null && (_mutex.CurrentCount == 0 || _socket?.Poll(0, SelectMode.SelectRead) == false);
            }
            catch (Exception exception) when (exception is ObjectDisposedException or SocketException)
            {
                return false;
            }
        }
    }

    // A handshake needs several round trips, and CPU time on both sides.
    private TimeSpan TransferTimeout => connectTimeout * 4;

    public async Task<RegisterReply> CallAsync(RequestFrame request, CancellationToken cancellationToken)
    {
        await _mutex.WaitAsync(cancellationToken);
        var turn = TakeTurnAsync(request, cancellationToken);
        turn.Ignore();
        return await turn.WaitAsync(cancellationToken);
    }

    // The semaphore and the source are not disposed: they have no handle to free, and calls in flight still use them.
    public void Dispose()
    {
        _closed.Cancel();
        Drop();
    }

    private async Task<RegisterReply> TakeTurnAsync(RequestFrame request, CancellationToken abandoned)
    {
        var isReused = _stream is not null;
        try
        {
            return await ExchangeAsync(request, abandoned);
        }
        catch (Exception exception) when (isReused && exception is (IOException or SocketException))
        {
            // The listener closed the connection after the last call and may have restarted, so the call is retried once.
            return await ExchangeAsync(request, abandoned);
        }
        finally
        {
            // The connection may have opened while it was being disposed.
            if (_closed.IsCancellationRequested)
            {
                Drop();
            }

            _mutex.Release();
        }
    }

    private async Task<RegisterReply> ExchangeAsync(RequestFrame request, CancellationToken abandoned)
    {
        ObjectDisposedException.ThrowIf(_closed.IsCancellationRequested, this);
        var stream = _stream ??= await ConnectAsync();
        abandoned.ThrowIfCancellationRequested();
        using var timeout = new CancellationTokenSource(callTimeout, time);
        try
        {
            await FrameStream.WriteAsync(stream, request, RegisterJson.Default.RequestFrame, timeout.Token);
            return await FrameStream.ReadAsync(stream, RegisterJson.Default.RegisterReply, TransferTimeout, timeout.Token)
                ?? throw new IOException("it closed the connection without an answer; perhaps it runs another version of Doozer");
        }
        catch
        {
            // A late reply may still arrive on this connection, and must not be mistaken for the reply to the next request.
            Drop();
            throw;
        }
    }

    private async Task<Stream> ConnectAsync()
    {
        if (!RegisterAddress.TryParse(address, out var host, out var port))
        {
            throw new IOException("invalid address");
        }

        var client = new TcpClient();
        var limit = connectTimeout;
        try
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_closed.Token);
            deadline.CancelAfter(limit);
            await client.Client.ConnectToNodeAsync(host, port, deadline.Token);
            FrameStream.ConfigureSocket(_socket = client.Client);
            limit = TransferTimeout;
            deadline.CancelAfter(limit);
            return identity is null
                ? client.GetStream()
                : await Handshake.AsClientAsync(client.GetStream(), identity, host, deadline.Token);
        }
        catch (OperationCanceledException) when (!_closed.IsCancellationRequested)
        {
            client.Dispose();
            throw new IOException($"no connection within {limit.TotalMilliseconds:0} ms");
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    private void Drop() => Interlocked.Exchange(ref _stream, null)?.Dispose();
}
