using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer;

/// <summary>
/// A connection to a node of any version. It answers ROUTE from STATUS, and falls back to <see cref="OriginalVerbs"/> if the
/// node lacks READ and FOLLOW.
/// </summary>
/// <param name="wire">The connection.</param>
/// <param name="time">The clock.</param>
/// <param name="observe">Receives each request with its response, except for STATUS and ROUTE.</param>
internal sealed class CompatibleConnection(WireConnection wire, TimeProvider time, Action<Request, Response> observe)
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(15);
    private readonly OriginalVerbs _original = new(wire, time);
    private volatile bool _lacksNewVerbs;
    private Response? _status;
    private long _statusAt;

    /// <summary>Gets the underlying connection.</summary>
    public WireConnection Wire => wire;

    /// <summary>Gets whether the connection stays open although the node has not joined its cluster.</summary>
    public bool AllowsUnjoinedNode { get; init; }

    /// <summary>Gets the node's latest report. It is empty if the node lacks STATUS or rejects it.</summary>
    public StatusReport Report { get; private set; } = new();

    /// <summary>Gets the same facts as ROUTE reports them. It lists no other nodes, because it cannot reach them.</summary>
    public RouteAnswer Route => new()
    {
        Node = Report.Node,
        ClusterId = Report.ClusterId,
        Revision = Report.Revision,
        Position = Report.AppliedSlot,
        FrameBytes = FrameReader.FrameBytesMax,
    };

    /// <summary>Returns the response to a STATUS that is recent enough for the log position of a new transaction.</summary>
    /// <exception cref="NotSentException">The node cannot serve. The connection is closed.</exception>
    public Task<Response> GetStatusAsync(CancellationToken cancellationToken) =>
        _status is { } status && time.GetElapsedTime(_statusAt) < KnownStore.MaxPositionAge
            ? Task.FromResult(status)
            : QueryStatusAsync(cancellationToken);

    /// <summary>Sends a request, and returns the response whether or not it is an error.</summary>
    /// <exception cref="TimeoutException">The response did not arrive in time.</exception>
    public async Task<Response> CallAsync(Request request, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (request.Verb == DoozerVerb.Route)
        {
            var status = await QueryStatusAsync(cancellationToken).ConfigureAwait(false);
            return status.HasErrCode ? status : new() { Value = Route.ToByteString() };
        }

        var hasFallback = request.Verb is DoozerVerb.Read or DoozerVerb.Follow;
        var response = hasFallback && _lacksNewVerbs ? null : await SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (response is null || (hasFallback && response.ErrCode == ServerError.UnknownVerb))
        {
            _lacksNewVerbs = true;
            var fallback = request.Verb == DoozerVerb.Read
                ? OriginalVerbs.ReadAsync(SendAsync, ReadCall.Parser.ParseFrom(request.Value), cancellationToken)
                : _original.FollowAsync(FollowCall.Parser.ParseFrom(request.Value), cancellationToken);
            response = await fallback.ConfigureAwait(false);
        }

        observe(request, response);
        return response;

        Task<Response> SendAsync(Request each, CancellationToken token) => wire.CallAsync(each, timeout, time, token);
    }

    private static StatusReport Parse(Response status)
    {
        try
        {
            return StatusReport.Parser.ParseFrom(status.Value);
        }
        catch (InvalidProtocolBufferException)
        {
            // Most commands work without the report, as they do with a node that lacks STATUS.
            return new();
        }
    }

    private async Task<Response> QueryStatusAsync(CancellationToken cancellationToken)
    {
        var request = new Request { Verb = DoozerVerb.Status };
        var status = await wire.CallAsync(request, StatusTimeout, time, cancellationToken).ConfigureAwait(false);
        var report = Parse(status);
        var isFull = status.Reason == (int)DoozerErrorCode.LimitExceeded;
        if (isFull || (!AllowsUnjoinedNode && NotServingException.IsReportedBy(report)))
        {
            wire.Dispose();
            NotServingException problem = isFull ? new(status.ErrDetail) : new(report);
            throw new NotSentException(problem.Message, problem);
        }

        (Report, _status, _statusAt) = (report, status, time.GetTimestamp());
        return status;
    }
}
