using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Selects the channel for each call to a store. An Orleans client pins each channel to one gateway, so calls use them round
/// robin. A failed channel is excluded until it answers a background probe, because its gateway may be dead or paused and a real
/// request would have to wait for a timeout. Writes prefer the channels that are known to lead to the leader.
/// </summary>
internal sealed class ChannelPool
{
    /// <summary>The index that indicates that no channel has been selected yet.</summary>
    public const int None = -1;

    // One write in this many ignores the leader preference, to discover channels whose gateway has changed. The number is
    // prime so that it is not a multiple of a likely channel count.
    private const uint ExplorationInterval = 61;

    // The delay before an excluded channel is probed, and the probe's timeout.
    private static readonly TimeSpan ProbePeriod = TimeSpan.FromSeconds(2);
    private readonly IStoreTransport _transport;
    private readonly TimeProvider _time;
    private readonly int _count;
    private readonly long[] _failedAt;
    private readonly long[] _answeredAt;
    private readonly bool[] _isAtLeader;
    private readonly bool[] _isTried;
    private readonly bool[] _isProbed;
    private uint _turn;

    public ChannelPool(IStoreTransport transport, DoozerClientOptions options, TimeProvider time, Random random)
    {
        (_transport, _time, _count) = (transport, time, options.FrontDoors);
        _turn = (uint)random.Next();
        _failedAt = new long[options.FrontDoors];
        _answeredAt = new long[options.FrontDoors];
        _isAtLeader = new bool[options.FrontDoors];
        _isTried = new bool[options.FrontDoors];
        _isProbed = new bool[options.FrontDoors];
    }

    /// <summary>Gets a channel by an index from <see cref="Next"/>. It is resolved on each use, as its node may change.</summary>
    public IStoreChannel this[int index] => _transport[index];

    /// <inheritdoc cref="IStoreTransport.CaptureContext"/>
    public CallContext? CaptureContext() => _transport.CaptureContext();

    /// <summary>Selects the next channel that is not excluded, or simply the next one if all are.</summary>
    public int Next() => NextAfter((int)(Interlocked.Increment(ref _turn) % (uint)_count));

    /// <summary>
    /// Selects a channel for a write. After trying each channel once, it prefers those whose last write arrived directly at the
    /// leader. It behaves like <see cref="Next"/> while no such channel is known.
    /// </summary>
    public int NextToLeader()
    {
        var turn = Interlocked.Increment(ref _turn);
        var first = (int)(turn % (uint)_count);
        for (var i = 0; i < _count; i++)
        {
            if (!Volatile.Read(ref _isTried[i]) && !IsExcluded(i))
            {
                Volatile.Write(ref _isTried[i], true);
                return i;
            }
        }

        for (var i = 0; i < _count && turn % ExplorationInterval != 0; i++)
        {
            var channel = (first + i) % _count;
            if (Volatile.Read(ref _isAtLeader[channel]))
            {
                return channel;
            }
        }

        return NextAfter(first);
    }

    /// <summary>Selects a channel that is known to lead to the leader, which applies each change first, or else any.</summary>
    public int NextAtLeader()
    {
        var channel = Array.IndexOf(_isAtLeader, true);
        return channel == None ? Next() : channel;
    }

    /// <summary>Records whether a write through a channel arrived directly at the leader.</summary>
    public void RecordWrite(int channel, bool atLeader)
    {
        // Reading first avoids needless writes to a cache line that all writers share.
        if (Volatile.Read(ref _isAtLeader[channel]) == atLeader)
        {
            return;
        }

        Volatile.Write(ref _isAtLeader[channel], atLeader);
        if (!atLeader)
        {
            // The leader has changed, so every channel must be tried again.
            Array.Clear(_isTried);
        }
    }

    /// <summary>Records that a call through a channel received a reply.</summary>
    public void RecordReply(int channel)
    {
        Volatile.Write(ref _answeredAt[channel], _time.GetTimestamp());
        if (Volatile.Read(ref _failedAt[channel]) != 0)
        {
            Volatile.Write(ref _failedAt[channel], 0);
        }
    }

    /// <summary>Determines whether a channel has received a reply, or part of one, since a timestamp.</summary>
    public bool HasAnsweredSince(int channel, long timestamp) => channel != None
        && (Volatile.Read(ref _answeredAt[channel]) > timestamp || _transport.HasReceivedSince(channel, timestamp));

    /// <summary>Determines whether a large transfer may be delaying the calls of a channel.</summary>
    public bool HasLargeTransfer(int channel) => channel != None && _transport.HasLargeTransfer(channel);

    /// <summary>Excludes a channel because a call through it was lost.</summary>
    public void RecordFailure(int channel)
    {
        if (channel == None)
        {
            return;
        }

        var now = _time.GetTimestamp();
        var isAtLeader = Volatile.Read(ref _isAtLeader[channel]);
        Volatile.Write(ref _failedAt[channel], now);
        for (var i = 0; i < _isAtLeader.Length && isAtLeader; i++)
        {
            if (Volatile.Read(ref _isAtLeader[i]))
            {
                // All channels to the leader share one gateway, which may be dead or paused. A retry must avoid it.
                Volatile.Write(ref _failedAt[i], now);
                RecordWrite(i, atLeader: false);
            }
        }
    }

    private int NextAfter(int first)
    {
        for (var i = 0; i < _count; i++)
        {
            var channel = (first + i) % _count;
            if (!IsExcluded(channel))
            {
                return channel;
            }
        }

        return first;
    }

    private bool IsExcluded(int channel)
    {
        var failedAt = Volatile.Read(ref _failedAt[channel]);
        if (failedAt == 0)
        {
            return false;
        }

        if (_time.GetElapsedTime(failedAt) >= ProbePeriod && !Interlocked.Exchange(ref _isProbed[channel], true))
        {
            StartProbe(channel, failedAt);
        }

        return true;
    }

    /// <summary>Checks whether a channel's node has joined and responds in time. The check needs no majority.</summary>
    public async Task<bool> IsAliveAsync(int channel, TimeSpan timeout)
    {
        Task<RouteReply>? call = null;
        try
        {
            call = this[channel].Route();
            return (await call.WaitAsync(timeout, _time).ConfigureAwait(false)).Status.Error == DoozerErrorCode.None;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // Any failure makes the channel unusable.
            if (call is { IsCompleted: false })
            {
                RetryPolicy.Abandon(call);
            }

            return false;
        }
    }

    private void StartProbe(int channel, long failedAt) => _ = EmptyContext.Run(() => ProbeAsync(channel, failedAt));

    /// <summary>Probes an excluded channel, and restores it if it answers.</summary>
    private async Task ProbeAsync(int channel, long failedAt)
    {
        var hasJoined = await IsAliveAsync(channel, ProbePeriod).ConfigureAwait(false);

        // A reply or failure that a caller recorded during the probe is more recent and takes precedence.
        var newFailedAt = hasJoined ? 0 : _time.GetTimestamp();
        var isLatest = Interlocked.CompareExchange(ref _failedAt[channel], newFailedAt, failedAt) == failedAt;
        if (hasJoined && isLatest)
        {
            Volatile.Write(ref _isTried[channel], false);
        }

        Volatile.Write(ref _isProbed[channel], false);
    }
}
