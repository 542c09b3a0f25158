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
    : ProtocolChannel(route), INodeChannel
{
    // The delay before a request that a lock depends on is hedged on a second connection.
    private static readonly TimeSpan HedgeDelay = TimeSpan.FromMilliseconds(100);

    // The overhead of a frame: the verb, the tag, two lengths, and an author of 100 characters.
    private const int FrameOverheadBytes = 350;

    // The number of pages that a node may push for one request.
    private const int WatchCredit = 32;
    private readonly int _frameBytes = route.FrameBytes;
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

    protected override Task<(ReadStatus Status, Response Response)> CallAsync(
        int verb, IMessage call, CancellationToken cancellationToken, string? author = null) => IsForLock(call)
        ? CallHedgedAsync(verb, call, cancellationToken)
        : CallOnAsync(wire, verb, call, cancellationToken, author);

    private static bool IsForLock(IMessage call) => call switch
    {
        ReadCall { Consistency: (int)ReadConsistency.Linearizable } read =>
            read.Kind == ReadKind.Position || (read.Kind == ReadKind.File && UrgentRequests.IsLockFile(read.Path)),
        _ => call is LeaseCall,
    };

    private static WatchStreamReply ToPage(ReadStatus status, Response response)
    {
        var answer = FollowAnswer.Parser.ParseFrom(response.Value);
        return new(status with { Revision = new(answer.Revision) }, TcpMessages.ToEvents(answer), new(answer.Next), answer.Number)
        {
            CompleteThrough = new(answer.CompleteThrough),
        };
    }

    /// <summary>
    /// Sends a request that a lock depends on. On a slow link, head-of-line blocking by large messages could delay it until the
    /// lock is lost, so after a short delay it is repeated on a separate connection. It is not repeated if the node is silent.
    /// </summary>
    private async Task<(ReadStatus Status, Response Response)> CallHedgedAsync(
        int verb, IMessage call, CancellationToken cancellationToken)
    {
        var sent = Stopwatch.GetTimestamp();
        var first = CallOnAsync(wire, verb, call, cancellationToken);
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
            var second = CallOnAsync(extraConnection, verb, call, timeout.Token);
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

    private Task<(ReadStatus Status, Response Response)> CallOnAsync(
        WireConnection connection, int verb, IMessage call, CancellationToken cancellationToken, string? author = null)
    {
        var request = new Request { Verb = verb, Value = call.ToByteString() };
        if (author is not null)
        {
            request.Author = author;
        }

        return SendAsync(request, connection, cancellationToken);
    }

    private async Task<(ReadStatus Status, Response Response)> SendAsync(
        Request request, WireConnection connection, CancellationToken cancellationToken)
    {
        if (request.Value.Length + FrameOverheadBytes > _frameBytes)
        {
            return (new(DoozerErrorCode.LimitExceeded, DescribeExcess(request), default, 0), new());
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

    private string DescribeExcess(Request request) => request.Verb == DoozerVerb.Transaction
        ? $"the transaction takes {request.Value.Length + FrameOverheadBytes} bytes with its paths and conditions; at most "
            + $"{_frameBytes} are allowed on this port; nothing was changed"
        : $"the request takes {request.Value.Length} bytes; at most {_frameBytes} are allowed on this port";
}
