using System.Collections.Concurrent;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>Connects to client ports, and classifies the failures. The handshake asks a node for its cluster.</summary>
internal sealed class TcpDialer(
    DoozerUri uri, Func<WireConnection, CancellationToken, Task<TcpChannel>> handshake, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, int> _disconnects = [];

    public async Task<(INodeChannel? Link, DialFailure? Failure)> DialAsync(ConnectionAction.Dial dial, CancellationToken stop)
    {
        var name = dial.Endpoint.Address;
        if (!ServerAddress.TryParse(name, out var address))
        {
            return (null, new(FailureKind.Unreachable, "not a valid address"));
        }

        using var timer = new CancellationTokenSource(ConnectFailure.ConnectTimeout, time);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop, timer.Token);
        WireConnection? wire = null;
        try
        {
            wire = await WireConnection.OpenAsync(uri, address, timeout.Token, time).ConfigureAwait(false);
            using var closing = stop.Register(wire.Dispose);
            var channel = await handshake(wire, timeout.Token).ConfigureAwait(false);
            _disconnects[name] = 0;
            return (channel, null);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            wire?.Dispose();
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
