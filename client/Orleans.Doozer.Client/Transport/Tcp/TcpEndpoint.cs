using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer;

/// <summary>The address of a node and the state of the connection to it.</summary>
/// <param name="address">The address.</param>
/// <param name="isSeed">True if the application specified the address; false if a node reported it.</param>
internal sealed class TcpEndpoint(ServerAddress address, bool isSeed)
{
    private readonly TaskCompletionSource _tried = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _disconnects;

    /// <summary>Asks a node that was just connected to for its cluster.</summary>
    /// <param name="wire">The connection.</param>
    /// <param name="openConnection">Opens another connection to the same node.</param>
    /// <param name="cancellationToken">Canceled when the time for connecting is over.</param>
    public delegate Task<TcpChannel> HandshakeHandler(
        WireConnection wire, Func<CancellationToken, Task<WireConnection>> openConnection, CancellationToken cancellationToken);

    public ServerAddress Address => address;

    public bool IsSeed => isSeed;

    /// <summary>Gets or sets the id of the cluster that was last found at this address.</summary>
    public string? Cluster { get; set; }

    /// <summary>Gets or sets why there is no connection. It is null while connected and during the first reconnect.</summary>
    public string? Problem { get; set; }

    /// <summary>Gets or sets whether the failure is a rejection, which persists until an operator changes something.</summary>
    public bool IsRefused { get; set; }

    /// <summary>Gets whether the node accepted this client, but belongs to a cluster that the client must not use.</summary>
    public bool IsOtherCluster => IsRefused && Failure is null;

    /// <summary>Gets whether a node answered the last failed attempt, although it cannot serve.</summary>
    public bool HasAnswered { get; private set; }

    /// <summary>Gets whether the node is at its connection limit. Frequent retries would cost it more than serving.</summary>
    public bool IsFull { get; private set; }

    /// <summary>Gets the cause of the last attempt's failure, or null if it succeeded.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Gets a task that completes when the first attempt has finished.</summary>
    public Task Tried => _tried.Task;

    /// <summary>Connects to the node and performs the handshake.</summary>
    /// <returns>The channel, or the reason for the failure and whether it is a rejection.</returns>
    public async Task<Result> ConnectAsync(DoozerUri uri, HandshakeHandler handshake, TimeProvider time, CancellationToken stop)
    {
        using var timer = new CancellationTokenSource(ConnectFailure.ConnectTimeout, time);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop, timer.Token);
        WireConnection? wire = null;
        try
        {
            wire = await OpenAsync(timeout.Token).ConfigureAwait(false);
            var channel = await handshake(wire, OpenAsync, timeout.Token).ConfigureAwait(false);
            (_disconnects, Failure) = (0, null);
            return new(channel, "", false);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            wire?.Dispose();
            Failure = exception;
            var (problem, isRefused) = wire is { WasUnresponsive: true }
                ? ("unresponsive", false)
                : Describe(exception, uri.Identity, wasOpen: wire is not null);
            return new(null, problem, isRefused);
        }

        Task<WireConnection> OpenAsync(CancellationToken cancellationToken) =>
            WireConnection.OpenAsync(uri, address, cancellationToken, time);
    }

    /// <summary>Signals that an attempt has finished and its result has been recorded.</summary>
    public void MarkTried() => _tried.TrySetResult();

    private (string Problem, bool IsRefused) Describe(Exception exception, ClusterIdentity? identity, bool wasOpen)
    {
        // A node rejects a certificate after the TLS handshake. An earlier close may come from a proxy whose node is down.
        _disconnects = exception is ConnectionLostException lost && (wasOpen || lost.IsSent) ? _disconnects + 1 : 0;
        HasAnswered = exception is DoozerException;
        IsFull = exception is DoozerException { Code: DoozerErrorCode.LimitExceeded };
        return exception switch
        {
            NotAdmittedException refusal => (refusal.Reason, true),
            CommandException refusal => (refusal.Message, true),
            DoozerException { Code: DoozerErrorCode.UnknownVerb } =>
                ("this node's version serves .NET programs through Orleans only; upgrade it, or disable SinglePort and use the "
                    + "cluster's secret", true),
            DoozerException refusal =>
                (refusal.Message, !IsFull && refusal.Code is not (DoozerErrorCode.Unavailable or DoozerErrorCode.ReadOnly)),
            ConnectionLostException when identity is not null && _disconnects >= NotAdmittedException.MaxDisconnects =>
                (NotAdmittedException.DescribeDisconnects(identity), true),
            _ => (ConnectFailure.Describe(exception), false),
        };
    }

    /// <summary>The connection, or why there is none and whether the node rejected this client.</summary>
    public sealed record Result(TcpChannel? Channel, string Problem, bool IsRefused);
}
