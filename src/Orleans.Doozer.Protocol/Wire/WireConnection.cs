using System.Net.Sockets;
using Google.Protobuf;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Protocol.Wire;

/// <summary>One TCP connection; any number of requests may be under way on it, told apart by their tags.</summary>
internal sealed class WireConnection : IDisposable
{
    private const int LargeBytes = 16 * 1024;
    private const int RequestsMax = 1000;

    /// <summary>So many times longer an answer may take then: two minutes for what takes 15 s at most otherwise.</summary>
    private const int LoadedPatience = 8;
    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(3);

    private readonly Stream stream;
    private readonly FrameReader reader;
    private readonly RequestWriter writer;
    private readonly Pulse? pulse;
    private readonly Lock gate = new();
    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<int, (TaskCompletionSource<Response> Answer, int Size)> pending = [];
    private int nextTag;
    private bool isLooking;
    private long unanswered;
    private long signs;
    private Exception? failure;

    private WireConnection(Stream stream, ServerAddress address, ClusterIdentity? identity, TimeProvider? time)
    {
        this.stream = stream;
        Address = address;
        reader = new FrameReader(stream, address);
        pulse = time is null ? null : new Pulse(time, Look, () => _ = AskAsync(identity), GiveUp);

        // Part of a frame may have left, so all that waits counts as sent.
        writer = new RequestWriter(stream, exception => Fail(new ConnectionLostException(Address, exception.Message, isSent: true)));
        _ = ReadAnswersAsync();
    }

    internal ServerAddress Address { get; }

    /// <summary>Completes when the connection has ended; what was under way on it has ended before.</summary>
    internal Task Closed => closed.Task;

    /// <summary>When the node last sent anything, by <see cref="System.Diagnostics.Stopwatch.GetTimestamp"/>.</summary>
    internal long HeardAt => reader.ReceivedAt;

    /// <summary>Whether the node is perhaps standing still: whoever has another one asks that.</summary>
    internal bool IsInDoubt => pulse?.IsInDoubt == true;

    /// <summary>Whether something large is on its way to the node, or from there.</summary>
    internal bool IsLoaded
    {
        get
        {
            lock (gate)
            {
                return unanswered > LargeBytes || reader.Coming > LargeBytes;
            }
        }
    }

    /// <summary>Whether the node ever answered here.</summary>
    internal bool HasAnswered { get; private set; }

