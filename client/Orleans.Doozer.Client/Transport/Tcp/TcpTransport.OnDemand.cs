using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer;

// The on-demand mode serves the CLI, which mostly runs for milliseconds. It keeps at most one connection, opens it when a call
// needs it, and leaves the pauses to the caller's retries.
internal sealed partial class TcpTransport
{
    // A paused node accepts connections and never answers, so the next address is tried in parallel after this time.
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(500);

    // A dead machine must not delay every command.
    private static readonly TimeSpan SurveyTimeout = TimeSpan.FromMilliseconds(100);
    private readonly TaskCompletionSource _accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task<CompatibleConnection>? _dialing;
    private long _newestRevision;
    private long? _lastStaleRevision;

    /// <summary>Creates an on-demand transport. It works with nodes of every version, including the Go doozerd.</summary>
    public TcpTransport(DoozerUri uri, RetrySchedule retry, TimeProvider time)
    {
        // The name in a URI is for the name service here, and old nodes do not report theirs.
        (_uri, _logger, _time) = (uri with { ClusterName = null }, NullLogger.Instance, time);
        _names = string.Join(", ", uri.Addresses);
        _endpoints = [.. uri.Addresses.Distinct().Select(address => new TcpEndpoint(address, isSeed: true))];
        _isSettled = true;
        Connection = new(_opened.Task) { Retry = retry, Reconnect = () => ConnectAsync([]), TimedOut = LeaveNode };
    }

    /// <summary>Gets or sets the callback for every answer of a node.</summary>
    public Action Answered { get; set; } = static () => { };

    /// <summary>Gets or sets the callback for every connection after the first.</summary>
    public Action Reconnected { get; set; } = static () => { };

    /// <summary>Gets or sets the callback that receives the node's reason whenever it denies access.</summary>
    public Action<string> Denied { get; set; } = static _ => { };

    /// <summary>Gets or sets whether to use a node that has not joined its cluster yet. It can only describe itself.</summary>
    public bool AllowsUnjoinedNode { get; set; }

    /// <summary>Gets the open connection, or null if there is none.</summary>
    public CompatibleConnection? Current =>
        Volatile.Read(ref _open) is [{ Wire.IsOpen: true } channel] ? channel.Compatible : null;

    /// <summary>Gets the address of the latest connection.</summary>
    public ServerAddress? LastAddress { get; private set; }

    /// <summary>Gets a task that completes when an address first accepts a connection, even if no answer follows.</summary>
    public Task Accepted => _accepted.Task;

    /// <summary>Gets whether a node has taken a request. Until then, a failure to connect suggests wrong addresses.</summary>
    public bool HasReachedNode { get; private set; }

    /// <summary>Gets whether there is more than one address.</summary>
    public bool CanFailOver => _endpoints.Count > 1;

    /// <summary>Creates a client that uses this transport, once it is connected. The client does not own the transport.</summary>
    public DoozerClient CreateClient(DoozerClientOptions options) => new(_ => this, options, Connection, _time, null, null);

    /// <summary>Returns the open connection, or tries each address once. Concurrent callers share the attempt.</summary>
    /// <exception cref="CannotConnectException">No node can serve now.</exception>
    /// <exception cref="CommandException">A node rejects this client and none serves, or all are in another cluster.</exception>
    public Task<CompatibleConnection> ConnectAsync(IReadOnlyCollection<ServerAddress> excluded)
    {
        lock (_lock)
        {
            if (_dialing is not { IsCompleted: false } && (_dialing is not { IsCompletedSuccessfully: true } || Current is null))
            {
                _open = [];
                _endpoints.ForEach(endpoint => (endpoint.Problem, endpoint.IsRefused) = (null, false));
                _dialing = DialAsync(Order(excluded));
                RetryPolicy.Abandon(_dialing);
            }

            return _dialing;
        }
    }

