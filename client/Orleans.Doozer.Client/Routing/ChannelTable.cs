using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Decides which channels calls use, and which need a probe. A failure excludes every channel to the same node. It also puts the
/// others in doubt until they answer, because they may share a gateway with the failed one. This class does no I/O, and its
/// caller serializes all changes.
/// </summary>
internal sealed class ChannelTable
{
    /// <summary>The duration of an exclusion, the timeout of a probe, and the interval of routine probes.</summary>
    public static readonly TimeSpan ProbePeriod = TimeSpan.FromSeconds(2);

    /// <summary>The time after which a probe is overdue, and the minimum interval between a channel's probes.</summary>
    public static readonly TimeSpan ProbeGap = TimeSpan.FromMilliseconds(500);

    private const int MaxRelays = 8;
    private readonly TimeProvider _time;
    private readonly KeySearch _search;
    private readonly ChannelState[] _direct;
    private readonly List<ChannelState> _relays = [];
    private volatile ChannelState[] _preferred;
    private string[] _nodes = [];
    private long _doubtedAt = -1;
    private long _routineAt;

    /// <param name="count">The number of direct channels.</param>
    /// <param name="seed">Selects the first spare key.</param>
    /// <param name="now">The current timestamp.</param>
    /// <param name="time">Converts timestamps to durations.</param>
    public ChannelTable(int count, int seed, long now, TimeProvider time)
    {
        _time = time;
        _search = new(seed, time);
        _direct = [.. Enumerable.Range(0, count).Select(key => new ChannelState(ChannelKind.Initial, key))];
        _preferred = [.. _direct];
        _routineAt = now;
    }

    /// <summary>Gets the channels that are most likely to work. The array is never empty, and never changes.</summary>
    public ChannelState[] Preferred => _preferred;

    private IEnumerable<ChannelState> All => _direct.Concat(_relays);

    /// <summary>Determines whether a channel has not been shown to work since the last failure of any channel.</summary>
    public bool IsInDoubt(ChannelState channel) =>
        channel.IsUnresponsive || channel.ConfirmedAt <= Volatile.Read(ref _doubtedAt);

    /// <summary>
    /// Determines whether another node has answered a request that was sent after a silent one. The delay is then not caused by
    /// a queue that all channels share. If the channel answers no probe either, any other channel counts.
    /// </summary>
    public bool IsOvertaken(ChannelState silent, long sentAt) => Array.Exists(
        _preferred,
        other => other != silent && other.ConfirmedAt > sentAt && (silent.IsUnresponsive || !other.SharesNodeWith(silent)));

    /// <summary>Records that a channel has served a call.</summary>
    public void RecordSuccess(ChannelState channel, long sentAt)
    {
        Confirm(channel, sentAt);
        channel.ExcludedAt = 0;
        Rank();
    }

