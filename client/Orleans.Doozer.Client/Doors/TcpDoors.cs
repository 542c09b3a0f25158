using Microsoft.Extensions.Logging;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>
/// The TCP transport. It keeps one connection to the client port of each node that it uses, and reconnects in the background.
/// Calls use the open connections and never wait here. All addresses must lead to one cluster, or writes could go to either.
/// </summary>
internal sealed partial class TcpDoors : IStoreDoors, IAsyncDisposable, IDisposable
{
    private const int ConnectionsMax = 8;
    private const int ForgottenAfter = 5;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefusedPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SayEvery = TimeSpan.FromSeconds(10);
    private readonly DoozerUri _uri;
    private readonly string _store = "";
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private readonly ClusterPin _pin = new();
    private readonly List<TcpPlace> _places;
    private readonly string _names;
    private TcpDoor[] _open = [];       // Copy-on-write.
    private string? _said;
    private long _saidAt;
    private bool _isSettled;            // True once the other addresses have had time to report a different cluster.

    /// <exception cref="ArgumentException">The URI or the identity is invalid.</exception>
    public TcpDoors(string uri, DoozerClientOptions options, ILoggerFactory loggers, TimeProvider? time)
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
        var places = _uri.Addresses.Distinct().Select(address => new TcpPlace(address, isGiven: true)).ToArray();
        Random.Shared.Shuffle(places);
        _places = [.. places];
        foreach (var place in places)
        {
            Keep(place);
        }

