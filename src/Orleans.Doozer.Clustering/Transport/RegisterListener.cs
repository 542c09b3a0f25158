using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// The register's own TCP listener: up before the silo, since the silo cannot start without the table. Garbage closes the
/// connection it came on and nothing else.
/// </summary>
/// <param name="endpoint">Where to listen; port 0 takes a free one.</param>
/// <param name="handler">Answers one request of the cluster, and for the node (or nobody in particular), that its sender names.</param>
/// <param name="logger">The log.</param>
/// <param name="identity">Whom callers must belong to; null for everybody.</param>
public sealed class RegisterListener(
    IPEndPoint endpoint, Func<string, NodeId, RegisterRequest, CancellationToken, Task<RegisterReply>> handler, ILogger logger,
    ClusterIdentity? identity = null) : IAsyncDisposable
{
    /// <summary>How many connections of the cluster's nodes and clients are kept.</summary>
    public const int ConnectionLimit = 512;

    private const int UnknownPeerLimit = 128;

    private static readonly TimeSpan FrameTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan UnknownPeerTimeout = TimeSpan.FromSeconds(5);
    private readonly SemaphoreSlim _large = new(8);
    private readonly ConnectionLimits _limits = new(ProcessLimits.Connections(UnknownPeerLimit), ConnectionLimit);
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<TcpClient, Task> _connections = new();
    private TcpListener? _listener;
    private Task _accepting = Task.CompletedTask;
    private string? _refused;

    /// <summary>Where it listens, once started.</summary>
    public IPEndPoint LocalEndpoint => (IPEndPoint)(_listener ?? throw new InvalidOperationException("not started")).LocalEndpoint;

    /// <summary>Starts listening.</summary>
    /// <exception cref="SocketException">The address cannot be had.</exception>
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

                // Registered before it runs, so that a connection that ends at once is taken out after it was put in.
                var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _connections[client] = ServeAfterAsync(started.Task, client, _limits.Enter(client));
                started.SetResult();
            }
            catch (Exception exception) when (exception is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                if (!_stopping.IsCancellationRequested)
                {
                    logger.AcceptFailed(exception);
                    await Task.Delay(TimeSpan.FromMilliseconds(50), CancellationToken.None);
                }
            }
        }
    }

    private async Task ServeAfterAsync(Task started, TcpClient client, LinkedListNode<IDisposable> place)
    {
        await started;
        try
        {
            using (client)
            {
                await ServeAsync(client, place);
            }
        }
        catch (StrangerException exception) when (Interlocked.Exchange(ref _refused, exception.Message) != exception.Message)
        {
            // Once for each reason: a node that is refused tries again each second.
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
            _limits.Leave(place);
            _connections.TryRemove(client, out _);
        }
    }

    private async Task ServeAsync(TcpClient client, LinkedListNode<IDisposable> place)
    {
        if (client.Client is not { } socket)
        {
            // Others came in a burst and took its place.
            return;
        }

        FrameStream.Tune(socket);
        await using var stream = await OpenAsync(client);
        await ServeAsync(stream, isPeer => _limits.MarkActive(place, isPeer));
    }

    /// <summary>Answers what comes on a connection until its other side ends it.</summary>
    /// <param name="stream">The connection.</param>
    /// <param name="spoke">Told after each request whether the caller has proven to be one of the cluster.</param>
    /// <exception cref="InvalidDataException">What came is no request; the caller was told so.</exception>
    internal async Task ServeAsync(Stream stream, Action<bool> spoke)
    {
        var isPeer = false;
        while (true)
        {
            // A half-open peer says nothing for ever; its connection is let go. A living client connects again.
            using var idle = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            idle.CancelAfter(isPeer ? IdleTimeout : UnknownPeerTimeout);
            try
            {
                var limit = isPeer ? FrameStream.Limit : FrameStream.UnknownPeerLimit;
                if (await FrameStream.ReadAsync(stream, RegisterJson.Default.RequestFrame, FrameTimeout, idle.Token, limit, _large) is not { } frame)
                {
                    return;
                }

                var reply = await handler(frame.ClusterId, frame.To, frame.Request, _stopping.Token);
                isPeer |= frame.ClusterId.Length > 0 && reply is not (RejectedReply or WelcomeReply);
                spoke(isPeer);
                await ReplyAsync(stream, reply);
            }
            catch (InvalidDataException exception)
            {
                // A node of another version learns that only from an answer.
                await ReplyAsync(stream, new RejectedReply(exception.Message));
                throw;
            }
        }
    }

    /// <summary>Nothing that a caller sends is looked at before it has proven that it belongs to the cluster.</summary>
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
