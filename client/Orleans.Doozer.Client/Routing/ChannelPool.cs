using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Selects the channel for each call to a store, and sends the probes that <see cref="ChannelTable"/> asks for. Calls use the
/// table's preferred channels round robin, and writes prefer those that are known to lead to the leader. Only calls and
/// failed watches start probes, so an idle client sends nothing. A call through a healthy channel takes no lock.
/// </summary>
internal sealed class ChannelPool
{
    // One write in this many ignores the leader preference, to discover channels whose gateway has changed. The number is
    // prime so that it is not a multiple of a likely channel count.
    private const uint ExplorationInterval = 61;
    private const int ProbeChecksPerSecond = 4;
    private readonly Lock _lock = new();
    private readonly IStoreTransport _transport;
    private readonly TimeProvider _time;
    private readonly ChannelTable _table;
    private readonly long _silenceTicks;
    private volatile IReadOnlyList<IConnectedChannel>? _connections;
    private long _nextCheckAt;
    private uint _turn;

    public ChannelPool(IStoreTransport transport, DoozerClientOptions options, TimeProvider time, Random random)
    {
        var seed = random.Next();
        _transport = transport;
        _time = time;
        _turn = (uint)seed;
        _table = new(options.FrontDoors, seed, time.GetTimestamp(), time);
        _silenceTicks = (long)(options.SilenceTimeout.TotalSeconds * time.TimestampFrequency);
    }

    /// <summary>Gets the transport's channel. An initial one is resolved on each use, as its connection may change.</summary>
    public IStoreChannel this[ChannelState channel] => channel.Kind switch
    {
        ChannelKind.Initial => _transport[channel.Key],
        ChannelKind.Spare => channel.Opened ??= _transport.PinnedRoutes!.OpenSpare(channel.Key),
        ChannelKind.Relay => channel.Opened ??= _transport.PinnedRoutes!.OpenRelay(channel.Node!),
        _ => channel.Opened!,
    };

    private ChannelState[] Preferred
    {
        get
        {
            UpdateConnections();
            if (Array.Exists(_table.Preferred, static channel => channel.IsNewlySuspected))
            {
                lock (_lock)
                {
                    _table.RecordSuspicions();
                }
            }

            return _table.Preferred;
        }
    }

    /// <inheritdoc cref="IStoreTransport.CaptureContext"/>
    public CallContext? CaptureContext() => _transport.CaptureContext();

    /// <summary>Selects the next of the preferred channels.</summary>
    public ChannelState Next()
    {
        var channels = Preferred;
        return channels[Interlocked.Increment(ref _turn) % (uint)channels.Length];
    }

    /// <summary>
    /// Selects a channel for a write. After trying each channel once, it prefers those whose last write arrived directly at the
    /// leader. It behaves like <see cref="Next"/> while no such channel is known.
    /// </summary>
    public ChannelState NextToLeader()
    {
        var channels = Preferred;
        var turn = Interlocked.Increment(ref _turn);
        var first = (int)(turn % (uint)channels.Length);
        foreach (var channel in channels)
        {
            if (!channel.IsTried)
            {
                channel.IsTried = true;
                return channel;
            }
        }

        for (var i = 0; i < channels.Length && turn % ExplorationInterval != 0; i++)
        {
            var channel = channels[(first + i) % channels.Length];
            if (channel.IsAtLeader)
            {
                return channel;
            }
        }

        return channels[first];
    }

    /// <summary>Selects a channel that is known to lead to the leader, which applies each change first, or else any.</summary>
    public ChannelState NextAtLeader() => Array.Find(Preferred, static channel => channel.IsAtLeader) ?? Next();

    /// <inheritdoc cref="ChannelTable.RecordWrite"/>
    public void RecordWrite(ChannelState channel, bool atLeader)
    {
        if (channel.IsAtLeader == atLeader)
        {
            return;
        }

        lock (_lock)
        {
            _table.RecordWrite(channel, atLeader);
        }
    }

    /// <summary>Records that a channel has delivered a reply, whether or not a caller still waits for it.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="sentAt">When the request was sent.</param>
    /// <param name="isServed">Whether the reply needed a majority.</param>
    public void RecordReply(ChannelState channel, long sentAt, bool isServed)
    {
        var now = _time.GetTimestamp();
        if (!ChannelTable.TryRecordRoutineReply(channel, sentAt, isServed, now))
        {
            lock (_lock)
            {
                _table.RecordReply(channel, sentAt, isServed, now);
            }
        }

        ProbeIfDue(now);
    }

    /// <summary>Excludes a channel's node, because it has lost a call or could not serve it.</summary>
    public void RecordFailure(ChannelState? channel, long sentAt)
    {
        if (channel is null)
        {
            return;
        }

        var now = _time.GetTimestamp();
        lock (_lock)
        {
            // A long call may have been sent well before the fault, when all channels still worked.
            _table.RecordFailure(channel, Math.Max(sentAt, now - _silenceTicks), now);
        }

        ProbeNow(now);
    }

    /// <summary>Records that a node has lost or rejected a watch, and probes whether it still serves calls.</summary>
    public void RecordWatchFailure(HealthRecord node)
    {
        UpdateConnections();
        ChannelState? channel;
        lock (_lock)
        {
            channel = _table.RecordWatchFailure(node, _time.GetTimestamp());
        }

        if (channel is not null)
        {
            Verify(channel);
        }
    }

    /// <inheritdoc cref="ChannelTable.HealthOf"/>
    public HealthRecord HealthOf(string node)
    {
        lock (_lock)
        {
            return _table.HealthOf(node);
        }
    }

