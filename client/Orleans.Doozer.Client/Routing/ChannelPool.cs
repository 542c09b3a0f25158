using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Selects the channel for each call to a store, and sends the probes that <see cref="ChannelTable"/> asks for. Calls use the
/// table's preferred channels round robin, and writes prefer those that are known to lead to the leader. Only calls start
/// probes, so an idle client sends nothing. A call through a healthy channel takes no lock.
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
        _ => channel.Opened ??= _transport.PinnedRoutes!.OpenRelay(channel.Node!),
    };

    /// <inheritdoc cref="IStoreTransport.CaptureContext"/>
    public CallContext? CaptureContext() => _transport.CaptureContext();

    /// <summary>Selects the next of the preferred channels.</summary>
    public ChannelState Next()
    {
        var channels = _table.Preferred;
        return channels[Interlocked.Increment(ref _turn) % (uint)channels.Length];
    }

    /// <summary>
    /// Selects a channel for a write. After trying each channel once, it prefers those whose last write arrived directly at the
    /// leader. It behaves like <see cref="Next"/> while no such channel is known.
    /// </summary>
    public ChannelState NextToLeader()
    {
        var channels = _table.Preferred;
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
    public ChannelState NextAtLeader() => Array.Find(_table.Preferred, static channel => channel.IsAtLeader) ?? Next();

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
    public void RecordReply(ChannelState channel)
    {
        var now = _time.GetTimestamp();
        channel.AnsweredAt = now;
        ProbeIfDue(now);
    }

    /// <inheritdoc cref="ChannelTable.RecordSuccess"/>
    public void RecordSuccess(ChannelState channel, long sentAt)
    {
        if (channel.IsHealthy && !_table.IsInDoubt(channel))
        {
            return;
        }

        lock (_lock)
        {
            _table.RecordSuccess(channel, sentAt);
        }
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

    /// <summary>Determines whether a channel has received a reply, or part of one, since a timestamp.</summary>
    public bool HasAnsweredSince(ChannelState? channel, long timestamp) => channel is not null
        && (channel.AnsweredAt > timestamp || _transport.HasReceivedSince(channel.Key, timestamp));

    /// <summary>
    /// Determines whether a channel has answered no call for the silence timeout. Pings and probes do not count, because a node
    /// without a majority still answers them.
    /// </summary>
    public bool IsSilent(ChannelState channel) =>
        channel.AnsweredAt <= _time.GetTimestamp() - _silenceTicks && !HasLargeTransfer(channel);

    /// <inheritdoc cref="ChannelTable.IsOvertaken"/>
    public bool IsOvertaken(ChannelState silent, long sentAt)
    {
        ProbeIfDue(_time.GetTimestamp());
        return _table.IsOvertaken(silent, sentAt);
    }

    /// <summary>Determines whether a large transfer may be delaying the calls of a channel.</summary>
    public bool HasLargeTransfer(ChannelState? channel) => channel is not null && _transport.HasLargeTransfer(channel.Key);

    /// <summary>Checks whether a channel's node has joined and responds in time. The check needs no majority.</summary>
    public async Task<bool> IsAliveAsync(ChannelState channel, TimeSpan timeout) =>
        await QueryRouteAsync(channel, timeout).ConfigureAwait(false) is { Status.Error: DoozerErrorCode.None };

    private async Task<RouteReply?> QueryRouteAsync(ChannelState channel, TimeSpan timeout)
    {
        Task<RouteReply>? call = null;
        try
        {
            call = this[channel].Route();
            return await call.WaitAsync(timeout, _time).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // Any failure makes the channel unusable.
            if (call is { IsCompleted: false })
            {
                call.Abandon();
            }

            return null;
        }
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
        List<ChannelState> probes;
        lock (_lock)
        {
            probes = _table.TakeProbes(_transport.PinnedRoutes?.SpareKeys ?? 0, _time.GetTimestamp());
        }

        foreach (var channel in probes)
        {
            _ = EmptyContext.Run(() => ProbeAsync(channel));
        }
    }

    private async Task ProbeAsync(ChannelState channel)
    {
        var probe = QueryRouteAsync(channel, ChannelTable.ProbePeriod);
        await ((Task)probe).WaitAsync(ChannelTable.ProbeGap, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!probe.IsCompleted)
        {
            Apply(() => _table.RecordOverdueProbe(channel));
        }

        var route = await probe.ConfigureAwait(false);
        Apply(() => _table.RecordProbe(channel, route, _time.GetTimestamp()));

        void Apply(Action result)
        {
            lock (_lock)
            {
                result();
            }

            // A result may call for further probes, but probes must not sustain themselves after the calls have stopped.
            if (_time.GetElapsedTime(Volatile.Read(ref _nextCheckAt)) < ChannelTable.ProbePeriod)
            {
                StartProbes();
            }
        }
    }
}
