namespace Orleans.Doozer;

/// <summary>Applies the timeout of a single attempt to call the cluster, and the backoff between attempts.</summary>
internal sealed class RetryPolicy(DoozerClientOptions options, ClusterConnection connection, TimeProvider time)
{
    /// <summary>Gets the clock of the timeouts.</summary>
    public TimeProvider Time => time;

    /// <inheritdoc cref="ClusterConnection.IsClosed"/>
    public bool IsClosed => connection.IsClosed;

    /// <summary>Determines whether a failure is transient, so that a retry on another route may succeed.</summary>
    public static bool IsTransient(Exception exception, CancellationToken cancellationToken) => exception switch
    {
        OperationCanceledException => !cancellationToken.IsCancellationRequested,
        DoozerException refusal => refusal.Code == DoozerErrorCode.Unavailable,
        ArgumentException => false,
        _ => true,
    };

    /// <summary>
    /// Returns the silence timeout. It doubles with each attempt, so that retries do not overload a slow store.
    /// </summary>
    public TimeSpan GetSilenceTimeout(int attempt) => options.SilenceTimeout * (1 << Math.Min(attempt, 10));

    /// <summary>Returns a capped silence timeout, because one lost probe must not stall a watch for minutes.</summary>
    public TimeSpan ProbeTimeout(int attempt) =>
        new(Math.Min(GetSilenceTimeout(attempt).Ticks, Math.Max(options.SilenceTimeout.Ticks, options.AttemptTimeout.Ticks)));

    /// <summary>Waits for a call until it completes, the timeout expires or a gateway is lost.</summary>
    public async Task<T> WaitAsync<T>(Task<T> call, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (connection.IsClosed)
        {
            call.Abandon();
            throw new ObjectDisposedException(nameof(DoozerClient), connection.Problem);
        }

        var guarded = connection.WaitAsync(call);
        try
        {
            return await guarded.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (!guarded.IsCompleted)
        {
            guarded.Abandon();
            throw;
        }
    }

    /// <summary>
    /// Waits for a long poll. A long poll without results looks the same as a paused or partitioned node, so the node is probed
    /// after each period of silence.
    /// </summary>
    /// <param name="call">The long poll.</param>
    /// <param name="isAlive">Probes the node over the same route as the call.</param>
    /// <param name="silence">The period of silence before each probe.</param>
    /// <param name="timeout">The timeout of the call.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">A probe failed, or the response did not arrive in time.</exception>
    public async Task<T> WaitAsync<T>(
        Task<T> call, Func<CancellationToken, Task<bool>> isAlive, TimeSpan silence, TimeSpan timeout,
        CancellationToken cancellationToken)
    {
        for (var left = timeout; ; left -= silence)
        {
            try
            {
                return await WaitAsync(call, left < silence ? left : silence, cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException) when (!call.IsFaulted && left > silence)
            {
                var probe = isAlive(cancellationToken);
                if (await Task.WhenAny(call, probe).ConfigureAwait(false) == probe && !await probe.ConfigureAwait(false))
                {
                    call.Abandon();
                    throw new TimeoutException("the node is unresponsive");
                }
            }
        }
    }

    /// <summary>Backs off after the zero-based <paramref name="attempt"/>, for at most <paramref name="maxDelay"/>.</summary>
    public Task BackOffAsync(int attempt, CancellationToken cancellationToken, TimeSpan? maxDelay = null) =>
        connection.Retry.PauseAsync(attempt, maxDelay, time, cancellationToken);
}
