namespace Orleans.Doozer.Protocol.Wire;

/// <summary>
/// Distinguishes an unresponsive node from a slow one. TCP cannot, because the kernel of a paused process still accepts
/// connections and acknowledges data. While requests are pending and nothing arrives, the node is pinged with a request for its
/// id, which it answers without its log. If the ping is not answered either, the connection is closed.
/// </summary>
/// <remarks>It counts checks instead of elapsed time, so that a pause of this process is not attributed to the node.</remarks>
internal sealed class KeepAlive : IDisposable
{
    /// <summary>The interval between liveness checks.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>The number of consecutive silent checks (one second) after which the node is considered unresponsive.</summary>
    internal const int MaxSilentChecks = 4;

    /// <summary>Multiplies the limits during a large transfer, because the link may be slow.</summary>
    private const int SlowFactor = 3;

    /// <summary>The number of silent checks (eight seconds) that replaces the other limits for <see cref="IsLastResort"/>.</summary>
    private const int LastResortChecks = 32;

    private readonly Func<(bool IsWaiting, bool IsSlow, long Signs)> getState;
    private readonly Action ping;
    private readonly Action onUnresponsive;
    private readonly ITimer timer;
    private long lastActivity;
    private volatile int silentChecks;

    /// <summary>Gets whether the node has been silent for more than one check and is suspected to have failed.</summary>
    internal bool IsSuspected => silentChecks > 1;

    /// <summary>
    /// Gets the function that tells whether no other node answers either. The cluster may then be overloaded, and a new
    /// connection would only add its handshake to the load.
    /// </summary>
    internal Func<bool> IsLastResort { get; init; } = static () => false;

    /// <summary>Creates a keepalive that is idle until <see cref="Start"/> is called.</summary>
    /// <param name="time">Creates the timer.</param>
    /// <param name="getState">
    /// Returns whether a request is pending, whether a large one is in flight, and a counter that grows with the node's activity.
    /// </param>
    /// <param name="ping">Pings the node.</param>
    /// <param name="onUnresponsive">Called when the node is considered unresponsive.</param>
    internal KeepAlive(
        TimeProvider time, Func<(bool IsWaiting, bool IsSlow, long Signs)> getState, Action ping, Action onUnresponsive)
    {
        (this.getState, this.ping, this.onUnresponsive) = (getState, ping, onUnresponsive);
        timer = time.CreateTimer(_ => CheckLiveness(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Schedules a check. Call it when the connection goes from idle to having a pending request.</summary>
    internal void Start() => timer.Change(Interval, Timeout.InfiniteTimeSpan);

    /// <inheritdoc/>
    public void Dispose() => timer.Dispose();

    // Each check schedules the next one, so missed checks do not run in a burst.
    private void CheckLiveness()
    {
        (bool isWaiting, bool isSlow, long activity) = getState();
        silentChecks = isWaiting && activity == lastActivity ? silentChecks + 1 : 0;
        lastActivity = activity;
        int factor = isSlow ? SlowFactor : 1;
        int limit = IsSuspected && IsLastResort() ? LastResortChecks : MaxSilentChecks * factor;
        if (silentChecks >= limit)
        {
            onUnresponsive();
            return;
        }

        if (silentChecks == factor)
        {
            ping();
        }

        if (isWaiting)
        {
            Start();
        }
    }
}
