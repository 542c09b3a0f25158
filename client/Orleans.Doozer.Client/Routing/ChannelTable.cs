using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// The only writer of the health of nodes and channels. It ranks the channels for calls. A failure excludes its node, and puts
/// all others in doubt until they have served a later request, because they may share its partition or its gateway. This class
/// does no I/O, and its caller serializes all changes except <see cref="TryRecordRoutineReply"/>.
/// </summary>
internal sealed class ChannelTable
{
    private const int MaxRelays = 8;
    private const int MaxNodes = 256;
    private readonly TimeProvider _time;
    private readonly KeySearch _search;
    private readonly ProbePlanner _planner;
    private readonly int _count;
    private readonly Dictionary<string, HealthRecord> _health = new(StringComparer.Ordinal);
    private readonly List<ChannelState> _relays = [];
    private ChannelState[] _direct;
    private volatile ChannelState[] _preferred;
    private string[] _listed = [];
    private long _doubtedAt;

    /// <param name="count">The number of channels over which calls are spread.</param>
    /// <param name="seed">Selects the first spare key.</param>
    /// <param name="now">The current timestamp.</param>
    /// <param name="time">Converts timestamps to durations.</param>
    public ChannelTable(int count, int seed, long now, TimeProvider time)
    {
        _time = time;
        _count = count;
        _search = new(seed, time);
        _planner = new(_search, now, time);
        _direct = [.. Enumerable.Range(0, count).Select(key => new ChannelState(ChannelKind.Initial, key))];
        _preferred = [.. _direct];
    }

    /// <summary>Gets the channels that are most likely to work. The array is never empty, and never changes.</summary>
    public ChannelState[] Preferred => _preferred;

    private IEnumerable<ChannelState> All => _direct.Concat(_relays);

    /// <summary>Records the time of a reply. After false, the caller must also call <see cref="RecordReply"/>.</summary>
    public static bool TryRecordRoutineReply(ChannelState channel, long sentAt, bool isServed, long now)
    {
        channel.AnsweredAt = now;
        if (isServed)
        {
            channel.ServedAt = now;
            channel.Health.Confirm(sentAt);
        }

        return channel.Route == RouteState.Open && (!isServed || channel.Health.State == HealthState.Serving);
    }

    /// <summary>Returns a node's record, and creates it on first use.</summary>
    public HealthRecord HealthOf(string node)
    {
        if (_health.TryGetValue(node, out var health))
        {
            return health;
        }

        if (_health.Count >= MaxNodes)
        {
            // Each replaced node leaves a record behind.
            var gone = _health.Keys.Except(_listed).Except(All.Select(channel => channel.Node)).ToList();
            gone.ForEach(id => _health.Remove(id!));
        }

        health = new(node, _doubtedAt == 0 ? HealthState.Serving : HealthState.InDoubt);
        _health.Add(node, health);
        return health;
    }

    /// <summary>Determines whether a node cannot reach a majority while another one serves. No wait there can succeed.</summary>
    public bool IsInMinority(HealthRecord node) =>
        node.State == HealthState.Isolated && Array.TrueForAll(_preferred, static channel => channel.IsServing);

    /// <summary>
    /// Determines whether another node has served a request that was sent after a silent one. The delay is then not caused by
    /// a queue that all channels share. If the channel answers no probe either, any other channel counts.
    /// </summary>
    /// <param name="silent">The request's channel.</param>
    /// <param name="sentAt">When the request was sent.</param>
    /// <param name="isLocal">Whether any node can answer the request, so that it can also move while no node serves.</param>
    public bool IsOvertaken(ChannelState silent, long sentAt, bool isLocal)
    {
        if (isLocal && silent.IsUnresponsive && Array.TrueForAll(_preferred, other => other.Route == RouteState.Open))
        {
            return true;
        }

        return Array.Exists(_preferred, other => other.IsServing
            && other.Health.ConfirmedAt > sentAt
            && (silent.IsUnresponsive || !other.SharesNodeWith(silent)));
    }

    /// <summary>Replaces the channels with one for each of the transport's connections.</summary>
    public void RecordConnections(IReadOnlyList<IConnectedChannel> connections)
    {
        _relays.Clear();
        _direct = [.. connections.Select(FindOrCreate).DefaultIfEmpty(new(ChannelKind.Initial, 0))];
        Rank();

        ChannelState FindOrCreate(IConnectedChannel connection) => Array.Find(_direct, channel => channel.Opened == connection)
            ?? new(ChannelKind.Connection, 0) { Opened = connection, Health = HealthOf(connection.NodeId) };
    }

