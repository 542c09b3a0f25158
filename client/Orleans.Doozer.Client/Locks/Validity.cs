using System.Diagnostics.CodeAnalysis;

namespace Orleans.Doozer;

/// <summary>
/// Tracks how long a lease or a lock's file can be relied on, and cancels <see cref="Lost"/> after that time, even if the thread
/// pool is starved. Confirmations may arrive from several threads and out of order.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Applications use the token after a release. Stop clears the only timer.")]
internal sealed class Validity
{
    private const string CallbackProblem = "work may continue without its lock or lease, because a callback on the Lost token "
        + "does not return; do not block in cancellation callbacks";

    private static readonly TimeSpan MaxThreadWait = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly HashSet<Validity> _children = [];
    private readonly CancellationTokenRegistration _lostWithParent;
    private readonly Validity? _parent;
    private readonly StallMonitor? _stalls;
    private readonly TimeProvider _time;
    private readonly TimeSpan? _duration;
    private readonly ITimer _timer;
    private long _confirmedAt = long.MinValue;
    private bool _isExpiring;

    /// <param name="duration">How long a confirmation lasts, or null if only the store decides about a loss.</param>
    /// <param name="sent">The timestamp of the request that gave the first confirmation.</param>
    /// <param name="time">The clock.</param>
    /// <param name="parent">The validity of the lease, whose loss implies this one.</param>
    /// <param name="stalls">Reports callbacks that block.</param>
    public Validity(TimeSpan? duration, long sent, TimeProvider time, Validity? parent = null, StallMonitor? stalls = null)
    {
        _duration = duration;
        _time = time;
        _parent = parent;
        _stalls = stalls;
        _timer = DedicatedTimers.Deadlines.Replace(time)
            .CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Confirm(sent);
        if (parent is not null)
        {
            lock (parent._lock)
            {
                parent._children.Add(this);
            }

            _lostWithParent = parent.Lost.UnsafeRegister(_ => _lost.Cancel(), null);
        }
    }

    public CancellationToken Lost => _lost.Token;

    /// <summary>Gets the time since the latest confirmed request was sent.</summary>
    public TimeSpan Age => _time.GetElapsedTime(Volatile.Read(ref _confirmedAt));

    /// <summary>Creates the validity of a file that is bound to this lease.</summary>
    public Validity CreateChild(long sent) => new(_duration, sent, _time, this, _stalls);

    /// <summary>Records that the store confirmed a request that was sent at the given timestamp.</summary>
    public void Confirm(long sent)
    {
        lock (_lock)
        {
            if (_isExpiring || sent < _confirmedAt)
            {
                return;
            }

            Volatile.Write(ref _confirmedAt, sent);
            if (_duration - Age is { } remaining)
            {
                _timer.Change(TimeSpan.FromTicks(Math.Max(remaining.Ticks, 0)), Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <summary>Cancels <see cref="Lost"/> through the timer, so that no callback can block the calling thread.</summary>
    public void Expire()
    {
        lock (_lock)
        {
            _isExpiring = true;
        }

        _timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Cancels <see cref="Lost"/> and the tokens of all children immediately, and waits for their callbacks.</summary>
    public Task LoseAsync()
    {
        _timer.Dispose();
        return Task.WhenAll([CancelAsync(), .. ListChildren().Select(child => child.LoseAsync())]);
    }

    /// <summary>Stops tracking, without canceling <see cref="Lost"/>.</summary>
    public void Stop()
    {
        _timer.Dispose();
        _lostWithParent.Unregister();
        if (_parent is not null)
        {
            lock (_parent._lock)
            {
                _parent._children.Remove(this);
            }
        }
    }

    /// <summary>Returns how long an expiry waits for a callback thread, before it cancels the token without one.</summary>
    public static TimeSpan ThreadWaitOf(TimeSpan? duration) =>
        TimeSpan.FromTicks(Math.Min((duration ?? TimeSpan.MaxValue).Ticks / 8, MaxThreadWait.Ticks));

    private void Cancel()
    {
        using var watch = _stalls?.Watch(CallbackProblem, StallMonitor.CallbackLimit);
        BackgroundWork.RunUnmarked(_lost.Cancel);
    }

    private async Task CancelAsync()
    {
        BackgroundWork.Leave();
        var callbacks = _lost.CancelAsync();
        if (!callbacks.IsCompletedSuccessfully)
        {
            using var watch = _stalls?.Watch(CallbackProblem, StallMonitor.CallbackLimit);
            await callbacks.ConfigureAwait(false);
        }
    }

    private Validity[] ListChildren()
    {
        lock (_lock)
        {
            return [.. _children];
        }
    }

    private void OnTimer()
    {
        // Each lock expires through its own timer, so that a callback that blocks does not delay the other locks.
        Array.ForEach(ListChildren(), child => child.Expire());
        if (_time != TimeProvider.System)
        {
            Cancel();
            return;
        }

        // If callbacks occupy all threads, the token is still canceled within half of the lease's unused time. Its own
        // callbacks then run on the thread pool.
        DedicatedTimers.Deadlines.RunAfter(ThreadWaitOf(_duration), () => _ = CancelAsync());
        DedicatedTimers.Callbacks.RunAfter(TimeSpan.Zero, Cancel);
    }
}
