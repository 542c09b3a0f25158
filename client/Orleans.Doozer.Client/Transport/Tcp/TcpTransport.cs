using Microsoft.Extensions.Logging;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>
/// The TCP transport. It keeps one connection to the client port of each node that it uses, and reconnects in the background.
/// Calls use the open connections and never wait here. All addresses must lead to one cluster, or writes could go to either.
/// </summary>
internal sealed partial class TcpTransport : IStoreTransport, IAsyncDisposable, IDisposable
{
    private const int ConnectionsMax = 8;
    private const int MaxDiscoveredFailures = 5;
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefusedRetryDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StableConnectionTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);
    private readonly DoozerUri _uri;
    private readonly string _store = "";
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private readonly ClusterPin _pin = new();
    private readonly List<TcpEndpoint> _endpoints;
    private readonly string _names;
    private TcpChannel[] _open = [];       // Copy-on-write.
    private string? _loggedState;
    private long _loggedAt;
    private bool _isSettled;            // True once the other addresses have had time to report a different cluster.

    /// <exception cref="ArgumentException">The URI or the identity is invalid.</exception>
    public TcpTransport(string uri, DoozerClientOptions options, ILoggerFactory loggers, TimeProvider? time)
    {
        ArgumentNullException.ThrowIfNull(uri);
        try
        {
            _uri = ClusterAddress.Parse(uri) with { Identity = options.Identity.Open(acceptsToken: true) };
        }
        catch (FormatException exception)
        {
            throw new ArgumentException(exception.Message, exception);
        }

        (_store, _logger, _time) = (options.Store, loggers.CreateLogger<DoozerClient>(), time ?? TimeProvider.System);
        _names = string.Join(", ", _uri.Addresses);
        Connection = new ClusterConnection(_opened.Task) { Problem = $"no node has answered yet at {_names}" };

        // Each client starts with a random node. Otherwise, the first node would have to forward every client's first writes.
        var endpoints = _uri.Addresses.Distinct().Select(address => new TcpEndpoint(address, isSeed: true)).ToArray();
        Random.Shared.Shuffle(endpoints);
        _endpoints = [.. endpoints];
        foreach (var endpoint in endpoints)
        {
            StartConnectionLoop(endpoint);
        }

        _ = SettleAsync(endpoints);
    }

    /// <summary>Gets the connection state that calls wait on.</summary>
    public ClusterConnection Connection { get; }

    public IStoreChannel this[int index] => Pick(index) ?? throw CreateNotSentException();

    public IWatchChannel GetWatchChannel(string node) =>
        Volatile.Read(ref _open).FirstOrDefault(channel => channel.NodeInfo.Node == node)
        ?? throw new NotSentException($"there is no connection to node {node}");

    public bool HasReceivedSince(int index, long timestamp) => Pick(index)?.Wire.LastReceivedAt > timestamp;

    public bool HasLargeTransfer(int index) =>
        Volatile.Read(ref _open) is { Length: > 0 } open && open[index % open.Length].Wire.HasLargeTransfer;

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    public void Dispose()
    {
        _stop.Cancel();
        TcpChannel[] open;
        lock (_lock)
        {
            open = _open;
        }

        Array.ForEach(open, channel => channel.Dispose());
    }

    /// <summary>Selects an open channel, skipping nodes that may be unresponsive if there is an alternative.</summary>
    private TcpChannel? Pick(int index)
    {
        var open = Volatile.Read(ref _open);
        for (var i = 0; i < open.Length; i++)
        {
            var channel = open[(index + i) % open.Length];
            if (!channel.Wire.IsSuspected)
            {
                return channel;
            }
        }

        return open.Length > 0 ? open[index % open.Length] : null;
    }

    private NotSentException CreateNotSentException() => new(Connection.OutageReason ?? Connection.Problem);

    private void StartConnectionLoop(TcpEndpoint endpoint) => _ = Task.Run(() => RunConnectionLoopAsync(endpoint));

    private async Task RunConnectionLoopAsync(TcpEndpoint endpoint)
    {
        for (var failures = 0; !_stop.IsCancellationRequested && (endpoint.IsSeed || failures < MaxDiscoveredFailures);)
        {
            var (channel, problem, isRefused) = await endpoint.ConnectAsync(
                _uri,
                (wire, openConnection, token) => TcpChannel.OpenAsync(wire, _store, openConnection, token),
                _time,
                _stop.Token).ConfigureAwait(false);
            var since = _time.GetTimestamp();
            var isAdded = channel is not null && TryAddChannel(endpoint, channel);
            if (channel is null)
            {
                Fail(endpoint, problem, isRefused);
            }

            endpoint.MarkTried();
            if (isAdded)
            {
                await channel!.Wire.Closed.ConfigureAwait(false);
                RemoveChannel(endpoint, channel);
            }

            // A node at its connection limit closes the oldest connection, so reconnecting immediately would evict the next one.
            channel?.Dispose();
            failures = isAdded && _time.GetElapsedTime(since) > StableConnectionTime ? 0 : failures + 1;
            var maxDelay = endpoint.IsRefused || endpoint.IsFull ? RefusedRetryDelay : MaxRetryDelay;
            var pause = failures == 0
                ? TimeSpan.Zero
                : Backoff.GetDelay(failures - 1, endpoint.IsRefused ? maxDelay : InitialRetryDelay, maxDelay, Random.Shared);
            await Task.Delay(pause, _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        lock (_lock)
        {
            _endpoints.Remove(endpoint);
        }
    }

    /// <summary>Waits briefly for the other nodes after the first response. An unreachable node must not delay startup.</summary>
    private async Task SettleAsync(TcpEndpoint[] endpoints)
    {
        await foreach (var tried in Task.WhenEach(endpoints.Select(endpoint => endpoint.Tried)).ConfigureAwait(false))
        {
            if (Volatile.Read(ref _open).Length > 0)
            {
                break;
            }
        }

        await Task.WhenAll(endpoints.Select(endpoint => endpoint.Tried)).WaitAsync(GatewayFinder.GracePeriod, _time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            _isSettled = true;
            UpdateState();
        }
    }

    /// <summary>Adds a channel whose node has identified itself. Returns false if the client must not use it.</summary>
    private bool TryAddChannel(TcpEndpoint endpoint, TcpChannel channel)
    {
        var node = channel.NodeInfo;
        lock (_lock)
        {
            var relation = _pin.Classify($"{endpoint.Address}", node.ClusterId);
            var problem = _uri.ClusterName is { } name && name != node.ClusterName
                ? $"the cluster at {endpoint.Address} is called '{node.ClusterName}', not '{name}'"
                : CheckCluster(endpoint, relation, node.ClusterId, new(node.Revision));
            if (problem is not null && problem != endpoint.Problem && _opened.Task.IsCompleted)
            {
                _logger.Refused(problem);
            }

            (endpoint.Cluster, endpoint.Problem) = (node.ClusterId, problem);
            endpoint.IsRefused = problem is not null && relation != ClusterRelation.Superseded;
            if (problem is null && !_stop.IsCancellationRequested)
            {
                _pin.Accept($"{endpoint.Address}", node.ClusterId);
                var gone = _open.Where(known => known.NodeInfo.ClusterId != node.ClusterId).ToList();
                _open = [.. _open.Except(gone), channel];
                gone.ForEach(known => known.Dispose());
                Discover(channel);
            }

            UpdateState();
            return _open.Contains(channel);
        }
    }

    private void RemoveChannel(TcpEndpoint endpoint, TcpChannel channel)
    {
        lock (_lock)
        {
            _open = [.. _open.Where(other => other != channel)];
            endpoint.Problem = null;
        }
    }

    private void Fail(TcpEndpoint endpoint, string problem, bool isRefused)
    {
        lock (_lock)
        {
            (endpoint.Problem, endpoint.IsRefused) = (problem, isRefused);
            UpdateState();
        }
    }

    /// <summary>Returns why the client must not use a cluster, or null if it may.</summary>
    private string? CheckCluster(TcpEndpoint endpoint, ClusterRelation relation, string cluster, Revision revision)
    {
        if (relation == ClusterRelation.Own)
        {
            return null;
        }

        if (relation == ClusterRelation.Superseded)
        {
            return $"the cluster there ({cluster}) was replaced by {_pin.Cluster}: start that node with an empty data directory";
        }

        var isPinnedGone = _open.Length == 0 && _opened.Task.IsCompleted;
        if (!_pin.HasRejected(cluster) && !(relation == ClusterRelation.Replacement && isPinnedGone))
        {
            var others = string.Join(", ", _pin.Addresses.Except([$"{endpoint.Address}"]));
            return "the addresses lead to two clusters, which do not share data: "
                + $"{endpoint.Address} to {cluster}, {others} to {_pin.Cluster}; list the addresses of only one cluster";
        }

        var seen = Revision.Max(Connection.GetLatestRevision(), new(_newestRevision));
        var problem = _pin.CheckReplacement($"{endpoint.Address}", cluster, revision, seen);
        if (problem is null)
        {
            _logger.Replaced(_names, cluster);
        }

        return problem;
    }

    /// <summary>Connects to the other members that a node lists. One that stays unreachable from here is dropped again.</summary>
    private void Discover(TcpChannel channel)
    {
        foreach (var node in channel.NodeInfo.Nodes)
        {
            var isNew = _isSettled && _endpoints.Count < ConnectionsMax && ServerAddress.TryParse(node.Address, out _)
                && _open.All(known => known.NodeInfo.Node != node.Node)
                && !_endpoints.Exists(known => known.Address.ToString() == node.Address);
            if (isNew && ServerAddress.TryParse(node.Address, out var address))
            {
                var endpoint = new TcpEndpoint(address, isSeed: false);
                _endpoints.Add(endpoint);
                StartConnectionLoop(endpoint);
            }
        }
    }

    /// <summary>Derives the connection state from the endpoints, and logs it when it changes.</summary>
    private void UpdateState()
    {
        var seeds = _endpoints.Where(endpoint => endpoint.IsSeed).ToList();
        if (_open.Length > 0)
        {
            if (!_opened.Task.IsCompleted
                && seeds.Find(endpoint => endpoint.Cluster is not null && endpoint.IsRefused) is { } foreign)
            {
                Refuse(foreign.Problem!);
            }
            else if (_isSettled)
            {
                Connection.OutageReason = null;
                Connection.ClearRefusal();
                Connection.Advance(ConnectionStep.Open, _time.GetTimestamp());
                LogOnce("connected", logger => logger.Connected(_names));
                if (_opened.TrySetResult())
                {
                    Discover(_open[0]);
                }
            }

            return;
        }

        if (seeds.Exists(endpoint => endpoint.Problem is null))
        {
            return;
        }

        // A single node may have the wrong secret, so a rejection counts only when no node accepts this client.
        var reasons = string.Join("; ", seeds.Select(endpoint => $"{endpoint.Address}: {endpoint.Problem}"));
        if (Connection.IsOnDemand ? FindFinalRefusal(seeds) is not null : seeds.Exists(endpoint => endpoint.IsRefused))
        {
            Refuse(reasons);
            return;
        }

        Connection.ClearRefusal();
        Connection.Problem = $"there is no connection to the cluster at {_names}: {reasons}";
        if (_opened.Task.IsCompleted)
        {
            Connection.OutageReason = $"the cluster at {_names} is unreachable";
            LogOnce("lost", logger => logger.Lost(_names));
        }
        else if (_loggedAt == 0 || _time.GetElapsedTime(_loggedAt) > LogInterval)
        {
            _loggedState = null;
            LogOnce("waiting", logger => logger.Waiting(_names, seeds.Exists(endpoint => endpoint.HasAnswered), reasons));
        }
    }

    private void Refuse(string reason)
    {
        Connection.Refuse(reason);
        LogOnce(reason, logger => logger.Refused(reason));
    }

    /// <summary>Logs a state unless it is the same as the last one logged.</summary>
    private void LogOnce(string state, Action<ILogger> log)
    {
        if (_loggedState != state && !_stop.IsCancellationRequested)
        {
            (_loggedState, _loggedAt) = (state, _time.GetTimestamp());
            log(_logger);
        }
    }
}