    /// <summary>Records a call's reply. <paramref name="isServed"/> specifies whether it needed a majority.</summary>
    public void RecordReply(ChannelState channel, long sentAt, bool isServed, long now)
    {
        RecordAnswer(channel, sentAt);
        if (isServed)
        {
            RecordServed(channel.Health, NodeEvent.Served, sentAt, now);
        }

        Rank();
    }

    /// <summary>Records that a channel has not served calls since a timestamp.</summary>
    public void RecordFailure(ChannelState failed, long since, long now)
    {
        Doubt(failed);
        foreach (var node in All.Append(failed).Where(failed.SharesNodeWith).Select(each => each.Health).Distinct().ToArray())
        {
            RecordFailure(node, NodeEvent.RequestFailed, since, now);
        }
    }

    /// <summary>Records a watch's failure, and returns the best channel to its node, or null if none is known.</summary>
    public ChannelState? RecordWatchFailure(HealthRecord node, long now)
    {
        node.Apply(NodeEvent.WatchFailed, now);
        return _direct.Where(channel => channel.Health == node).MinBy(channel => channel.Route);
    }

    /// <summary>Marks the connections that have missed a ping as unresponsive, until they answer a call or a probe.</summary>
    public void RecordSuspicions()
    {
        foreach (var channel in _direct.Where(channel => channel.IsNewlySuspected))
        {
            channel.Route = RouteState.Unresponsive;
        }

        Rank();
    }

    /// <summary>Records whether a write through a channel arrived directly at the leader.</summary>
    public void RecordWrite(ChannelState channel, bool atLeader)
    {
        if (channel.IsAtLeader && !atLeader)
        {
            // The leader has changed, so every channel must be tried again.
            foreach (var other in All)
            {
                other.IsTried = false;
            }
        }

        channel.IsAtLeader = atLeader;
    }

    /// <summary>Returns the channels to probe now. The caller must pass each result to <see cref="RecordRoute"/>.</summary>
    /// <param name="spareKeys">The number of spare keys, or 0 if the transport connects to each node itself.</param>
    /// <param name="now">The current timestamp.</param>
    public List<ChannelState> TakeProbes(int spareKeys, long now)
    {
        if (spareKeys > 0)
        {
            UpdateRelays();
        }

        return _planner.Take(_direct, _relays, spareKeys, now);
    }

    /// <summary>Records that a probe's route query is overdue.</summary>
    public void RecordOverdueRoute(ChannelState channel)
    {
        if (channel.AnsweredAt <= channel.Probes.StartedAt)
        {
            channel.Route = RouteState.Unresponsive;
            Rank();
        }
    }

    /// <summary>Records the result of a probe's route query. <paramref name="route"/> is null if there was no answer.</summary>
    /// <returns>Whether the probe continues with a linearizable read, whose result goes to <see cref="RecordRead"/>.</returns>
    public bool RecordRoute(ChannelState channel, RouteReply? route)
    {
        if (route is not null && channel.Kind is ChannelKind.Initial or ChannelKind.Spare)
        {
            RecordNodeOf(channel, route);
        }

        var needsRead = false;
        if (route is null)
        {
            RecordOverdueRoute(channel);
        }
        else if (route.Status.Error != DoozerErrorCode.None)
        {
            channel.Route = RouteState.Unresponsive;
        }
        else
        {
            RecordAnswer(channel, channel.Probes.StartedAt);
            AdoptIfUseful(channel);
            needsRead = channel.Health.State != HealthState.Serving || channel.Probes.Running == ProbeDepth.Majority;
        }

        if (!needsRead)
        {
            channel.Probes.Complete();
        }

        Rank();
        return needsRead;
    }

    /// <summary>Records that a probe's read is overdue. A node that has served other requests since is only slow.</summary>
    public void RecordOverdueRead(ChannelState channel, long sentAt, long now)
    {
        var node = channel.Health;
        if (node.ConfirmedAt < sentAt && !All.Any(other => other.Health == node && other.ServedAt > sentAt))
        {
            // A node that was in doubt confirms the known fault, and reveals no new one.
            RecordFailure(node, NodeEvent.MajorityMissed, since: node.IsServing ? now : 0, now);
        }
    }

    /// <summary>Records the result of a probe's read.</summary>
    public void RecordRead(ChannelState channel, bool isServed, long sentAt, long now)
    {
        channel.Probes.Complete();
        if (!isServed)
        {
            RecordOverdueRead(channel, sentAt, now);
            return;
        }

        var isExcluded = _time.GetElapsedTime(channel.Health.FailedAt, sentAt) < ProbePlanner.Period;
        RecordServed(channel.Health, isExcluded ? NodeEvent.ServedWhileExcluded : NodeEvent.Served, sentAt, now);
        RecordAnswer(channel, sentAt);
        Rank();
    }