    /// <summary>Records that a channel has not served calls since a timestamp.</summary>
    public void RecordFailure(ChannelState failed, long since, long now)
    {
        Volatile.Write(ref _doubtedAt, Math.Max(_doubtedAt, since));
        foreach (var channel in All.Where(failed.SharesNodeWith).ToArray())
        {
            channel.ExcludedAt = now;
            RecordWrite(channel, atLeader: false);
        }

        foreach (var channel in All)
        {
            channel.NeedsProbe |= IsInDoubt(channel) && channel.ProbedAt <= _doubtedAt;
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

    /// <summary>Records that a channel's probe has had no answer for <see cref="ProbeGap"/>.</summary>
    public void RecordOverdueProbe(ChannelState channel)
    {
        channel.IsUnresponsive |= channel.AnsweredAt <= channel.ProbedAt;
        Rank();
    }

    /// <summary>Records the result of a probe. <paramref name="route"/> is null if there was no answer.</summary>
    public void RecordProbe(ChannelState channel, RouteReply? route, long now)
    {
        channel.IsProbing = false;
        if (route is not null && channel.Kind != ChannelKind.Relay)
        {
            RecordRoute(channel, route);
        }

        if (route is { Status.Error: DoozerErrorCode.None })
        {
            RecordServing(channel);
        }
        else if (route is not null || channel.AnsweredAt <= channel.ProbedAt)
        {
            channel.IsUnresponsive = true;
            channel.ExcludedAt = now;
        }

        Rank();
    }

    /// <summary>Returns the channels to probe now. The caller must pass each result to <see cref="RecordProbe"/>.</summary>
    /// <param name="spareKeys">The number of spare keys, or 0 if the transport spreads its channels itself.</param>
    /// <param name="now">The current timestamp.</param>
    public List<ChannelState> TakeProbes(int spareKeys, long now)
    {
        if (_direct.Length == 1 && spareKeys == 0)
        {
            // Without a choice of channels, no result would matter.
            return [];
        }

        if (HasElapsed(ProbePeriod, _routineAt, now))
        {
            // One answer lists all nodes, so it reveals a node that has returned.
            _routineAt = now;
            _direct.MinBy(channel => channel.ProbedAt)!.NeedsProbe = true;
        }

        var probes = _direct.Where(channel => IsProbeDue(channel, now)).ToList();
        if (spareKeys > 0)
        {
            UpdateRelays();
            probes.AddRange(_relays.Where(relay => IsRelayProbeDue(relay, now)));
            probes.AddRange(_search.TakeCandidates(_direct, _relays, spareKeys, now));
        }

        foreach (var channel in probes)
        {
            channel.IsProbing = true;
            channel.NeedsProbe = false;
            channel.ProbedAt = now;
        }

        return probes;
    }

    private static void Confirm(ChannelState channel, long sentAt)
    {
        channel.ConfirmedAt = Math.Max(channel.ConfirmedAt, sentAt);
        channel.IsUnresponsive = false;
    }

    private void RecordRoute(ChannelState channel, RouteReply route)
    {
        var hasMoved = channel.Node is not null && channel.Node != route.Node;
        if (hasMoved)
        {
            _search.Reset();
        }

        if (hasMoved || !route.Nodes.AsSpan().SequenceEqual(_nodes))
        {
            foreach (var other in _direct)
            {
                other.NeedsProbe |= other.ProbedAt < channel.ProbedAt;
            }
        }

        channel.Node = route.Node;
        _nodes = route.Nodes;
    }

    private void RecordServing(ChannelState channel)
    {
        Confirm(channel, channel.ProbedAt);

        // A node without a majority answers probes too, so an answer does not shorten an exclusion.
        if (channel.ExcludedAt != 0 && HasElapsed(ProbePeriod, channel.ExcludedAt, channel.ProbedAt))
        {
            channel.ExcludedAt = 0;
            channel.IsTried = false;
        }

        if (channel.Kind != ChannelKind.Relay && KeySearch.FindReplaced(_direct, channel) is { } replaced)
        {
            _direct[Array.IndexOf(_direct, replaced)] = channel;
        }
    }

    private bool IsProbeDue(ChannelState channel, long now)
    {
        // Orleans logs each call that it cannot deliver, so a long outage must not cause many probes.
        var interval = channel.IsUnresponsive ? ProbePeriod : ProbeGap;
        if (channel.IsProbing || !HasElapsed(interval, channel.ProbedAt, now))
        {
            return false;
        }

        return channel.NeedsProbe || (channel.ExcludedAt != 0 && HasElapsed(ProbePeriod, channel.ExcludedAt, now));
    }

    /// <summary>Probes a relay only while calls need it, or to learn whether a search for its node can succeed.</summary>
    private bool IsRelayProbeDue(ChannelState relay, long now)
    {
        if (!Array.Exists(_direct, channel => channel.IsHealthy))
        {
            return IsProbeDue(relay, now);
        }

        return !relay.IsProbing && HasElapsed(ProbePeriod, relay.ProbedAt, now) && _search.IsDue(_direct, relay.Node!, now);
    }

    /// <summary>Keeps a relay for each listed node that no direct channel leads to.</summary>
    private void UpdateRelays()
    {
        if (Array.Exists(_direct, channel => channel.Node is null && !channel.IsUnresponsive))
        {
            return;
        }

        var missing = _nodes.Except(_direct.Select(channel => channel.Node)).Take(MaxRelays).ToArray();
        if (_relays.RemoveAll(relay => !missing.Contains(relay.Node)) > 0)
        {
            Rank();
        }

        foreach (var node in missing.Except(_relays.ConvertAll(relay => relay.Node)))
        {
            _relays.Add(new(ChannelKind.Relay, 0) { Node = node, IsUnresponsive = true, NeedsProbe = true });
        }
    }

    /// <summary>Selects the best channels. If all nodes are excluded, the oldest exclusion wins, so retries rotate.</summary>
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

        _preferred = Array.FindAll(usable, channel => RankOf(channel) == RankOf(best));
    }

    private (bool IsInDoubt, long ExcludedAt, bool IsUnresponsive, bool IsRelay) RankOf(ChannelState channel) =>
        (IsInDoubt(channel), channel.ExcludedAt, channel.IsUnresponsive, channel.Kind == ChannelKind.Relay);

    private bool HasElapsed(TimeSpan duration, long since, long now) => _time.GetElapsedTime(since, now) >= duration;
}
