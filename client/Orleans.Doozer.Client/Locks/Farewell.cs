namespace Orleans.Doozer;

/// <summary>
/// How long a client that lets something go waits for a cluster that is away. An application that stops lets many things go, one after the other: once it has waited for
/// one in vain, it waits for no other. Nothing is unsafe without the wait: what is not let go in time ends with its lease, a little later.
/// </summary>
internal sealed class Farewell(TimeProvider time)
{
    /// <summary>So long it waits.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private long _failedAt;     // none at 0

    /// <summary>Gets whether a wait timed out within the last <see cref="Patience"/>.</summary>
    public bool HasTimedOut => Volatile.Read(ref _failedAt) is not 0 and var failedAt && time.GetElapsedTime(failedAt) < Patience;

    /// <summary>Waits until something is let go. That goes on when this waits no longer: perhaps the cluster comes back, and the application lives on.</summary>
    public async Task WaitAsync(Task leaving)
    {
        var hasFailed = HasTimedOut;
        using var patience = new CancellationTokenSource(hasFailed ? TimeSpan.Zero : Patience, time);
        await Task.WhenAny(leaving, Task.Delay(Timeout.Infinite, patience.Token)).ConfigureAwait(false);
        if (leaving.IsCompleted)
        {
            await leaving.ConfigureAwait(false);
        }
        else if (!hasFailed)
        {
            RecordTimeout();
        }
    }

    /// <summary>Records that a release has timed out, so that the next ones do not wait.</summary>
    public void RecordTimeout() => Volatile.Write(ref _failedAt, Math.Max(time.GetTimestamp(), 1));
}
