using System.Collections.Concurrent;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>Connects to client ports, and classifies the failures. The handshake asks a node for its cluster.</summary>
internal sealed class TcpDialer(
    DoozerUri uri, Func<WireConnection, CancellationToken, Task<TcpChannel>> handshake, TimeProvider time)
{
    private const int MaxDoublings = 4;
    private readonly ConcurrentDictionary<string, int> _disconnects = [];
    private readonly ConcurrentDictionary<string, int> _slowHandshakes = [];

    /// <summary>
    /// Gets whether a handshake that times out doubles the next one's timeout. Otherwise, many clients that reconnect together
    /// can keep a node so busy with handshakes that none completes in time.
    /// </summary>
    public bool AdaptsTimeout { get; init; }

    /// <summary>Gets the function that opens each connection.</summary>
    public WireOpener OpenAsync { get; init; } = WireConnection.OpenAsync;

    public async Task<(INodeChannel? Link, DialFailure? Failure)> DialAsync(ConnectionAction.Dial dial, CancellationToken stop)
    {
        var name = dial.Endpoint.Address;
        if (!ServerAddress.TryParse(name, out var address))
        {
            return (null, new(FailureKind.Unreachable, "not a valid address"));
        }

        using var timer = new CancellationTokenSource(ConnectFailure.ConnectTimeout, time);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop, timer.Token);
        var doublings = _slowHandshakes.GetValueOrDefault(name);
        var isAccepted = false;
        WireConnection? wire = null;
        try
        {
            wire = await OpenAsync(uri, address, timeout.Token, time, OnAccepted).ConfigureAwait(false);
            using var closing = stop.Register(wire.Dispose);
            wire.IsPatient = doublings > 0;
            var channel = await handshake(wire, timeout.Token).ConfigureAwait(false);
            wire.IsPatient = false;
            _slowHandshakes[name] = 0;
            _disconnects[name] = 0;
            return (channel, null);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            wire?.Dispose();
            if (AdaptsTimeout && isAccepted && (timer.IsCancellationRequested || wire is { WasUnresponsive: true }))
            {
                _slowHandshakes[name] = Math.Min(doublings + 1, MaxDoublings);
            }

            if (wire is { WasUnresponsive: true } || stop.IsCancellationRequested)
            {
                return (null, new(FailureKind.Unreachable, "unresponsive", exception));
            }

            // A node rejects a certificate after the TLS handshake. An earlier close may come from a proxy whose node is down.
            var isDisconnect = exception is ConnectionLostException lost && (wire is not null || lost.IsSent);
            _disconnects[name] = isDisconnect ? _disconnects.GetValueOrDefault(name) + 1 : 0;
            var (kind, reason) = Classify(exception, _disconnects[name]);
            return (null, new(kind, reason, exception));
        }

        // An unreachable host keeps the short timeout, so that the client notices its return quickly.
        void OnAccepted()
        {
            isAccepted = true;
            if (doublings > 0)
            {
                timer.CancelAfter(ConnectFailure.ConnectTimeout * (1 << doublings));
            }
        }
    }

    private (FailureKind Kind, string Reason) Classify(Exception exception, int disconnects) => exception switch
    {
        NotAdmittedException refusal => (FailureKind.Rejected, refusal.Reason),
        DoozerException { Code: DoozerErrorCode.UnknownVerb } => (FailureKind.Rejected, "this node's version serves .NET "
            + "programs through Orleans only; upgrade it, or disable SinglePort and use the cluster's secret"),
        DoozerException { Code: DoozerErrorCode.LimitExceeded } => (FailureKind.Full, exception.Message),
        DoozerException { Code: DoozerErrorCode.Unavailable or DoozerErrorCode.ReadOnly } =>
            (FailureKind.NotReady, exception.Message),
        DoozerException or CommandException => (FailureKind.Rejected, exception.Message),
        ConnectionLostException when uri.Identity is { } identity && disconnects >= NotAdmittedException.MaxDisconnects =>
            (FailureKind.Rejected, NotAdmittedException.DescribeDisconnects(identity)),
        _ => (FailureKind.Unreachable, ConnectFailure.Describe(exception)),
    };
}
