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
    private const int SmallPageBytes = 16 << 10;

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

    /// <summary>Gets the current period of silence before a probe.</summary>
    public TimeSpan Silence => _isQuick && _hasCaughtUp ? retryPolicy.ProbeTimeout(0) : silence;

    /// <summary>Measures the round trip of a request that has just been sent, unless the node is known to be quick.</summary>
    public Task<T> Measure<T>(Task<T> request) => _isQuick ? request : MeasureAsync(request);

    /// <summary>Records a page of the stream. On a slow link, probes wait behind the large pages of a backlog.</summary>
    public void RecordPage(DoozerEvent[] events)
    {
        if (!_hasCaughtUp)
        {
            _hasCaughtUp = events.Sum(change => change.Path.Length + change.Value.Length) <= SmallPageBytes;
        }
    }

    /// <summary>Waits for a call to this node, and probes the node while the call is silent.</summary>
    /// <exception cref="TimeoutException">A probe failed, or the reply did not arrive in time.</exception>
    public Task<T> WaitAsync<T>(Task<T> call, TimeSpan timeout, CancellationToken cancellationToken) =>
        retryPolicy.WaitAsync(call, CanServeAsync, Silence, timeout, cancellationToken);

    /// <summary>Records that the node has lost a watch's request, or has reported that it cannot serve it.</summary>
    public void RecordFailure(Exception? cause = null)
    {
        // Closing the client fails its watches, which must not start probes. Losing any gateway fails them too.
        if (!retryPolicy.IsClosed && cause is not GatewayLostException)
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

    private Task<bool> CanServeAsync(CancellationToken cancellationToken) =>
        !_isLastResort && channels.IsInMinority(channels.HealthOf(id)) ? Task.FromResult(false) : IsAliveAsync(cancellationToken);

    private async Task<T> MeasureAsync<T>(Task<T> request)
    {
        var sent = retryPolicy.Time.GetTimestamp();
        var reply = await request.ConfigureAwait(false);

        // Without this margin, the stream would fail again and again on a link whose round trip is close to the timeout.
        if (retryPolicy.Time.GetElapsedTime(sent) < retryPolicy.ProbeTimeout(0) / 2)
        {
            _isQuick = true;
        }

        return reply;
    }
}
