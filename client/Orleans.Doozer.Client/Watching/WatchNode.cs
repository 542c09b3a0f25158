using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// A node that serves watches. The node may be paused or partitioned, and so may the gateway through which Orleans sends all
/// calls to the node's watch grain.
/// </summary>
/// <param name="id">The node's id.</param>
/// <param name="watches">Resolves the node's current watch channel.</param>
/// <param name="channels">Keeps the node's health.</param>
/// <param name="retryPolicy">Applies timeouts to calls.</param>
/// <param name="silence">
/// The period of silence before the node is probed, and the probe's timeout. Earlier failures may have lengthened it, so it
/// applies only until the node has answered a request quickly, and the stream has caught up.
/// </param>
internal sealed class WatchNode(
    string id, Func<IWatchChannel> watches, ChannelPool channels, RetryPolicy retryPolicy, TimeSpan silence)
{
    /// <summary>The longest allowance for a long poll's round trip, in addition to its wait.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(1.5);

    private const int SmallPageBytes = 16 << 10;

    // A watch must resume within 5 s of a lost reply. Orleans loses replies when it closes a connection, which it does 10 s
    // after a silo has restarted at the same address.
    private static readonly TimeSpan LostReplyLimit = TimeSpan.FromSeconds(4.5);

    // No stream has this id, so every node answers immediately.
    private static readonly WatchStreamRequest ProbeRequest = new(Guid.Empty, TimeSpan.Zero, 1);

    // A node that was in a minority is picked only if no other answers, so the watch has nowhere to move.
    private readonly bool _isLastResort = channels.IsInMinority(channels.HealthOf(id));
    private volatile bool _isQuick = silence == retryPolicy.ProbeTimeout(0);
    private volatile bool _hasCaughtUp;

    /// <summary>Gets the node's id.</summary>
    public string Id => id;

    /// <summary>Gets the node's watch channel.</summary>
    public IWatchChannel Watches => watches();

    /// <summary>Gets the clock of the timeouts.</summary>
    public TimeProvider Time => retryPolicy.Time;

    /// <summary>Gets the current period of silence before a probe.</summary>
    public TimeSpan Silence => _isQuick && _hasCaughtUp ? retryPolicy.ProbeTimeout(0) : silence;

    /// <summary>Returns the timeout of a long poll. Its round trip has at least the time of a probe, up to the margin.</summary>
    public TimeSpan PollTimeout(TimeSpan wait)
    {
        var roundTrip = _isQuick ? retryPolicy.ProbeTimeout(0) : silence;
        return wait + Min(Margin, Max(roundTrip, LostReplyLimit - wait));
    }

    /// <summary>Measures the round trip of a request that has just been sent, unless the node is known to be quick.</summary>
    public Task<T> Measure<T>(Task<T> request) => _isQuick ? request : MeasureAsync(request);

    /// <summary>Records a reply to a request that was sent at a timestamp.</summary>
    public void RecordRoundTrip(long sent)
    {
        // Without this margin, the stream would fail again and again on a link whose round trip is close to the timeout.
        if (!_isQuick && Time.GetElapsedTime(sent) < retryPolicy.ProbeTimeout(0) / 2)
        {
            _isQuick = true;
        }
    }

    /// <summary>Records a page of the stream. On a slow link, probes wait behind the large pages of a backlog.</summary>
    public void RecordPage(DoozerEvent[] events)
    {
        if (!_hasCaughtUp)
        {
            _hasCaughtUp = events.Sum(change => change.Path.Length + change.Value.Length) <= SmallPageBytes;
        }
    }

    /// <summary>
    /// Waits for a call to this node. A long poll without results looks the same as a paused or partitioned node, so the node is
    /// probed after each period of silence.
    /// </summary>
    /// <param name="call">The call.</param>
    /// <param name="timeout">The timeout of the call, which restarts with each pushed page.</param>
    /// <param name="pushed">Records the pages that the node pushes for this call, or null if it pushes none.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">A probe failed, or the reply did not arrive in time.</exception>
    public async Task<T> WaitAsync<T>(Task<T> call, TimeSpan timeout, PageClock? pushed, CancellationToken cancellationToken)
    {
        // Periods are counted instead of measured, so that a pause of this process is not attributed to the node.
        var left = timeout;
        var sinceProbe = TimeSpan.Zero;
        while (true)
        {
            // A pushed page can shorten the silence, so the wait is never longer than its shortest value.
            var period = Min(Min(left, retryPolicy.ProbeTimeout(0)), Silence - Min(sinceProbe, Silence));
            try
            {
                return await retryPolicy.WaitAsync(call, period, cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException) when (!call.IsFaulted && (left > period || pushed is { HasNewPage: true }))
            {
                left -= period;
                sinceProbe += period;
            }

            if (pushed is { HasNewPage: true })
            {
                sinceProbe = Min(pushed.TakeAge(), period);
                left = timeout - sinceProbe;
            }
            else if (sinceProbe >= Silence)
            {
                await ProbeAsync(call, pushed, cancellationToken).ConfigureAwait(false);
                sinceProbe = TimeSpan.Zero;
            }
        }
    }

    /// <summary>Records that the node has lost a watch's request, or has reported that it cannot serve it.</summary>
    public void RecordFailure(Exception? cause = null)
    {
        // Closing the client fails its watches, which must not start probes. Any gateway can lose a call or a page.
        if (!retryPolicy.IsClosed && cause is not (GatewayLostException or PageLostException))
        {
            channels.RecordWatchFailure(channels.HealthOf(id));
        }
    }

    /// <summary>Checks whether the node answers, and records a failure if it does not.</summary>
    public async Task<bool> IsAliveAsync(CancellationToken cancellationToken)
    {
        try
        {
            var probe = Measure(Watches.Follow(ProbeRequest, CancellationToken.None));
            _ = await retryPolicy.WaitAsync(probe, Silence, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (Exception exception) when (RetryPolicy.IsTransient(exception, cancellationToken))
        {
            RecordFailure(exception);
            return false;
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    /// <exception cref="TimeoutException">The probe failed, and nothing else has arrived in the meantime.</exception>
    private async Task ProbeAsync<T>(Task<T> call, PageClock? pushed, CancellationToken cancellationToken)
    {
        var probe = CanServeAsync(cancellationToken);
        var hasFailed = await Task.WhenAny(call, probe).ConfigureAwait(false) == probe && !await probe.ConfigureAwait(false);
        if (hasFailed && pushed is not { HasNewPage: true })
        {
            call.Abandon();
            throw new TimeoutException("the node is unresponsive");
        }
    }

    private Task<bool> CanServeAsync(CancellationToken cancellationToken) =>
        !_isLastResort && channels.IsInMinority(channels.HealthOf(id)) ? Task.FromResult(false) : IsAliveAsync(cancellationToken);

    private async Task<T> MeasureAsync<T>(Task<T> request)
    {
        var sent = Time.GetTimestamp();
        var reply = await request.ConfigureAwait(false);
        RecordRoundTrip(sent);
        return reply;
    }
}
