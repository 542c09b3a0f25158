using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>
/// A command's use of the TCP transport. A command mostly runs for milliseconds, so it has one connection, opened on demand. It
/// works with nodes of every version, including the Go doozerd.
/// </summary>
internal sealed class CommandConnection : IDisposable
{
    // A dead machine must not delay every command. The name in a URI is for the name service; old nodes do not report theirs.
    private static readonly ConnectionSettings Settings =
        new(IsOnDemand: true) { Discovers = false, SurveyTime = TimeSpan.FromMilliseconds(100) };

    private readonly TaskCompletionSource accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock gate = new();
    private readonly TcpTransport transport;
    private readonly TimeProvider time;
    private TcpChannel? latest;
    private long newestRevision;
    private long nodeRevision;
    private long? lastStaleRevision;
    private volatile bool hasClient;

    internal CommandConnection(DoozerUri uri, CliConsole console)
    {
        time = console.Time;
        Notice = new(console);
        CanFailOver = uri.Addresses.Distinct().Count() > 1;

        // Every attempt opens a connection, so the pauses are longer than those of an application.
        var retry = new RetrySchedule(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2))
        {
            Random = console.Random,
            DelayAsync = Notice.PauseAsync,
        };
        var dialer = new TcpDialer(uri, HandshakeAsync, time) { OpenAsync = console.OpenConnectionAsync };
        transport = new(uri, Settings, dialer.DialAsync, retry, NullLogger.Instance, time);
        transport.Connector.GetSeenRevision = () => new(Math.Max(State.GetLatestRevision().Value, newestRevision));
        transport.Connector.Reported += OnReported;
    }

    internal OutageNotice Notice { get; }

    internal ClusterConnection State => transport.Connection;

    internal bool CanFailOver { get; }

    /// <summary>Gets the highest revision that a node has reported.</summary>
    internal long NewestRevision => Volatile.Read(ref newestRevision);

    /// <summary>Gets the highest revision that the node of the latest connection has reported.</summary>
    internal long NodeRevision => Volatile.Read(ref nodeRevision);

    internal bool IsOpen => latest?.IsOpen == true;

    /// <summary>Gets whether the node did not identify itself in the handshake, as the original doozerd does not.</summary>
    internal bool IsOriginalServer => latest?.Node.Node is "";

    internal ServerAddress? LastAddress => latest?.Wire.Address;

    /// <summary>Gets a task that completes when an address first accepts a connection, even if no answer follows.</summary>
    internal Task Accepted => accepted.Task;

    /// <summary>Gets whether a node has taken a request. Until then, a failure to connect suggests wrong addresses.</summary>
    internal bool HasReachedNode { get; private set; }

    /// <summary>Gets or sets the callback for every connection after the first.</summary>
    internal Action Reconnected { get; set; } = static () => { };

    /// <summary>Gets or sets the callback that receives the node's reason whenever it denies access.</summary>
    internal Action<string> Denied { get; set; } = static _ => { };

    /// <summary>Gets or sets whether to use a node that has not joined its cluster yet. It can only describe itself.</summary>
    internal bool AllowsUnjoinedNode { get; set; }

    /// <summary>Creates a client that uses this connection, once it is open. The client does not own it.</summary>
    internal DoozerClient CreateClient(DoozerClientOptions options)
    {
        hasClient = true;
        return new(_ => transport, options, State, time, null, null);
    }

    /// <summary>Closes the connection if there is another address, because its node cannot reach a majority.</summary>
    internal void LeaveNode() => transport.OnSilent();

    /// <summary>Returns the open connection, or tries each address once.</summary>
    /// <exception cref="CannotConnectException">No node can serve now.</exception>
    /// <exception cref="CommandException">A node rejects this client and none serves, or all are in another cluster.</exception>
    internal async Task<CompatibleConnection> ConnectAsync(IReadOnlyCollection<string> excluded) =>
        await transport.Connector.ConnectAsync(excluded, asksAll: false) switch
        {
            (_, TcpChannel channel) => channel.Compatible!,
            ({ Refusal.Cause: CommandException rejection }, _) => throw rejection,
            ({ Refusal: { } refusal }, _) => throw new CommandException(ServerError.Printable($"{refusal}")) { IsFinal = true },
            ({ Failures: var all }, _) => throw new CannotConnectException([.. all.Select(Describe)]),
        };

    /// <summary>Rejects a request for a revision of the cluster that was here before a restore or recovery.</summary>
    internal void RequireCurrentRevision(Request request)
    {
        if (request.HasRev && request.Rev <= lastStaleRevision)
        {
            throw new ServerErrorException(ServerError.TooLate, $"this is another store: the cluster at {LastAddress} was "
                + "bootstrapped or restored after this command began, and its revisions are different; run the command again");
        }
    }

    /// <inheritdoc/>
    public void Dispose() => transport.Connector.Dispose();

    /// <summary>Sends STATUS, which more versions support than ROUTE and which reports startup progress.</summary>
    private async Task<TcpChannel> HandshakeAsync(WireConnection wire, CancellationToken timeout)
    {
        accepted.TrySetResult();
        var node = new CompatibleConnection(wire, time, Observe) { AllowsUnjoinedNode = AllowsUnjoinedNode };
        await node.GetStatusAsync(CancellationToken.None);
        RouteAnswer route = node.Route;
        route.Nodes.AddRange(node.Report.Members.Select(address => new NodePlace { Address = address }));
        return new TcpChannel(wire, route, openConnection: null) { Compatible = node };
    }

    private static ConnectFailure Describe(DialFailure failure) => new(failure.Name, failure.Reason);

    private void OnReported(ConnectionStatus status)
    {
        HasReachedNode |= status.IsConnected
            || (Accepted.IsCompleted && status.Failures.Any(each => each.Cause is ConnectionLostException or TimeoutException));
        if (transport.Connector.Links is not [TcpChannel channel] || channel == latest)
        {
            return;
        }

        (NodeInfo? before, latest) = (latest?.Node, channel);
        long revision = channel.Compatible!.Report.Revision;
        if (before is { ClusterId.Length: > 0 } && channel.Node.ClusterId is { Length: > 0 } now && now != before.ClusterId)
        {
            // A watch asks for the revision after the last one that it has seen.
            lastStaleRevision = Math.Min(newestRevision + 1, revision - 1);
        }

        Volatile.Write(ref nodeRevision, 0);
        RecordRevision(revision);
        if (before is not null)
        {
            Reconnected();
        }
    }

    private void Observe(Request request, Response response)
    {
        RecordRevision(response.Rev);
        Notice.Reset();
        DoozerErrorCode error = TcpMessages.ToStatus(response).Error;
        if (error == DoozerErrorCode.AccessDenied)
        {
            Denied(ServerError.Printable(response.ErrDetail));
        }
        else if (error == DoozerErrorCode.Unavailable && request.Verb != DoozerVerb.Follow && hasClient)
        {
            // RawCaller leaves a node itself, after it has recorded the refusal. FOLLOW has this code for an unknown stream too.
            LeaveNode();
        }
    }

    private void RecordRevision(long revision)
    {
        lock (gate)
        {
            newestRevision = Math.Max(newestRevision, revision);
            nodeRevision = Math.Max(nodeRevision, revision);
        }
    }
}
