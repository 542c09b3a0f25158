using System.Diagnostics;
using System.Net.Sockets;
using Google.Protobuf;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer;

/// <summary>A channel over one connection to a node's client port. The connection detects an unresponsive node.</summary>
/// <param name="wire">The connection.</param>
/// <param name="route">The node's response to the initial ROUTE request.</param>
/// <param name="openConnection">Opens another connection to the same node and store; null for none.</param>
internal sealed class TcpChannel(
    WireConnection wire, RouteAnswer route, Func<CancellationToken, Task<WireConnection>>? openConnection)
    : INodeChannel
{
    // The delay before a request that a lock depends on is hedged on a second connection.
    private static readonly TimeSpan HedgeDelay = TimeSpan.FromMilliseconds(100);

    // The overhead of a frame: the verb, the tag, two lengths, and an author of 100 characters.
    private const int FrameOverheadBytes = 350;

    // The number of pages that a node may push for one request.
    private const int WatchCredit = 32;
    private readonly SideConnection? _side =
        openConnection is null ? null : new(openConnection, wire.Closed, TimeProvider.System);

    /// <summary>Gets the underlying connection.</summary>
    public WireConnection Wire => wire;

    /// <summary>Gets what the node reported when the connection was opened.</summary>
    public NodeInfo Node { get; } = new(
        route.ClusterId, route.ClusterName, route.Node, new(route.Revision),
        [.. route.Nodes.Where(node => node.Address.Length > 0).Select(node => (node.Node, node.Address))]);

    public bool IsOpen => wire.IsOpen;

    public Task Closed => wire.Closed;

    public bool IsSuspected => wire.IsSuspected;

    public bool HasLargeTransfer => wire.HasLargeTransfer;

    /// <summary>Gets the adapter for nodes of any version that all calls go through, or null to call the node directly.</summary>
    public CompatibleConnection? Compatible { get; init; }

    /// <summary>Selects the URI's store on a new connection, and learns the node's cluster.</summary>
    /// <exception cref="DoozerException">The node has another store, or denies access.</exception>
    public static async Task<TcpChannel> OpenAsync(
        WireConnection wire, DoozerUri uri, TimeProvider time, CancellationToken cancellationToken)
    {
        var request = new Request { Verb = DoozerVerb.Route, Value = new RouteCall { Store = uri.Store }.ToByteString() };
        var response = await wire.CallAsync(request, cancellationToken).ConfigureAwait(false);
        return TcpMessages.ToStatus(response) is { Error: not DoozerErrorCode.None } refusal
            ? throw DoozerException.From(refusal.Error, refusal.Detail)
            : new(wire, RouteAnswer.Parser.ParseFrom(response.Value), Reopen);

        Task<WireConnection> Reopen(CancellationToken token) => WireConnection.OpenAsync(uri, wire.Address, token, time);
    }

    public void Dispose() => wire.Dispose();

    public async Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken)
    {
        var call = TcpMessages.ToCall(request);
        var size = call.CalculateSize() + FrameOverheadBytes;
        if (size > route.FrameBytes)
        {
            return new(DoozerErrorCode.LimitExceeded,
                $"the transaction takes {size} bytes with its paths and conditions; at most {route.FrameBytes} are allowed on "
                + "this port; nothing was changed", default, 0);
        }

        var (status, response) = await CallAsync(DoozerVerb.Transaction, call, cancellationToken, request.Author)
            .ConfigureAwait(false);
        if (status.Error != DoozerErrorCode.None)
        {
            return new(status.Error, status.Detail, default, 0) { RetryAfterMs = response.RetryAfterMs };
        }

        var answer = TransactionAnswer.Parser.ParseFrom(response.Value);
        return new(
            answer.Succeeded ? DoozerErrorCode.None : DoozerErrorCode.RevisionMismatch,
            null,
            new(answer.Revision),
            answer.Position,
            answer.AtLeader,
            request.Read is { } paths ? await GetReadResultsAsync(paths, answer).ConfigureAwait(false) : null)
        {
            TimeMs = answer.TimeMs,
        };
    }

    public async Task<WriteReply[]> WriteAll(WriteRequest[] requests)
    {
        var calls = Array.ConvertAll(requests, request => Write(request, CancellationToken.None));
        await ((Task)Task.WhenAll(calls)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var lost = calls.Select(call => call.Exception?.InnerException).OfType<Exception>().ToList();
        if (lost.Count == 0)
        {
            return Array.ConvertAll(calls, call => call.Result);
        }

        // The batch fails as a whole. If any request was sent, all must be treated as possibly applied.
        var isUnsent = lost.Count == calls.Length && !lost.Exists(RetriedCall<WriteReply>.WasSent);
        throw isUnsent ? lost[0] : new IOException(lost[0].Message, lost[0]);
    }

    public async Task<LeaseReply> Leases(LeaseRequest request)
    {
        var call = new LeaseCall { Prolong = request.Prolong };
        call.Leases.AddRange(request.Leases.Select(lease => lease.Value));
        var (status, response) = await CallHedgedAsync(DoozerVerb.Lease, call, CancellationToken.None).ConfigureAwait(false);
        return new(
            status, status.Error == DoozerErrorCode.None ? [.. LeaseAnswer.Parser.ParseFrom(response.Value).RemainingMs] : []);
    }

    public async Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken)
    {
        var call = TcpMessages.ToCall(ReadKind.File, request);
        var (status, answer) = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
        return new(status, answer.Files.Count == 0 ? null : TcpMessages.ToEntry(answer.Files[0]));
    }

    public async Task<GetReply?[]> GetAll(PathRequest[] requests) =>
        await Task.WhenAll(Array.ConvertAll(requests, request => Get(request, CancellationToken.None))).ConfigureAwait(false);

    public async Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken)
    {
        var call = TcpMessages.ToCall(ReadKind.Stat, request);
        var (status, answer) = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
        var author = answer.HasAuthor ? answer.Author : null;
        return new(status, new(new(answer.Rev), answer.Len) { TimeMs = answer.TimeMs, Author = author });
    }

    public async Task<ListReply> List(PathRequest request, CancellationToken cancellationToken)
    {
        // The route of a CompatibleConnection reports no features. Without the wait, the caller uses a watch.
        var call = TcpMessages.ToCall(ReadKind.Names, route.SupportsAdd ? request : request with { WaitMs = 0 });
        var (status, answer) = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
        return new(status, [.. answer.Names], answer.More) { BeforeExists = answer.BeforeExists };
    }

    public async Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken)
    {
        var call = TcpMessages.ToCall(ReadKind.Files, new(request.Glob, request.Read, request.After, request.Limit));
        var (status, answer) = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
        return new(status, [.. answer.Files.Select(TcpMessages.ToEntry)], answer.More);
    }

    public async Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken)
    {
        var call = TcpMessages.ToCall(ReadKind.Position, new("", read));
        var (status, _) = await ReadAsync(call, cancellationToken).ConfigureAwait(false);
        return status with { Cluster = route.ClusterId };
    }

    public async Task<RouteReply> Route()
    {
        var (status, response) = await CallAsync(DoozerVerb.Route, new RouteCall(), CancellationToken.None).ConfigureAwait(false);
        if (status.Error != DoozerErrorCode.None)
        {
            return new(route.Node, [], status);
        }

        var answer = RouteAnswer.Parser.ParseFrom(response.Value);
        return new(
            answer.Node,
            [.. answer.Nodes.Select(node => node.Node)],
            new(DoozerErrorCode.None, null, new(answer.Revision), answer.Position, answer.ClusterId))
        {
            SupportsAdd = answer.SupportsAdd,
            MaxValueBytes = answer.MaxValueBytes,
        };
    }

    public async Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken)
    {
        var call = new FollowCall
        {
            Alone = new() { Glob = request.Glob, From = request.From.Value },
            WaitMs = (int)request.MaxWait.TotalMilliseconds,
            Limit = request.Limit,
        };
        var (status, answer) = await FollowAsync(call, cancellationToken).ConfigureAwait(false);
        return new(status, TcpMessages.ToEvents(answer), new(answer.Next)) { CompleteThrough = new(answer.CompleteThrough) };
    }

    public async Task<WatchStreamChanged> Change(WatchStreamChange change)
    {
        var call = TcpMessages.ToCall(change);
        var (status, response) = await CallAsync(DoozerVerb.Watch, call, CancellationToken.None).ConfigureAwait(false);
        var isAccepted = status.Error == DoozerErrorCode.None;
        return new(status, isAccepted ? TcpMessages.ToRefused(WatchAnswer.Parser.ParseFrom(response.Value)) : []);
    }

    public async Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken)
    {
        var (status, response) = await CallAsync(DoozerVerb.Follow, TcpMessages.ToCall(request), cancellationToken)
            .ConfigureAwait(false);
        return ToPage(status, response);
    }

    public async Task<WatchStreamReply> FollowWithCredit(WatchStreamRequest request, Action<WatchStreamReply> onPushed)
    {
        var call = TcpMessages.ToCall(request);
        call.Credit = WatchCredit;
        var message = new Request
        {
            Verb = DoozerVerb.Follow,
            Value = call.ToByteString(),
            OnPushed = pushed => onPushed(ToPage(TcpMessages.ToStatus(pushed), pushed)),
        };
        var (status, response) = await SendAsync(message, wire, CancellationToken.None).ConfigureAwait(false);
        return ToPage(status, response);
    }

    private static WatchStreamReply ToPage(ReadStatus status, Response response)
    {
        var answer = FollowAnswer.Parser.ParseFrom(response.Value);
        return new(status with { Revision = new(answer.Revision) }, TcpMessages.ToEvents(answer), new(answer.Next), answer.Number)
        {
            CompleteThrough = new(answer.CompleteThrough),
        };
    }

    /// <summary>Returns the results of a transaction's reads, fetching the values that did not fit into the response.</summary>
    private async Task<DoozerFound[]?> GetReadResultsAsync(string[] paths, TransactionAnswer answer)
    {
        var found = new DoozerFound[paths.Length];
        for (var i = 0; i < found.Length; i++)
        {
            var read = answer.Found[i];
            var value = read.Value.Memory;
            if (!read.HasValue && read.Rev > 0)
            {
                var file = await GetAfterCommitAsync(paths[i], new(answer.Revision)).ConfigureAwait(false);
                if (file.Status.Error == DoozerErrorCode.TooLate)
                {
                    return null;
                }

                value = file.Entry?.Value
                    ?? throw new IOException($"'{paths[i]}' could not be read after the transaction: {file.Status.Detail}");
            }

            var author = read.HasAuthor ? read.Author : null;
            found[i] = new(paths[i], new(new(read.Rev), read.Len) { TimeMs = read.TimeMs, Author = author }, value);
        }

        return found;
    }

    private async Task<GetReply> GetAfterCommitAsync(string path, Revision revision)
    {
        try
        {
            return await Get(new(path, DoozerRead.At(revision)), CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception exception) when (!RetriedCall<WriteReply>.WasSent(exception))
        {
            // Only the read was not sent. The caller must not conclude that the transaction had no effect.
            throw new IOException($"'{path}' could not be read after the transaction: {exception.Message}", exception);
        }
    }

    private async Task<(ReadStatus Status, ReadAnswer Answer)> ReadAsync(ReadCall call, CancellationToken cancellationToken)
    {
        var isLockRead = call.Consistency == (int)ReadConsistency.Linearizable
            && (call.Kind == ReadKind.Position || (call.Kind == ReadKind.File && UrgentRequests.IsLockFile(call.Path)));
        var sending = isLockRead
            ? CallHedgedAsync(DoozerVerb.Read, call, cancellationToken)
            : CallAsync(DoozerVerb.Read, call, cancellationToken);
        var (status, response) = await sending.ConfigureAwait(false);
        var answer = ReadAnswer.Parser.ParseFrom(response.Value);
        return (status with { Revision = new(answer.Revision), Position = answer.Position }, answer);
    }

    private async Task<(ReadStatus Status, FollowAnswer Answer)> FollowAsync(FollowCall call, CancellationToken cancellationToken)
    {
        var (status, response) = await CallAsync(DoozerVerb.Follow, call, cancellationToken).ConfigureAwait(false);
        var answer = FollowAnswer.Parser.ParseFrom(response.Value);
        return (status with { Revision = new(answer.Revision) }, answer);
    }

    /// <summary>
    /// Sends a request that a lock depends on. On a slow link, head-of-line blocking by large messages could delay it until the
    /// lock is lost, so after a short delay it is repeated on a separate connection. It is not repeated if the node is silent.
    /// </summary>
    private async Task<(ReadStatus Status, Response Response)> CallHedgedAsync(
        int verb, IMessage call, CancellationToken cancellationToken)
    {
        var sent = Stopwatch.GetTimestamp();
        var first = CallAsync(verb, call, cancellationToken);
        var isBehind = await Task.WhenAny(first, Task.Delay(HedgeDelay, cancellationToken)).ConfigureAwait(false) != first
            && (wire.HasLargeTransfer || wire.LastReceivedAt > sent);
        if (!isBehind || _side is null)
        {
            return await first.ConfigureAwait(false);
        }

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(SideConnection.Timeout);
        try
        {
            var extraConnection = await _side.GetAsync().ConfigureAwait(false);
            var second = CallAsync(verb, call, timeout.Token, connection: extraConnection);
            var answered = await Task.WhenAny(first, second).ConfigureAwait(false);
            (answered == first ? second : first).Abandon();
            return await answered.ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is SocketException or IOException or ConnectionLostException
            or CommandException or DoozerException or OperationCanceledException)
        {
            // The original request may still succeed.
            return await first.ConfigureAwait(false);
        }
    }

    private Task<(ReadStatus Status, Response Response)> CallAsync(
        int verb, IMessage call, CancellationToken cancellationToken, string? author = null, WireConnection? connection = null)
    {
        var request = new Request { Verb = verb, Value = call.ToByteString() };
        if (author is not null)
        {
            request.Author = author;
        }

        return SendAsync(request, connection ?? wire, cancellationToken);
    }

    private async Task<(ReadStatus Status, Response Response)> SendAsync(
        Request request, WireConnection connection, CancellationToken cancellationToken)
    {
        if (request.Value.Length + FrameOverheadBytes > route.FrameBytes)
        {
            return (new(DoozerErrorCode.LimitExceeded, $"the request takes {request.Value.Length} bytes; at most "
                + $"{route.FrameBytes} are allowed on this port", default, 0), new());
        }

        try
        {
            var sending = Compatible?.CallAsync(request, Timeout.InfiniteTimeSpan, cancellationToken)
                ?? connection.CallAsync(request, cancellationToken);
            var response = await sending.ConfigureAwait(false);
            return (TcpMessages.ToStatus(response), response);
        }
        catch (ConnectionLostException exception) when (!exception.IsSent)
        {
            throw new NotSentException(exception.Message, exception);
        }
    }
}
