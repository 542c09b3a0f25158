namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>A replica's monotonic time and the timers that deliver its ticks.</summary>
internal sealed class ReplicaClock : IDisposable
{
    private readonly TimeProvider _time;
    private readonly Action _postTick;
    private readonly ITimer _nextTick;
    private readonly ITimer _extraTick;
    private readonly SharedTicks? _shared;
    private int _isTickQueued;

    /// <param name="time">The node's clock.</param>
    /// <param name="postTick">Delivers a tick to the replica, whose step must call <see cref="TickTaken"/>.</param>
    /// <param name="shared">The timers that this store shares with others, if any.</param>
    public ReplicaClock(TimeProvider time, Action postTick, SharedTicks? shared = null)
    {
        _shared = shared;
        _time = time;
        _postTick = postTick;
        Origin = time.GetTimestamp();
        _nextTick = time.CreateTimer(_ => Tick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _extraTick = time.CreateTimer(_ => Tick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Gets the timestamp from which <see cref="NowMs"/> counts.</summary>
    public long Origin { get; init; }

    public long NowMs => (long)_time.GetElapsedTime(Origin).TotalMilliseconds;

    /// <summary>Delivers a tick, unless one is still queued.</summary>
    public void Tick()
    {
        if (Interlocked.Exchange(ref _isTickQueued, 1) == 0)
        {
            _postTick();
        }
    }

    public void TickTaken() => Volatile.Write(ref _isTickQueued, 0);

    /// <summary>Sets the regular tick.</summary>
    public void SetNextTick(long delayMs)
    {
        var isShared = _shared is not null && _shared.TrySet(this, delayMs);
        Set(_nextTick, isShared ? Timeout.Infinite : delayMs);
    }

    /// <summary>Requests one more tick, without moving the regular one.</summary>
    public void WakeAt(long atMs) => Set(_extraTick, Math.Max(1, atMs - NowMs));

    public void Dispose()
    {
        _nextTick.Dispose();
        _extraTick.Dispose();
    }

    private static void Set(ITimer timer, long delayMs) =>
        timer.Change(TimeSpan.FromMilliseconds(delayMs), Timeout.InfiniteTimeSpan);
}
