namespace Orleans.Doozer;

/// <summary>
/// Limits how long a release waits for an unreachable cluster. A stopping application releases many locks and leases in
/// sequence, so after one wait times out, the following ones do not wait. That is safe: anything that is not released in time
/// expires with its lease a little later.
/// </summary>
internal sealed class ReleaseTimeout(TimeProvider time)
{
    /// <summary>The maximum wait for a release.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(2);

    private long _failedAt; // 0 until a wait times out.

    /// <summary>Gets whether a wait timed out within the last <see cref="Duration"/>.</summary>
    public bool HasTimedOut
    {
        get
        {
            var failedAt = Volatile.Read(ref _failedAt);
            return failedAt != 0 && time.GetElapsedTime(failedAt) < Duration;
        }
    }

    /// <summary>
    /// Waits for a release. After a timeout, the release continues in the background, because the cluster may recover while the
    /// application is still running.
    /// </summary>
    public async Task WaitAsync(Task release)
    {
        var hasFailed = HasTimedOut;
        await release.WaitAsync(hasFailed ? TimeSpan.Zero : Duration, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (release.IsCompleted)
        {
            await release.ConfigureAwait(false);
        }
        else if (!hasFailed)
        {
            RecordTimeout();
        }
    }

    /// <summary>Records that a release has timed out, so that the next ones do not wait.</summary>
    public void RecordTimeout() => Volatile.Write(ref _failedAt, Math.Max(time.GetTimestamp(), 1));
}
