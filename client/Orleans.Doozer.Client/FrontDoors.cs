using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Selects the channel for each call to a store. An Orleans client pins each channel to one gateway, so calls use them round
/// robin. A failed channel is excluded until it answers a background probe, because its gateway may be dead or paused and a real
/// request would have to wait for a timeout. Writes prefer the channels that are known to lead to the leader.
/// </summary>
internal sealed class FrontDoors
{
    /// <summary>The index that indicates that no channel has been selected yet.</summary>
    public const int None = -1;

    // One write in this many ignores the leader preference, to discover channels whose gateway has changed. The number is
    // prime so that it is not a multiple of a likely channel count.
    private const uint Exploring = 61;

    // The delay before an excluded channel is probed, and the probe's timeout.
    private static readonly TimeSpan ProbePeriod = TimeSpan.FromSeconds(2);
    private readonly IStoreDoors _ways;
    private readonly TimeProvider _time;
    private readonly int _count;
    private readonly long[] _failedAt;
    private readonly long[] _answeredAt;
    private readonly bool[] _leads;
    private readonly bool[] _isTried;
    private readonly bool[] _isProbed;
    private uint _turn = (uint)Random.Shared.Next();

    public FrontDoors(IStoreDoors ways, DoozerClientOptions options, TimeProvider time)
    {
        (_ways, _time, _count) = (ways, time, options.FrontDoors);
        _failedAt = new long[options.FrontDoors];
        _answeredAt = new long[options.FrontDoors];
        _leads = new bool[options.FrontDoors];
        _isTried = new bool[options.FrontDoors];
        _isProbed = new bool[options.FrontDoors];
    }

    /// <summary>Gets a channel by an index from <see cref="Next"/>. It is resolved on each use, as its node may change.</summary>
    public IStoreDoor this[int index] => _ways[index];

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
            if (!Volatile.Read(ref _isTried[i]) && !IsOut(i))
            {
                Volatile.Write(ref _isTried[i], true);
                return i;
            }
        }

        for (var i = 0; i < _count && turn % Exploring != 0; i++)
        {
            var door = (first + i) % _count;
            if (Volatile.Read(ref _leads[door]))
            {
                return door;
            }
        }

        return NextAfter(first);
    }

    /// <summary>Records whether a write through a channel arrived directly at the leader.</summary>
    public void Wrote(int door, bool atLeader)
    {
        // Reading first avoids needless writes to a cache line that all writers share.
        if (Volatile.Read(ref _leads[door]) == atLeader)
        {
            return;
        }

        Volatile.Write(ref _leads[door], atLeader);
        if (!atLeader)
        {
            // The leader has changed, so every channel must be tried again.
            Array.Clear(_isTried);
        }
    }

    /// <summary>Records that a call through a channel received a reply.</summary>
    public void Answered(int door)
    {
        Volatile.Write(ref _answeredAt[door], _time.GetTimestamp());
        if (Volatile.Read(ref _failedAt[door]) != 0)
        {
            Volatile.Write(ref _failedAt[door], 0);
        }
    }

    /// <summary>Determines whether a channel has received a reply, or part of one, since a timestamp.</summary>
    public bool HasAnsweredSince(int door, long timestamp) => door != None
        && (Volatile.Read(ref _answeredAt[door]) > timestamp || _ways.HasMovedSince(door, timestamp));

    /// <summary>Determines whether a large transfer may be delaying the calls of a channel.</summary>
    public bool IsLoaded(int door) => door != None && _ways.IsLoaded(door);

    /// <summary>Excludes a channel because a call through it was lost.</summary>
    public void Failed(int door)
    {
        if (door == None)
        {
            return;
        }

        var now = _time.GetTimestamp();
        var isAtLeader = Volatile.Read(ref _leads[door]);
        Volatile.Write(ref _failedAt[door], now);
        for (var i = 0; i < _leads.Length && isAtLeader; i++)
        {
            if (Volatile.Read(ref _leads[i]))
            {
                // All channels to the leader share one gateway, which may be dead or paused. A retry must avoid it.
                Volatile.Write(ref _failedAt[i], now);
                Wrote(i, atLeader: false);
            }
        }
    }

    private int NextAfter(int first)
    {
        for (var i = 0; i < _count; i++)
        {
            var door = (first + i) % _count;
            if (!IsOut(door))
            {
                return door;
            }
        }

        return first;
    }

    private bool IsOut(int door)
    {
        var failedAt = Volatile.Read(ref _failedAt[door]);
        if (failedAt == 0)
        {
            return false;
        }

        if (_time.GetElapsedTime(failedAt) >= ProbePeriod && !Interlocked.Exchange(ref _isProbed[door], true))
        {
            _ = ProbeAsync(door, failedAt);
        }

        return true;
    }

    /// <summary>Checks whether a channel's node has joined and responds in time. The check needs no majority.</summary>
    public async Task<bool> IsAliveAsync(int door, TimeSpan patience)
    {
        Task<RouteReply>? call = null;
        try
        {
            call = this[door].Route();
            return (await call.WaitAsync(patience, _time).ConfigureAwait(false)).Status.Error == DoozerErrorCode.None;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // Any failure makes the channel unusable.
            if (call is { IsCompleted: false })
            {
                Attempts.Abandon(call);
            }

            return false;
        }
    }

    /// <summary>Probes an excluded channel, and restores it if it answers.</summary>
    private async Task ProbeAsync(int door, long failedAt)
    {
        var hasJoined = await IsAliveAsync(door, ProbePeriod).ConfigureAwait(false);

        // A reply or failure that a caller recorded during the probe is more recent and takes precedence.
        var newFailedAt = hasJoined ? 0 : _time.GetTimestamp();
        var isLatest = Interlocked.CompareExchange(ref _failedAt[door], newFailedAt, failedAt) == failedAt;
        if (hasJoined && isLatest)
        {
            Volatile.Write(ref _isTried[door], false);
        }

        Volatile.Write(ref _isProbed[door], false);
    }
}