    /// <summary>Rejects a request for a revision of the cluster that was here before a restore or recovery.</summary>
    /// <exception cref="ServerErrorException">The request names such a revision.</exception>
    public void RequireCurrentRevision(Request request)
    {
        if (request.HasRev && request.Rev <= _lastStaleRevision)
        {
            throw new ServerErrorException(ServerError.TooLate, $"this is another store: the cluster at {LastAddress} was "
                + "bootstrapped or restored after this command began, and its revisions are different; run the command again");
        }
    }

    /// <summary>Shuffles the addresses to spread clients over the nodes, and puts the one that just failed last.</summary>
    private List<TcpEndpoint> Order(IReadOnlyCollection<ServerAddress> excluded)
    {
        var order = _endpoints.FindAll(endpoint => !excluded.Contains(endpoint.Address));
        for (var i = 0; i < order.Count; i++)
        {
            var other = i + Connection.Retry.Random.Next(order.Count - i);
            (order[i], order[other]) = (order[other], order[i]);
        }

        return
        [
            .. order.Where(endpoint => endpoint.Address != LastAddress),
            .. order.Where(endpoint => endpoint.Address == LastAddress),
        ];
    }

    private async Task<CompatibleConnection> DialAsync(List<TcpEndpoint> candidates)
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        var attempts = new Dictionary<Task<TcpEndpoint.Result>, TcpEndpoint>();
        try
        {
            for (var next = 0; next < candidates.Count || attempts.Count > 0;)
            {
                if (next < candidates.Count)
                {
                    attempts.Add(HandshakeAsync(candidates[next], decided.Token), candidates[next++]);
                }

                Task any = Task.WhenAny(attempts.Keys);
                await any.WaitAsync(next < candidates.Count ? HeadStart : Timeout.InfiniteTimeSpan, _time)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                var attempt = attempts.Keys.FirstOrDefault(each => each.IsCompleted);
                if (attempt is null || !attempts.Remove(attempt, out var endpoint))
                {
                    continue;
                }

                var (channel, problem, isRefused) = await attempt.ConfigureAwait(false);
                HasReachedNode |= channel is not null
                    || (Accepted.IsCompleted && endpoint.Failure is ConnectionLostException or TimeoutException);
                if (channel is null)
                {
                    Fail(endpoint, problem, isRefused);
                }
                else if (await TryUseAsync(endpoint, channel).ConfigureAwait(false))
                {
                    return channel.Compatible!;
                }
            }
        }
        finally
        {
            await decided.CancelAsync().ConfigureAwait(false);
            foreach (var late in attempts.Keys)
            {
                _ = CloseAsync(late);
            }
        }