    /// <inheritdoc cref="ChannelTable.IsInMinority"/>
    public bool IsInMinority(HealthRecord node) => _table.IsInMinority(node);

    /// <summary>Determines whether a channel has made no progress for the silence timeout, and has no large transfer.</summary>
    public bool IsSilent(ChannelState channel, bool isLocal) =>
        channel.ProgressedAt(isLocal) <= _time.GetTimestamp() - _silenceTicks && !channel.HasLargeTransfer;

    /// <inheritdoc cref="ChannelTable.IsOvertaken"/>
    public bool IsOvertaken(ChannelState silent, long sentAt, bool isLocal)
    {
        Verify(Preferred[0], sentAt);
        return _table.IsOvertaken(silent, sentAt, isLocal);
    }

    /// <summary>Probes whether the node of a delayed call reaches a majority, unless it has just shown that.</summary>
    public void Verify(ChannelState channel) => Verify(channel, _time.GetTimestamp() - _silenceTicks);

    /// <summary>Checks whether a channel's node has joined and responds in time. The check needs no majority.</summary>
    public async Task<bool> IsAliveAsync(ChannelState channel, TimeSpan timeout) =>
        await QueryRouteAsync(channel, timeout).ConfigureAwait(false) is { Status.Error: DoozerErrorCode.None };

    private void Verify(ChannelState channel, long since)
    {
        var now = _time.GetTimestamp();
        if (!channel.IsServing || channel.Health.ConfirmedAt > since || channel.Probes.IsVerifying)
        {
            ProbeIfDue(now);
            return;
        }

        lock (_lock)
        {
            channel.Probes.Request(ProbeDepth.Majority);
        }

        ProbeNow(now);
    }

    private void UpdateConnections()
    {
        if (ReferenceEquals(_transport.Connections, _connections))
        {
            return;
        }

        lock (_lock)
        {
            var connections = _transport.Connections!;
            _table.RecordConnections(connections);
            _connections = connections;
        }
    }

    private async Task<RouteReply?> QueryRouteAsync(ChannelState channel, TimeSpan timeout)
    {
        var call = SendAsync();
        return await SucceedsAsync(call, timeout).ConfigureAwait(false) ? await call.ConfigureAwait(false) : null;

        async Task<RouteReply> SendAsync() => await this[channel].Route().ConfigureAwait(false);
    }

    private async Task<bool> ReachesMajorityAsync(ChannelState channel)
    {
        var call = SendAsync();
        return await SucceedsAsync(call, ProbePlanner.Period).ConfigureAwait(false)
            && (await call.ConfigureAwait(false)).Error == DoozerErrorCode.None;

        async Task<ReadStatus> SendAsync() =>
            await this[channel].Position(DoozerRead.Linearizable, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Waits for a probe. The cause of a failure does not matter, because calls report their own errors.</summary>
    private async Task<bool> SucceedsAsync(Task probe, TimeSpan timeout)
    {
        probe.Abandon();
        await probe.WaitAsync(timeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return probe.IsCompletedSuccessfully;
    }

    private void ProbeIfDue(long now)
    {
        if (now >= Volatile.Read(ref _nextCheckAt))
        {
            ProbeNow(now);
        }
    }

    private void ProbeNow(long now)
    {
        Volatile.Write(ref _nextCheckAt, now + (_time.TimestampFrequency / ProbeChecksPerSecond));
        StartProbes();
    }

    private void StartProbes()
    {
        UpdateConnections();
        List<ChannelState> probes;
        lock (_lock)
        {
            probes = _table.TakeProbes(_transport.PinnedRoutes?.SpareKeys ?? 0, _time.GetTimestamp());
        }

        foreach (var channel in probes)
        {
            _ = BackgroundWork.Run(() => ProbeAsync(channel));
        }
    }

    private async Task ProbeAsync(ChannelState channel)
    {
        var query = QueryRouteAsync(channel, ProbePlanner.Period);
        if (!await SucceedsAsync(query, ProbePlanner.Gap).ConfigureAwait(false))
        {
            Apply(() => _table.RecordOverdueRoute(channel));
            if (channel.HasLargeTransfer)
            {
                // The query may be queued behind calls that an isolated node cannot complete. The read uses a second connection.
                await ProbeMajorityAsync(channel).ConfigureAwait(false);
                return;
            }
        }

        var route = await query.ConfigureAwait(false);
        var needsRead = false;
        Apply(() => needsRead = _table.RecordRoute(channel, route));
        if (needsRead)
        {
            await ProbeMajorityAsync(channel).ConfigureAwait(false);
        }
    }

    private async Task ProbeMajorityAsync(ChannelState channel)
    {
        // The route query has measured the round trip, for which the node is not responsible.
        var sentAt = _time.GetTimestamp();
        var patience = ProbePlanner.Gap + _time.GetElapsedTime(channel.Probes.StartedAt, sentAt);
        var read = ReachesMajorityAsync(channel);
        if (!await SucceedsAsync(read, patience).ConfigureAwait(false))
        {
            Apply(() => _table.RecordOverdueRead(channel, sentAt, _time.GetTimestamp()));
        }

        var isServed = await read.ConfigureAwait(false);
        Apply(() => _table.RecordRead(channel, isServed, sentAt, _time.GetTimestamp()));
    }

    private void Apply(Action probeResult)
    {
        lock (_lock)
        {
            probeResult();
        }

        // A result may call for further probes, but probes must not sustain themselves after the calls have stopped.
        if (_time.GetElapsedTime(Volatile.Read(ref _nextCheckAt)) < ProbePlanner.Period)
        {
            StartProbes();
        }
    }
}
