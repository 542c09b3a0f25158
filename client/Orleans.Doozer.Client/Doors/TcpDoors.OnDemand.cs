using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer;

// The on-demand mode serves the CLI, which mostly runs for milliseconds. It keeps at most one connection, opens it when a call
// needs it, and leaves the pauses to the caller's retries.
internal sealed partial class TcpDoors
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
    public TcpDoors(DoozerUri uri, RetrySchedule retry, TimeProvider time)
    {
        // The name in a URI is for the name service here, and old nodes do not report theirs.
        (_uri, _logger, _time) = (uri with { ClusterName = null }, NullLogger.Instance, time);
        _names = string.Join(", ", uri.Addresses);
        _places = [.. uri.Addresses.Distinct().Select(address => new TcpPlace(address, isGiven: true))];
        _isSettled = true;
        Connection = new(_opened.Task) { Retry = retry, Reconnect = () => ConnectAsync([]), TimedOut = LeaveNode };
    }

    /// <summary>Gets or sets the callback for every answer of a node.</summary>
    public Action Answered { get; set; } = static () => { };

    /// <summary>Gets or sets the callback for every connection after the first.</summary>
    public Action Reconnected { get; set; } = static () => { };

    /// <summary>Gets or sets the callback that receives the node's reason whenever it denies access.</summary>
    public Action<string> Denied { get; set; } = static _ => { };

    /// <summary>Gets the open connection, or null if there is none.</summary>
    public CompatibleConnection? Current =>
        Volatile.Read(ref _open) is [{ Wire.IsOpen: true } door] ? door.Compatible : null;

    /// <summary>Gets the address of the latest connection.</summary>
    public ServerAddress? LastAddress { get; private set; }

    /// <summary>Gets a task that completes when an address first accepts a connection, even if no answer follows.</summary>
    public Task Accepted => _accepted.Task;

    /// <summary>Gets whether a node has taken a request. Until then, a failure to connect suggests wrong addresses.</summary>
    public bool HasReachedNode { get; private set; }

    /// <summary>Gets whether there is more than one address.</summary>
    public bool CanFailOver => _places.Count > 1;

    /// <summary>Creates a client that uses this transport, once it is connected. The client does not own the transport.</summary>
    public DoozerClient CreateClient(DoozerClientOptions options) => new(_ => this, options, Connection, _time, null, null);

    /// <summary>Returns the open connection, or tries each address once. Concurrent callers share the attempt.</summary>
    /// <exception cref="CannotConnectException">No node can serve now.</exception>
    /// <exception cref="CommandException">A node rejects this client or is in another cluster, and no other serves.</exception>
    public Task<CompatibleConnection> ConnectAsync(IReadOnlyCollection<ServerAddress> excluded)
    {
        lock (_lock)
        {
            if (_dialing is not { IsCompleted: false } && (_dialing is not { IsCompletedSuccessfully: true } || Current is null))
            {
                _open = [];
                _places.ForEach(place => (place.Problem, place.IsRefused) = (null, false));
                _dialing = DialAsync(Order(excluded));
                Attempts.Abandon(_dialing);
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
    private List<TcpPlace> Order(IReadOnlyCollection<ServerAddress> excluded)
    {
        var order = _places.FindAll(place => !excluded.Contains(place.Address));
        for (var i = 0; i < order.Count; i++)
        {
            var other = i + Connection.Retry.Random.Next(order.Count - i);
            (order[i], order[other]) = (order[other], order[i]);
        }

        return
        [
            .. order.Where(place => place.Address != LastAddress),
            .. order.Where(place => place.Address == LastAddress),
        ];
    }

    private async Task<CompatibleConnection> DialAsync(List<TcpPlace> candidates)
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        var attempts = new Dictionary<Task<TcpPlace.Result>, TcpPlace>();
        CommandException? refusal = null;
        try
        {
            for (var next = 0; next < candidates.Count || attempts.Count > 0;)
            {
                if (next < candidates.Count)
                {
                    attempts.Add(GreetAsync(candidates[next], decided.Token), candidates[next++]);
                }

                Task any = Task.WhenAny(attempts.Keys);
                await any.WaitAsync(next < candidates.Count ? HeadStart : Timeout.InfiniteTimeSpan, _time)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                var attempt = attempts.Keys.FirstOrDefault(each => each.IsCompleted);
                if (attempt is null || !attempts.Remove(attempt, out var place))
                {
                    continue;
                }

                var (door, problem, isRefused) = await attempt.ConfigureAwait(false);
                HasReachedNode |= door is not null
                    || (Accepted.IsCompleted && place.Failure is ConnectionLostException or TimeoutException);
                if (door is null)
                {
                    Fail(place, problem, isRefused);
                    refusal ??= !isRefused ? null
                        : place.Failure as CommandException ?? new NotAdmittedException(place.Address, problem);
                }
                else if (await TryUseAsync(place, door).ConfigureAwait(false))
                {
                    return door.Compatible!;
                }
                else if (place.IsRefused)
                {
                    refusal ??= new CommandException(place.Problem!) { IsFinal = true };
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

        throw refusal ?? new CannotConnectException(
            [.. _places.Intersect(candidates)
                .Select(place => new ConnectFailure(place.Address, place.Problem ?? "canceled"))]);
    }

    private static async Task CloseAsync(Task<TcpPlace.Result> attempt) =>
        (await attempt.ConfigureAwait(false)).Door?.Dispose();

    /// <summary>Connects and sends STATUS, which more versions support than ROUTE and which reports startup progress.</summary>
    private Task<TcpPlace.Result> GreetAsync(TcpPlace place, CancellationToken cancellationToken) =>
        place.ConnectAsync(
            _uri,
            async (wire, another, _) =>
            {
                _accepted.TrySetResult();
                var node = new CompatibleConnection(wire, _time, (request, response) => Observe(wire, request, response));
                await node.GetStatusAsync(cancellationToken).ConfigureAwait(false);
                return new TcpDoor(wire, node.Route, another) { Compatible = node };
            },
            _time,
            cancellationToken);

    /// <summary>Makes a connection the current one if it leads to the client's cluster; otherwise, closes it.</summary>
    private async Task<bool> TryUseAsync(TcpPlace place, TcpDoor door)
    {
        var (report, before, isFirst) = (door.Compatible!.Report, _pin.Cluster, LastAddress is null);
        if (before is null && await FindOtherClusterAsync(place, report).ConfigureAwait(false) is { } conflict)
        {
            door.Dispose();
            throw conflict;
        }

        if (!TryEnter(place, door))
        {
            door.Dispose();
            return false;
        }

        if (before is not null && before != _pin.Cluster)
        {
            // A watch asks for the revision after the last one that it has seen.
            _lastStaleRevision = Math.Min(Volatile.Read(ref _newestRevision) + 1, report.Revision - 1);
        }

        // Only one address is connected, but a restored cluster may appear at any of them.
        _places.ForEach(each => _pin.Accept($"{each.Address}", report.ClusterId));
        See(report.Revision);
        LastAddress = place.Address;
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
    private async Task<OtherStoreException?> FindOtherClusterAsync(TcpPlace asked, StatusReport report)
    {
        var members = report.Members.Select(text => ServerAddress.TryParse(text, out var address) ? address : default);
        var others = _places.FindAll(place => place != asked && !members.Contains(place.Address));
        if (report.ClusterId.Length == 0 || report.Members.Count == 0 || others.Count == 0)
        {
            return null;
        }

        var pin = new ClusterPin();
        pin.Accept($"{asked.Address}", report.ClusterId);
        using var timeout = new CancellationTokenSource(SurveyTimeout, _time);
        var results = await Task.WhenAll(others.Select(place => GreetAsync(place, timeout.Token)))
            .ConfigureAwait(false);
        OtherStoreException? conflict = null;
        foreach (var door in results.Select(result => result.Door).OfType<TcpDoor>())
        {
            door.Dispose();
            var (address, cluster) = (door.Wire.Address, door.Introduction.ClusterId);
            if (cluster.Length > 0 && cluster != report.ClusterId
                && pin.Relate($"{address}", cluster) != ClusterRelation.Superseded)
            {
                conflict ??= new(asked.Address, report.ClusterId, address, cluster);
            }
        }

        return conflict;
    }

    private void Observe(WireConnection wire, Request request, Response response)
    {
        See(response.Rev);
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

    private void See(long revision)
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