        throw FindFinalRefusal(candidates) ?? new CannotConnectException(
            [.. _endpoints.Intersect(candidates)
                .Select(endpoint => new ConnectFailure(endpoint.Address, endpoint.Problem ?? "canceled"))]);
    }

    /// <summary>
    /// Returns the error that makes retries pointless after every endpoint has failed, or null. Another cluster is such an error
    /// only if all addresses lead to one, because the client's own cluster may be restarting at the others.
    /// </summary>
    private static CommandException? FindFinalRefusal(List<TcpEndpoint> failed)
    {
        if (failed.Find(endpoint => endpoint is { IsRefused: true, IsOtherCluster: false }) is { } rejecting)
        {
            return rejecting.Failure as CommandException ?? new NotAdmittedException(rejecting.Address, rejecting.Problem!);
        }

        return failed.Count > 0 && failed.TrueForAll(endpoint => endpoint.IsOtherCluster)
            ? new CommandException(failed[0].Problem!) { IsFinal = true }
            : null;
    }

    private static async Task CloseAsync(Task<TcpEndpoint.Result> attempt) =>
        (await attempt.ConfigureAwait(false)).Channel?.Dispose();

    /// <summary>Connects and sends STATUS, which more versions support than ROUTE and which reports startup progress.</summary>
    private Task<TcpEndpoint.Result> HandshakeAsync(TcpEndpoint endpoint, CancellationToken cancellationToken) =>
        endpoint.ConnectAsync(
            _uri,
            async (wire, openConnection, _) =>
            {
                _accepted.TrySetResult();
                var node = new CompatibleConnection(wire, _time, (request, response) => Observe(wire, request, response))
                {
                    AllowsUnjoinedNode = AllowsUnjoinedNode,
                };
                await node.GetStatusAsync(cancellationToken).ConfigureAwait(false);
                return new TcpChannel(wire, node.Route, openConnection) { Compatible = node };
            },
            _time,
            cancellationToken);

    /// <summary>Makes a connection the current one if it leads to the client's cluster; otherwise, closes it.</summary>
    private async Task<bool> TryUseAsync(TcpEndpoint endpoint, TcpChannel channel)
    {
        var (report, before, isFirst) = (channel.Compatible!.Report, _pin.Cluster, LastAddress is null);
        if (before is null && await FindOtherClusterAsync(endpoint, report).ConfigureAwait(false) is { } conflict)
        {
            channel.Dispose();
            throw conflict;
        }

        if (!TryAddChannel(endpoint, channel))
        {
            channel.Dispose();
            return false;
        }

        if (before is not null && before != _pin.Cluster)
        {
            // A watch asks for the revision after the last one that it has seen.
            _lastStaleRevision = Math.Min(Volatile.Read(ref _newestRevision) + 1, report.Revision - 1);
        }

        // Only one address is connected, but a restored cluster may appear at any of them.
        _endpoints.ForEach(each => _pin.Accept($"{each.Address}", report.ClusterId));
        RecordRevision(report.Revision);
        LastAddress = endpoint.Address;
        if (!isFirst)
        {
            Reconnected();
        }

        return true;
    }

    /// <summary>
    /// Checks that the addresses lead to one cluster. Only those that the node does not list as members are asked. A forwarded
    /// port, another name of a node, and a node that is down are not errors.
    /// </summary>
    private async Task<OtherStoreException?> FindOtherClusterAsync(TcpEndpoint connected, StatusReport report)
    {
        var members = report.Members.Select(text => ServerAddress.TryParse(text, out var address) ? address : default);
        var others = _endpoints.FindAll(endpoint => endpoint != connected && !members.Contains(endpoint.Address));
        if (report.ClusterId.Length == 0 || report.Members.Count == 0 || others.Count == 0)
        {
            return null;
        }

        var pin = new ClusterPin();
        pin.Accept($"{connected.Address}", report.ClusterId);
        using var timeout = new CancellationTokenSource(SurveyTimeout, _time);
        var results = await Task.WhenAll(others.Select(endpoint => HandshakeAsync(endpoint, timeout.Token)))
            .ConfigureAwait(false);
        OtherStoreException? conflict = null;
        foreach (var channel in results.Select(result => result.Channel).OfType<TcpChannel>())
        {
            channel.Dispose();
            var (address, cluster) = (channel.Wire.Address, channel.NodeInfo.ClusterId);
            if (cluster.Length > 0 && cluster != report.ClusterId
                && pin.Classify($"{address}", cluster) != ClusterRelation.Superseded)
            {
                conflict ??= new(connected.Address, report.ClusterId, address, cluster);
            }
        }

        return conflict;
    }

    private void Observe(WireConnection wire, Request request, Response response)
    {
        RecordRevision(response.Rev);
        Answered();
        var status = TcpMessages.ToStatus(response);
        if (status.Error == DoozerErrorCode.AccessDenied)
        {
            Denied(ServerError.Printable(response.ErrDetail));
        }
        else if (status.Error == DoozerErrorCode.Unavailable && request.Verb != DoozerVerb.Follow && CanFailOver)
        {
            // The node cannot reach a majority, but another one may. FOLLOW has this code for an unknown stream too.
            wire.Dispose();
        }
    }

    private void RecordRevision(long revision)
    {
        lock (_lock)
        {
            _newestRevision = Math.Max(_newestRevision, revision);
        }
    }

    private void LeaveNode()
    {
        if (CanFailOver)
        {
            Current?.Wire.Dispose();
        }
    }
}
