namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Measures commit latency to detect a slow or hung disk. One thread commits; any thread may read the result.</summary>
internal sealed class SyncLatency(string path, TimeProvider time)
{
    private const long None = -1;
    private static readonly TimeSpan SlowThreshold = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WarningPeriod = TimeSpan.FromSeconds(30);
    private long _commitStartedAt = None;
    private long _lastSlowAt = None;

    /// <summary>Gets a warning if commits take seconds, so that the cluster should not depend on this node's votes; otherwise
    /// null.</summary>
    public string? Problem
    {
        get
        {
            var (startedAt, lastSlowAt) = (Volatile.Read(ref _commitStartedAt), Volatile.Read(ref _lastSlowAt));
            var pending = startedAt == None ? TimeSpan.Zero : time.GetElapsedTime(startedAt);
            if (pending > SlowThreshold)
            {
                return $"The disk of '{path}' has not responded for {pending.TotalSeconds:0} s. Check the disk.";
            }

            return lastSlowAt != None && time.GetElapsedTime(lastSlowAt) < WarningPeriod
                ? $"The disk of '{path}' took more than {SlowThreshold.TotalSeconds:0} s for a write. Check the disk and its load."
                : null;
        }
    }

    /// <summary>Times a commit.</summary>
    public TimeSpan Measure(Action commit)
    {
        var startedAt = time.GetTimestamp();
        Volatile.Write(ref _commitStartedAt, startedAt);
        try
        {
            commit();
        }
        finally
        {
            Volatile.Write(ref _commitStartedAt, None);
        }

        var elapsed = time.GetElapsedTime(startedAt);
        if (elapsed > SlowThreshold)
        {
            Volatile.Write(ref _lastSlowAt, time.GetTimestamp());
        }

        return elapsed;
    }
}