        _ = SettleAsync(places);
    }

    /// <summary>Gets the connection state that calls wait on.</summary>
    public ClusterConnection Connection { get; }

    public IStoreDoor this[int index] => Pick(index) ?? throw Nowhere();

    public IWatchDoor WatchAt(string node) =>
        Volatile.Read(ref _open).FirstOrDefault(door => door.Introduction.Node == node)
        ?? throw new NotSentException($"there is no connection to node {node}");

    public bool HasMovedSince(int index, long timestamp) => Pick(index)?.Wire.HeardAt > timestamp;

    public bool IsLoaded(int index) =>
        Volatile.Read(ref _open) is { Length: > 0 } open && open[index % open.Length].Wire.IsLoaded;

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    public void Dispose()
    {
        _stop.Cancel();
        TcpDoor[] open;
        lock (_lock)
        {
            open = _open;
        }

        Array.ForEach(open, door => door.Dispose());
    }

    /// <summary>Selects an open channel, skipping nodes that may be unresponsive if there is an alternative.</summary>
    private TcpDoor? Pick(int index)
    {
        var open = Volatile.Read(ref _open);
        for (var i = 0; i < open.Length; i++)
        {
            var door = open[(index + i) % open.Length];
            if (!door.Wire.IsInDoubt)
            {
                return door;
            }
        }

        return open.Length > 0 ? open[index % open.Length] : null;
    }

    private NotSentException Nowhere() => new(Connection.Away ?? Connection.Problem);

    private void Keep(TcpPlace place) => _ = Task.Run(() => KeepAsync(place));

    private async Task KeepAsync(TcpPlace place)
    {
        for (var failures = 0; !_stop.IsCancellationRequested && (place.IsGiven || failures < ForgottenAfter);)
        {
            var (door, problem, isRefused) = await place.ConnectAsync(
                _uri,
                (wire, another, token) => TcpDoor.OpenAsync(wire, _store, another, token),
                _time,
                _stop.Token).ConfigureAwait(false);
            var since = _time.GetTimestamp();
            var isIn = door is not null && TryEnter(place, door);
            if (door is null)
            {
                Fail(place, problem, isRefused);
            }

            place.HasBeenTried();
            if (isIn)
            {
                await door!.Wire.Closed.ConfigureAwait(false);
                Leave(place, door);
            }

            // A node at its connection limit closes the oldest connection, so reconnecting immediately would evict the next one.
            door?.Dispose();
            failures = isIn && _time.GetElapsedTime(since) > Lasting ? 0 : failures + 1;
            var maxDelay = place.IsRefused || place.IsFull ? RefusedPause : LongestPause;
            var pause = failures == 0
                ? TimeSpan.Zero
                : Backoff.After(failures - 1, place.IsRefused ? maxDelay : FirstPause, maxDelay, Random.Shared);
            await Task.Delay(pause, _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        lock (_lock)
        {
            _places.Remove(place);
        }
    }

    /// <summary>Waits briefly for the other nodes after the first response. An unreachable node must not delay startup.</summary>
    private async Task SettleAsync(TcpPlace[] places)
    {
        await foreach (var tried in Task.WhenEach(places.Select(place => place.Tried)).ConfigureAwait(false))
        {
            if (Volatile.Read(ref _open).Length > 0)
            {
                break;
            }
        }

        await Task.WhenAll(places.Select(place => place.Tried)).WaitAsync(GatewayFinder.Glance, _time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            _isSettled = true;
            Judge();
        }
    }

    /// <summary>Adds a channel whose node has identified itself. Returns false if the client must not use it.</summary>
    private bool TryEnter(TcpPlace place, TcpDoor door)
    {
        var node = door.Introduction;
        lock (_lock)
        {
            var relation = _pin.Relate($"{place.Address}", node.ClusterId);
            var problem = _uri.ClusterName is { } name && name != node.ClusterName
                ? $"the cluster at {place.Address} is called '{node.ClusterName}', not '{name}'"
                : DescribeOther(place, relation, node.ClusterId, new(node.Revision));
            if (problem is not null && problem != place.Problem && _opened.Task.IsCompleted)
            {
                _logger.Refused(problem);
            }

            (place.Cluster, place.Problem) = (node.ClusterId, problem);
            place.IsRefused = problem is not null && relation != ClusterRelation.Superseded;
            if (problem is null && !_stop.IsCancellationRequested)
            {
                _pin.Accept($"{place.Address}", node.ClusterId);
                var gone = _open.Where(known => known.Introduction.ClusterId != node.ClusterId).ToList();
                _open = [.. _open.Except(gone), door];
                gone.ForEach(known => known.Dispose());
                Discover(door);
            }

            Judge();
            return _open.Contains(door);
        }
    }

    private void Leave(TcpPlace place, TcpDoor door)
    {
        lock (_lock)
        {
            _open = [.. _open.Where(other => other != door)];
            place.Problem = null;
        }
    }

    private void Fail(TcpPlace place, string problem, bool isRefused)
    {
        lock (_lock)
        {
            (place.Problem, place.IsRefused) = (problem, isRefused);
            Judge();
        }
    }

    /// <summary>Returns why the client must not use a cluster, or null if it may.</summary>
    private string? DescribeOther(TcpPlace place, ClusterRelation relation, string cluster, Revision revision)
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
            var others = string.Join(", ", _pin.Addresses.Except([$"{place.Address}"]));
            return "the addresses lead to two clusters, and what is written to one is not in the other: "
                + $"{place.Address} to {cluster}, {others} to {_pin.Cluster}; give the addresses of one";
        }

        var seen = Revision.Max(Connection.Reached(), new(_newestRevision));
        var problem = _pin.CheckReplacement($"{place.Address}", cluster, revision, seen);
        if (problem is null)
        {
            _logger.Replaced(_names, cluster);
        }

        return problem;
    }

    /// <summary>Connects to the other members that a node lists. One that stays unreachable from here is dropped again.</summary>
    private void Discover(TcpDoor door)
    {
        foreach (var node in door.Introduction.Nodes)
        {
            var isNew = _isSettled && _places.Count < ConnectionsMax && ServerAddress.TryParse(node.Address, out _)
                && _open.All(known => known.Introduction.Node != node.Node)
                && !_places.Exists(known => known.Address.ToString() == node.Address);
            if (isNew && ServerAddress.TryParse(node.Address, out var address))
            {
                var place = new TcpPlace(address, isGiven: false);
                _places.Add(place);
                Keep(place);
            }
        }
    }

    /// <summary>Derives the connection state from the endpoints, and logs it when it changes.</summary>
    private void Judge()
    {
        var given = _places.Where(place => place.IsGiven).ToList();
        if (_open.Length > 0)
        {
            if (!_opened.Task.IsCompleted
                && given.Find(place => place.Cluster is not null && place.IsRefused) is { } foreign)
            {
                Refuse(foreign.Problem!);
            }
            else if (_isSettled)
            {
                Connection.Away = null;
                Connection.HopeAgain();
                Connection.Advance(ConnectionStep.Open, _time.GetTimestamp());
                Say("connected", logger => logger.Connected(_names));
                if (_opened.TrySetResult())
                {
                    Discover(_open[0]);
                }
            }

            return;
        }

        if (given.Exists(place => place.Problem is null))
        {
            return;
        }

        // A single node may have the wrong secret, so a rejection counts only when no node accepts this client.
        var reasons = string.Join("; ", given.Select(place => $"{place.Address}: {place.Problem}"));
        if (given.Exists(place => place.IsRefused))
        {
            Refuse(reasons);
            return;
        }

        Connection.HopeAgain();
        Connection.Problem = $"there is no connection to the cluster at {_names}: {reasons}";
        if (_opened.Task.IsCompleted)
        {
            Connection.Away = $"the cluster at {_names} is unreachable";
            Say("lost", logger => logger.Lost(_names));
        }
        else if (_saidAt == 0 || _time.GetElapsedTime(_saidAt) > SayEvery)
        {
            _said = null;
            Say("waiting", logger => logger.Waiting(_names, given.Exists(place => place.HasAnswered), reasons));
        }
    }

    private void Refuse(string reason)
    {
        Connection.Refuse(reason);
        Say(reason, logger => logger.Refused(reason));
    }

    /// <summary>Logs a state unless it is the same as the last one logged.</summary>
    private void Say(string what, Action<ILogger> say)
    {
        if (_said != what && !_stop.IsCancellationRequested)
        {
            (_said, _saidAt) = (what, _time.GetTimestamp());
            say(_logger);
        }
    }
}
