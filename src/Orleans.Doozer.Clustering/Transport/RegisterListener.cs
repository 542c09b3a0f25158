using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// The register's TCP listener. It starts before the silo, which cannot start without the table. Malformed input closes only the
/// connection on which it arrived.
/// </summary>
/// <param name="endpoint">The listen endpoint. Port 0 selects a free port.</param>
/// <param name="handler">Answers one request, given the cluster id and the recipient, if any, that the sender named.</param>
/// <param name="logger">The logger.</param>
/// <param name="identity">The credentials that authenticate callers, or null to accept all.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RegisterListener(
    IPEndPoint endpoint, Func<string, NodeId, RegisterRequest, CancellationToken, Task<RegisterReply>> handler, ILogger logger,
    ClusterIdentity? identity = null) : IAsyncDisposable
{
    /// <summary>The maximum number of connections from the cluster's nodes and clients.</summary>
    public const int ConnectionLimit = 512;

    private const int UnknownPeerLimit = 128;

    private static readonly TimeSpan FrameTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan UnknownPeerTimeout = TimeSpan.FromSeconds(5);
    private readonly SemaphoreSlim _largeFrames = new(8);
    private readonly ConnectionLimits _limits = new(ProcessLimits.MaxConnections(UnknownPeerLimit), ConnectionLimit);
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<TcpClient, Task> _connections = new();
    private TcpListener? _listener;
    private Task _accepting = Task.CompletedTask;
    private string? _lastRejection;

    /// <summary>Gets the bound endpoint of a started listener.</summary>
    public IPEndPoint LocalEndpoint =>
        (IPEndPoint)(_listener ?? throw new InvalidOperationException("not started")).LocalEndpoint;

    /// <summary>Starts listening.</summary>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public void Start()
    {
        _listener = new TcpListener(endpoint);
        _listener.Start(backlog: 128);
        _accepting = AcceptAsync(_listener);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _listener?.Dispose();
        foreach (var client in _connections.Keys)
        {
            client.Dispose();
        }

        await _accepting;
        await Task.WhenAll(_connections.Values);
    }

    private async Task AcceptAsync(TcpListener listener)
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                var client = await listener.AcceptTcpClientAsync(_stopping.Token);

                // The connection is registered before it is served, so that its removal cannot precede its registration.
                var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _connections[client] = ServeAfterAsync(started.Task, client, _limits.Enter(client));
                started.SetResult();
            }
            catch (Exception exception) when (
                exception is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                if (!_stopping.IsCancellationRequested)
                {
                    logger.AcceptFailed(exception);
                    await Task.Delay(TimeSpan.FromMilliseconds(50), CancellationToken.None);
                }
            }
        }
    }

    private async Task ServeAfterAsync(Task started, TcpClient client, LinkedListNode<IDisposable> entry)
    {
        await started;
        try
        {
            using (client)
            {
                await ServeAsync(client, entry);
            }
        }
        catch (StrangerException exception) when (Interlocked.Exchange(ref _lastRejection, exception.Message) != exception.Message)
        {
            // A repeated reason is logged only once, because a rejected node retries every second.
            logger.RefusedUnauthenticated(exception.Message);
        }
        catch (Exception exception) when (exception is IOException or SocketException or InvalidDataException
            or OperationCanceledException or ObjectDisposedException or RegisterUnavailableException)
        {
            logger.ConnectionClosed(exception.Message);
        }
        catch (Exception exception)
        {
            logger.ConnectionFailed(exception);
        }
        finally
        {
            _limits.Leave(entry);
            _connections.TryRemove(client, out _);
        }
    }

    private async Task ServeAsync(TcpClient client, LinkedListNode<IDisposable> entry)
    {
        if (client.Client is not { } socket)
        {
            // A burst of newer connections has already evicted this one.
            return;
        }

        FrameStream.ConfigureSocket(socket);
        await using var stream = await OpenAsync(client);
        await ServeAsync(stream, isPeer => _limits.MarkActive(entry, isPeer));
    }

    /// <summary>Answers the requests on a connection until the peer closes it.</summary>
    /// <param name="stream">The connection.</param>
    /// <param name="onRequest">Called after each request with whether the caller has proven to be a cluster member.</param>
    /// <exception cref="InvalidDataException">The input is not a request. The caller has been sent a rejection.</exception>
    internal async Task ServeAsync(Stream stream, Action<bool> onRequest)
    {
        var isPeer = false;
        while (true)
        {
            // A half-open connection would stay idle forever, so idle ones are closed. A live client reconnects.
            using var idle = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            idle.CancelAfter(isPeer ? IdleTimeout : UnknownPeerTimeout);
            try
            {
                var limit = isPeer ? FrameStream.MaxFrameBytes : FrameStream.MaxUnknownPeerFrameBytes;
                var frame = await FrameStream.ReadAsync(
                    stream, RegisterJson.Default.RequestFrame, FrameTimeout, idle.Token, limit, _largeFrames);
                if (frame is null)
                {
                    return;
                }

                var reply = await handler(frame.ClusterId, frame.To, frame.Request, _stopping.Token);
                isPeer |= frame.ClusterId.Length > 0 && reply is not (RejectedReply or WelcomeReply);
                onRequest(isPeer);
                await ReplyAsync(stream, reply);
            }
            catch (InvalidDataException exception)
            {
                // Only a reply can inform a node of another version about the mismatch.
                await ReplyAsync(stream, new RejectedReply(exception.Message));
                throw;
            }
        }
    }

    /// <summary>Authenticates the caller, if credentials are configured, before any of its input is parsed.</summary>
    private async Task<Stream> OpenAsync(TcpClient client)
    {
        if (identity is null)
        {
            return client.GetStream();
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        timeout.CancelAfter(FrameTimeout);
        if (await Handshake.AsServerAsync(client.Client, identity, timeout.Token) is { } encrypted)
        {
            return encrypted;
        }

        await ReplyAsync(client.GetStream(), new RejectedReply(Handshake.Wanted));
        throw new IOException("a caller without the cluster's secret");
    }

    private async Task ReplyAsync(Stream stream, RegisterReply reply)
    {
        using var sending = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        sending.CancelAfter(FrameTimeout);
        await FrameStream.WriteAsync(stream, reply, RegisterJson.Default.RegisterReply, sending.Token);
    }
}
