using System.Net.Sockets;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Protocol.Wire;

/// <summary>Connects to a node, authenticates with the URI's secret key and selects its store.</summary>
internal delegate Task<WireConnection> WireOpener(
    DoozerUri uri, ServerAddress address, CancellationToken cancellationToken, TimeProvider? time, Action? onAccepted);

/// <summary>A TCP connection that multiplexes any number of concurrent requests by their tags.</summary>
internal sealed class WireConnection : IDisposable
{
    private const int LargeBytes = 16 * 1024;
    private const int RequestsMax = 1000;

    /// <summary>Multiplies a request's timeout during a large transfer, so that 15 s becomes two minutes.</summary>
    private const int BulkTimeoutFactor = 8;

    private readonly Func<bool> hasUnreadBytes;
    private readonly Stream stream;
    private readonly FrameReader reader;
    private readonly RequestWriter writer;
    private readonly KeepAlive? keepAlive;
    private readonly Lock gate = new();
    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<int, PendingRequest> pending = [];
    private int nextTag;
    private bool isMonitoring;
    private long pendingBytes;
    private long extraActivity;
    private Exception? failure;

    /// <summary>Takes over the stream of an open connection.</summary>
    internal WireConnection(
        Stream stream, ServerAddress address, ClusterIdentity? identity, TimeProvider? time, Func<bool> hasUnreadBytes)
    {
        this.hasUnreadBytes = hasUnreadBytes;
        this.stream = stream;
        Address = address;
        reader = new FrameReader(stream, address);
        var side = new SideConnection(token => OpenAsync(address, token, identity), closed.Task, TimeProvider.System);
        keepAlive = time is null
            ? null
            : new KeepAlive(time, GetKeepAliveState, () => _ = PingAsync(side), CloseUnresponsive)
            {
                IsLastResort = () => IsLastResort?.Invoke() == true,
            };

        // Part of a frame may have been written, so every pending request counts as sent.
        writer = new RequestWriter(
            stream, exception => Fail(new ConnectionLostException(Address, exception.Message, isSent: true)));
        _ = ReadResponsesAsync();
    }

    internal ServerAddress Address { get; }

    /// <summary>Gets a task that completes when the connection has closed and all its pending requests have failed.</summary>
    internal Task Closed => closed.Task;

    /// <summary>Gets when the node last sent data, as a <see cref="System.Diagnostics.Stopwatch.GetTimestamp"/> value.</summary>
    internal long LastReceivedAt => reader.ReceivedAt;

    /// <summary>Gets whether the node may be unresponsive, in which case callers should prefer another node.</summary>
    internal bool IsSuspected => keepAlive?.IsSuspected == true;

    /// <summary>Gets whether a large request or response is in flight.</summary>
    internal bool HasLargeTransfer
    {
        get
        {
            lock (gate)
            {
                return pendingBytes > LargeBytes || reader.IncomingFrameBytes > LargeBytes;
            }
        }
    }

    /// <summary>Gets whether the node has sent a response on this connection.</summary>
    internal bool HasAnswered { get; private set; }

    /// <summary>
    /// Gets whether the connection was closed because the node was unresponsive. Unlike a disconnect by the node, that does not
    /// suggest wrong credentials.
    /// </summary>
    internal bool WasUnresponsive { get; private set; }

    /// <summary>Gets or sets whether the keepalive tolerates silence, because the caller has a timeout of its own.</summary>
    internal bool IsPatient { get; set; }

    /// <summary>Gets or sets the source of <see cref="KeepAlive.IsLastResort"/>, or null if the owner cannot tell.</summary>
    internal Func<bool>? IsLastResort { get; set; }

    internal bool IsOpen
    {
        get
        {
            lock (gate)
            {
                return failure is null;
            }
        }
    }

