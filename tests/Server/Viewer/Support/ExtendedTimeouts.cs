namespace Orleans.Doozer.Viewer.Tests.Support;

/// <summary>
/// The real clock, except that timeouts last at least <see cref="TestTimes.Hang"/>. The web UI reports a node as unreachable, or
/// a read as stale, after about a second, which a busy machine exceeds.
/// </summary>
internal sealed class ExtendedTimeouts : TimeProvider
{
    private volatile bool _isEnabled = true;

    /// <summary>Gets or sets whether new timeouts are extended.</summary>
    public bool IsEnabled
    {
        get => _isEnabled;
        set => _isEnabled = value;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var isShortTimeout = state is CancellationTokenSource && dueTime > TimeSpan.Zero && dueTime < TestTimes.Hang;
        return base.CreateTimer(callback, state, IsEnabled && isShortTimeout ? TestTimes.Hang : dueTime, period);
    }
}