    private static void Doubt(ChannelState channel)
    {
        if (channel.Route == RouteState.Open)
        {
            channel.Route = RouteState.InDoubt;
        }
    }

    /// <summary>Ranks a channel; the lowest is best. Among failed nodes, the oldest failure wins, so retries rotate.</summary>
    private static (int Tier, long FailedAt, bool IsRelay) RankOf(ChannelState channel)
    {
        var tier = (channel.Route, channel.Health.State) switch
        {
            (RouteState.Open, HealthState.Serving) => 0,
            (not RouteState.Unresponsive, HealthState.Serving or HealthState.InDoubt) => 1,
            (RouteState.Open, HealthState.Recovering) => 2,
            (RouteState.Open, _) => 3,
            (RouteState.InDoubt, _) => 4,
            _ => 5,
        };
        return (tier, channel.Health.IsExcluded ? channel.Health.FailedAt : 0, channel.Kind == ChannelKind.Relay);
    }

    /// <summary>Records that a node has not served since a timestamp.</summary>
    private void RecordFailure(HealthRecord failed, NodeEvent failure, long since, long now)
    {
        // One fault fails many requests. If each renewed the doubt, no probe would be recent enough to end it.
        if (since >= _doubtedAt && !failed.HasFailed)
        {
            DoubtAll(now);
        }

        failed.Apply(failure, now);
        foreach (var channel in All.Where(channel => channel.Health == failed))
        {
            RecordWrite(channel, atLeader: false);
            channel.IsTried = false;
        }

        Rank();
    }

    private void DoubtAll(long now)
    {
        _doubtedAt = now;
        foreach (var node in _health.Values.Union(All.Select(channel => channel.Health)))
        {
            node.Apply(NodeEvent.OtherNodeFailed, now);
        }

        foreach (var channel in All)
        {
            Doubt(channel);
        }
    }

    private void RecordAnswer(ChannelState channel, long sentAt)
    {
        if (sentAt >= _doubtedAt)
        {
            channel.Route = RouteState.Open;
        }
        else if (channel.IsUnresponsive)
        {
            channel.Route = RouteState.InDoubt;
        }
    }

    private void RecordServed(HealthRecord node, NodeEvent served, long sentAt, long now)
    {
        node.Confirm(sentAt);
        node.Apply(sentAt >= _doubtedAt ? served : NodeEvent.ServedBeforeDoubt, now);
    }

    private void RecordNodeOf(ChannelState channel, RouteReply route)
    {
        var hasMoved = channel.Node is not null && channel.Node != route.Node;
        if (hasMoved)
        {
            _search.Reset();
        }

        if (hasMoved || !route.Nodes.AsSpan().SequenceEqual(_listed))
        {
            foreach (var other in _direct.Where(other => other.Probes.StartedAt < channel.Probes.StartedAt))
            {
                other.Probes.Request(ProbeDepth.Route);
            }
        }

        var node = HealthOf(route.Node);
        if (channel.Health is { Id: null, HasFailed: true } unknown)
        {
            node.Apply(NodeEvent.RequestFailed, unknown.FailedAt);
        }

        channel.Health = node;
        _listed = route.Nodes;
    }

    private void AdoptIfUseful(ChannelState channel)
    {
        if (channel.Kind == ChannelKind.Spare && KeySearch.FindReplaced(_direct, channel) is { } replaced)
        {
            _direct[Array.IndexOf(_direct, replaced)] = channel;

            // Orleans lists nodes that return together at about the same time, so a search for the others can now succeed too.
            _search.Reset();
        }
    }

    /// <summary>Keeps a relay for each listed node that no direct channel leads to.</summary>
    private void UpdateRelays()
    {
        if (Array.Exists(_direct, channel => channel.Node is null && !channel.IsUnresponsive))
        {
            return;
        }

        var missing = _listed.Except(_direct.Select(channel => channel.Node)).Take(MaxRelays).ToArray();
        if (_relays.RemoveAll(relay => !missing.Contains(relay.Node)) > 0)
        {
            Rank();
        }

        foreach (var node in missing.Except(_relays.ConvertAll(relay => relay.Node)))
        {
            _relays.Add(new(ChannelKind.Relay, 0) { Health = HealthOf(node!), Route = RouteState.Unresponsive });
        }
    }

    private void Rank()
    {
        var usable = _direct.Concat(_relays.Where(relay => !relay.IsUnresponsive)).ToArray();
        var best = usable[0];
        foreach (var channel in usable)
        {
            if (RankOf(channel).CompareTo(RankOf(best)) < 0)
            {
                best = channel;
            }
        }

        _preferred = [.. usable.Where(channel => RankOf(channel) == RankOf(best)).Take(_count)];
    }
}