    /// <summary>Connects to a node.</summary>
    /// <param name="address">The node's address.</param>
    /// <param name="cancellationToken">Cancels the attempt.</param>
    /// <param name="identity">The credentials, or null if the cluster needs none.</param>
    /// <param name="time">The clock for <see cref="KeepAlive"/>, or null to disable it if each request has a deadline.</param>
    /// <param name="onAccepted">Called when the host has accepted the connection, before the TLS handshake.</param>
    /// <exception cref="SocketException">The node is unreachable.</exception>
    /// <exception cref="NotAdmittedException">The secrets differ, or only one side has a secret.</exception>
    internal static async Task<WireConnection> OpenAsync(
        ServerAddress address, CancellationToken cancellationToken, ClusterIdentity? identity = null, TimeProvider? time = null,
        Action? onAccepted = null)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectToNodeAsync(address.Host, address.Port, cancellationToken).ConfigureAwait(false);
            socket.TryEnableKeepAlive();
            onAccepted?.Invoke();
            var stream = new NetworkStream(socket, ownsSocket: true);
            var transport = identity is null
                ? stream
                : await Handshake.AsClientAsync(stream, identity, address.Host, cancellationToken).ConfigureAwait(false);
            return new WireConnection(transport, address, identity, time, () => socket.Available > 0);
        }
        catch (StrangerException exception)
        {
            socket.Dispose();
            throw new NotAdmittedException(address, exception.Message);
        }
        catch (IOException exception)
        {
            socket.Dispose();
            throw new ConnectionLostException(address, exception.Message, isSent: false);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Connects to a node, authenticates with the URI's secret key and selects its store. A null <paramref name="time"/> disables
    /// the keepalive.
    /// </summary>
    internal static async Task<WireConnection> OpenAsync(
        DoozerUri uri, ServerAddress address, CancellationToken cancellationToken, TimeProvider? time = null,
        Action? onAccepted = null)
    {
        WireConnection connection = await OpenAsync(address, cancellationToken, uri.Identity, time, onAccepted)
            .ConfigureAwait(false);
        try
        {
            await SessionSetup.RunAsync(connection, uri, cancellationToken).ConfigureAwait(false);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Assigns a tag to a request, sends it, and returns the response whether or not it is an error.</summary>
    internal async Task<Response> CallAsync(Request request, CancellationToken cancellationToken)
    {
        var answer = new PendingRequest(request.Value.Length, request.OnPushed);
        cancellationToken.ThrowIfCancellationRequested();
        (request.Tag, var isOnlyRequest) = Register(answer);
        writer.Send(request, isOnlyRequest);
        return await answer.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Sends a request with a timeout, which is extended while a large request or response is in flight.</summary>
    /// <exception cref="TimeoutException">The response did not arrive in time.</exception>
    internal async Task<Response> CallAsync(
        Request request, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        Task<Response> call = CallAsync(request, cancellationToken);
        for (int times = 1; ; times++)
        {
            try
            {
                return await call.WaitAsync(timeout, time, CancellationToken.None).ConfigureAwait(false);
            }
            catch (TimeoutException) when (!call.IsCompleted && HasLargeTransfer && times < BulkTimeoutFactor)
            {
                // A retry would only add load. If the node is unresponsive, the keepalive closes the connection.
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Fail(new ConnectionLostException(Address, "closed by this client", isSent: true));

    private (int Tag, bool IsAlone) Register(PendingRequest request)
    {
        lock (gate)
        {
            if (failure is not null)
            {
                throw failure switch
                {
                    ConnectionLostException lost => lost.AsNotSent(),
                    WireProtocolException protocol => protocol.AsNotSent(),
                    _ => failure,
                };
            }

            while (!pending.TryAdd(nextTag, request))
            {
                nextTag = nextTag == int.MaxValue ? 0 : nextTag + 1;
            }

            int tag = nextTag;
            nextTag = nextTag == int.MaxValue ? 0 : nextTag + 1;
            pendingBytes += request.Size;
            if (!isMonitoring && keepAlive is not null)
            {
                isMonitoring = true;
                keepAlive.Start();
            }

            return (tag, pending.Count == 1);
        }
    }

    private async Task ReadResponsesAsync()
    {
        try
        {
            while (await reader.ReadAsync(CancellationToken.None).ConfigureAwait(false) is { } response)
            {
                HasAnswered = true;
                Complete(response);
            }

            Fail(new ConnectionLostException(Address, "closed by the node", isSent: true));
        }
        catch (Exception exception) when (exception is WireProtocolException or NotAdmittedException)
        {
            Fail(exception);
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            string reason = exception.InnerException is SocketException socketException
                ? ConnectFailure.Describe(socketException)
                : exception.Message;
            Fail(new ConnectionLostException(Address, reason, isSent: true));
        }
    }

    private (bool IsWaiting, bool IsSlow, long Signs) GetKeepAliveState()
    {
        lock (gate)
        {
            // A node with too many pending requests stops reading, so it cannot answer a ping. That counts as activity.
            extraActivity += pending.Count < RequestsMax && !IsPatient ? 0 : 1;
            isMonitoring = pending.Count > 0;

            // If this process is too busy to read a response, the silence is not the node's.
            extraActivity += failure is null && hasUnreadBytes() ? 1 : 0;
            return (isMonitoring, HasLargeTransfer, reader.BytesReceived + extraActivity);
        }
    }

    /// <summary>
    /// Pings the node. While a large request is in flight, the ping uses a separate connection so that it is not queued
    /// behind it.
    /// </summary>
    private async Task PingAsync(SideConnection side)
    {
        var ping = new Request { Verb = DoozerVerb.Self };
        try
        {
            if (Volatile.Read(ref pendingBytes) > LargeBytes)
            {
                using var limit = new CancellationTokenSource(SideConnection.Timeout);
                WireConnection other = await side.GetAsync().ConfigureAwait(false);
                await other.CallAsync(ping, limit.Token).ConfigureAwait(false);
                lock (gate)
                {
                    extraActivity++;
                }
            }
            else
            {
                await CallAsync(ping, CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (
            exception is SocketException or ConnectionLostException or CommandException or OperationCanceledException)
        {
            // A failed ping records no activity, which the next checks detect.
        }
    }

    private void CloseUnresponsive()
    {
        WasUnresponsive = true;
        Fail(new ConnectionLostException(Address, "the node is not responding", isSent: true));
    }

    private void Complete(Response response)
    {
        PendingRequest? request;
        lock (gate)
        {
            // A node that requires credentials reports that before it reads the request, so the response has no tag.
            if (response is { HasTag: false, ErrDetail: Handshake.Wanted or AccessToken.Unknown })
            {
                throw new NotAdmittedException(Address, response.ErrDetail);
            }

            // A node that rejects a request without reading it does not know its tag either.
            if (response is { HasTag: false, HasErrCode: true, HasErrDetail: true } && pending.Count == 1)
            {
                throw new NotAdmittedException(Address, ServerError.Printable(response.ErrDetail));
            }

            // Ignoring an unmatched response would leave the request that it belongs to pending forever.
            if (!response.HasTag || !pending.TryGetValue(response.Tag, out request))
            {
                throw new WireProtocolException(
                    Address, response.HasTag ? "it answered a request that was not sent" : "its response has no tag");
            }

            if (!response.Continues)
            {
                pending.Remove(response.Tag);
                pendingBytes -= request.Size;
            }
        }

        request.Receive(response);
    }

    private void Fail(Exception reason)
    {
        PendingRequest[] orphans;
        lock (gate)
        {
            failure ??= reason;
            orphans = [.. pending.Values];
            pending.Clear();
        }

        keepAlive?.Dispose();
        stream.Dispose();
        foreach (PendingRequest orphan in orphans)
        {
            orphan.Fail(reason);
        }

        closed.TrySetResult();
    }
}
