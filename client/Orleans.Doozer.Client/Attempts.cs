namespace Orleans.Doozer;

/// <summary>How long a single attempt to call the cluster may take, and how long the pause after it is.</summary>
internal sealed class Attempts(DoozerClientOptions options, ClusterConnection connection, TimeProvider time)
{
    /// <summary>Whether a call failed on its way, so that another way may succeed.</summary>
    public static bool IsLost(Exception exception, CancellationToken cancellationToken) => exception switch
    {
        OperationCanceledException => !cancellationToken.IsCancellationRequested,
        DoozerException refusal => refusal.Code == DoozerErrorCode.Unavailable,
        ArgumentException => false,
        _ => true,
    };

    /// <summary>Nobody waits for a call any more; what becomes of it must not surface as an unobserved exception.</summary>
    public static void Abandon(Task call) => _ = call.ContinueWith(
        static late => late.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    /// <summary>How long nobody may answer. Twice as long with each attempt: a store that is slow for all is not asked ever more.</summary>
    public TimeSpan SilenceAllowed(int attempt) => options.SilenceTimeout * (1 << Math.Min(attempt, 10));

    /// <summary>The same for a probe that has no deadline of its own. One lost probe must not stall a watch for minutes.</summary>
    public TimeSpan ProbeTimeout(int attempt) =>
        new(Math.Min(SilenceAllowed(attempt).Ticks, Math.Max(options.SilenceTimeout.Ticks, options.AttemptTimeout.Ticks)));

    /// <summary>The answer to a call, if it comes in time.</summary>
    public async Task<T> WaitAsync<T>(Task<T> call, TimeSpan patience, CancellationToken cancellationToken)
    {
        if (connection.IsEnded)
        {
            Abandon(call);
            throw new ObjectDisposedException(nameof(DoozerClient), connection.Problem);
        }

        var ended = connection.WaitAsync(call);
        try
        {
            return await ended.WaitAsync(patience, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (!ended.IsCompleted)
        {
            Abandon(ended);
            throw;
        }
    }

    /// <summary>The answer to a call that is silent for as long as there is nothing to tell. So is a node that is frozen or cut off: after a while of silence
    /// it is asked for a sign of life.</summary>
    /// <param name="call">The call.</param>
    /// <param name="isAlive">Asks whoever has to answer, by the same way.</param>
    /// <param name="silence">How long it may be silent before it is asked.</param>
    /// <param name="patience">How long the answer may take.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">There was no sign of life, or the answer did not come in time.</exception>
    public async Task<T> WaitAsync<T>(
        Task<T> call, Func<CancellationToken, Task<bool>> isAlive, TimeSpan silence, TimeSpan patience, CancellationToken cancellationToken)
    {
        for (var left = patience; ; left -= silence)
        {
            try
            {
                return await WaitAsync(call, left < silence ? left : silence, cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException) when (!call.IsFaulted && left > silence)
            {
                var sign = isAlive(cancellationToken);
                if (await Task.WhenAny(call, sign).ConfigureAwait(false) == sign && !await sign.ConfigureAwait(false))
                {
                    Abandon(call);
                    throw new TimeoutException("the node is unresponsive");
                }
            }
        }
    }

    /// <summary>A pause before the next attempt.</summary>
    /// <param name="attempt">How many there were since the first.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <param name="most">It is not longer.</param>
    public Task PauseAsync(int attempt, CancellationToken cancellationToken, TimeSpan? most = null) =>
        connection.Retry.PauseAsync(attempt, most, time, cancellationToken);
}
