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

    /// <summary>Backs off after the zero-based <paramref name="attempt"/>, for at most <paramref name="maxDelay"/>.</summary>
    public Task BackOffAsync(int attempt, CancellationToken cancellationToken, TimeSpan? maxDelay = null) =>
        connection.Retry.PauseAsync(attempt, maxDelay, time, cancellationToken);
}