    /// <summary>Whether it was given up because the node did not move: it has not hung up, so that says nothing of secrets.</summary>
    internal bool StoodStill { get; private set; }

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
    /// <param name="address">Where it is.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="identity">Proves that this program may use its cluster; null where nobody asks for that.</param>
    /// <param name="time">Notices that the node stands still (<see cref="Pulse"/>); null where each request has a deadline.</param>
    /// <exception cref="SocketException">There is nobody.</exception>
    /// <exception cref="NotAdmittedException">The node has another secret, or only one of the two has one.</exception>
    internal static async Task<WireConnection> OpenAsync(
        ServerAddress address, CancellationToken cancellationToken, ClusterIdentity? identity = null, TimeProvider? time = null)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectToNodeAsync(address.Host, address.Port, cancellationToken).ConfigureAwait(false);
            socket.TryEnableKeepAlive();
            var stream = new NetworkStream(socket, ownsSocket: true);
            return new WireConnection(
                identity is null ? stream : await Handshake.AsClientAsync(stream, identity, address.Host, cancellationToken).ConfigureAwait(false), address, identity, time);
        }
        catch (StrangerException exception)
        {
            throw new NotAdmittedException(address, exception.Message);
        }
        catch (IOException exception)
        {
            throw new ConnectionLostException(address, exception.Message, isSent: false);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Connects to one server and shows it the URI's secret key.</summary>
    /// <param name="uri">The cluster.</param>
    /// <param name="address">The server.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="time">Notices that the node stands still; null where each request has a deadline.</param>
    internal static async Task<WireConnection> OpenAsync(
        DoozerUri uri, ServerAddress address, CancellationToken cancellationToken, TimeProvider? time = null)
    {
        WireConnection connection = await OpenAsync(address, cancellationToken, uri.Identity, time).ConfigureAwait(false);
        if (uri.SecretKey is null)
        {
            return connection;
        }

        try
        {
            var request = new Request { Verb = DoozerVerb.Access, Value = ByteString.CopyFromUtf8(uri.SecretKey) };
            Response response = await connection.CallAsync(request, cancellationToken).ConfigureAwait(false);
            return !response.HasErrCode
                ? connection
                : throw new CommandException(
                    $"{address} rejects the secret in the URI ({ServerError.Name(response.ErrCode)}); check sk=")
                {
                    IsFinal = true,
                };
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Sends one request (its tag is chosen here) and waits for its answer, whatever the answer says.</summary>
    internal async Task<Response> CallAsync(Request request, CancellationToken cancellationToken)
    {
        var answer = new TaskCompletionSource<Response>(TaskCreationOptions.RunContinuationsAsynchronously);
        cancellationToken.ThrowIfCancellationRequested();
        (request.Tag, var isAlone) = Register(answer, request.Value.Length);
        writer.Send(request, isAlone);
        return await answer.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The same, if the answer comes in time. Behind something large, or as a part of it, it may take longer.</summary>
    /// <exception cref="TimeoutException">It did not come.</exception>
    internal async Task<Response> CallAsync(Request request, TimeSpan patience, TimeProvider time, CancellationToken cancellationToken)
    {
        Task<Response> call = CallAsync(request, cancellationToken);
        for (int times = 1; ; times++)
        {
            try
            {
                return await call.WaitAsync(patience, time, CancellationToken.None).ConfigureAwait(false);
            }
            catch (TimeoutException) when (!call.IsCompleted && IsLoaded && times < LoadedPatience)
            {
                // To ask again would only add to it. If the node stands still, the connection ends.
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Fail(new ConnectionLostException(Address, "closed by this client", isSent: true));

    private (int Tag, bool IsAlone) Register(TaskCompletionSource<Response> answer, int size)
    {
        lock (gate)
        {
            if (failure is not null)
            {
                throw failure switch
                {
                    ConnectionLostException lost => lost.BeforeSending(),
                    WireProtocolException protocol => protocol.BeforeSending(),
                    _ => failure,
                };
            }

            while (!pending.TryAdd(nextTag, (answer, size)))
            {
                nextTag = nextTag == int.MaxValue ? 0 : nextTag + 1;
            }

            int tag = nextTag;
            nextTag = nextTag == int.MaxValue ? 0 : nextTag + 1;
            unanswered += size;
            if (!isLooking && pulse is not null)
            {
                isLooking = true;
                pulse.Start();
            }

            return (tag, pending.Count == 1);
        }
    }

    private async Task ReadAnswersAsync()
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

    private (bool IsWaiting, bool IsSlow, long Signs) Look()
    {
        lock (gate)
        {
            // With too many requests to answer a node reads no more of them, and so no question either.
            signs += pending.Count < RequestsMax ? 0 : 1;
            isLooking = pending.Count > 0;
            return (isLooking, unanswered > LargeBytes, reader.Received + signs);
        }
    }

    /// <summary>Asks for a sign of life: beside what is large, on a connection of its own, or the answer would come after all that is still
    /// on its way.</summary>
    private async Task AskAsync(ClusterIdentity? identity)
    {
        var question = new Request { Verb = DoozerVerb.Self };
        try
        {
            if (Look().IsSlow)
            {
                using var limit = new CancellationTokenSource(AskLimit);
                using WireConnection other = await OpenAsync(Address, limit.Token, identity).ConfigureAwait(false);
                await other.CallAsync(question, limit.Token).ConfigureAwait(false);
                lock (gate)
                {
                    signs++;
                }
            }
            else
            {
                await CallAsync(question, CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is SocketException or ConnectionLostException or CommandException or OperationCanceledException)
        {
            // No sign.
        }
    }

    private void GiveUp()
    {
        StoodStill = true;
        Fail(new ConnectionLostException(Address, "the node is not responding", isSent: true));
    }

    private void Complete(Response response)
    {
        (TaskCompletionSource<Response> Answer, int Size) request;
        lock (gate)
        {
            // A node with a secret says so before it has read the request.
            if (response is { HasTag: false, ErrDetail: Handshake.Wanted or AccessToken.Unknown })
            {
                throw new NotAdmittedException(Address, response.ErrDetail);
            }

            // What it does not read it cannot answer by its tag.
            if (response is { HasTag: false, HasErrCode: true, HasErrDetail: true } && pending.Count == 1)
            {
                throw new NotAdmittedException(Address, ServerError.Printable(response.ErrDetail));
            }

            // An answer nobody waits for would leave its real owner waiting for ever.
            if (!response.HasTag || !pending.Remove(response.Tag, out request))
            {
                throw new WireProtocolException(
                    Address, response.HasTag ? "it answered a request that was not sent" : "its response has no tag");
            }

            unanswered -= request.Size;
        }

        request.Answer.SetResult(response);
    }

    private void Fail(Exception reason)
    {
        TaskCompletionSource<Response>[] orphans;
        lock (gate)
        {
            failure ??= reason;
            orphans = [.. pending.Values.Select(request => request.Answer)];
            pending.Clear();
        }

        pulse?.Dispose();
        stream.Dispose();
        foreach (TaskCompletionSource<Response> orphan in orphans)
        {
            orphan.TrySetException(reason);
        }

        closed.TrySetResult();
    }
}
