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
            var (pending, lastSlowAt) = (CommitTime, Volatile.Read(ref _lastSlowAt));
            if (pending > SlowThreshold)
            {
                return $"The disk of '{path}' has not responded for {pending.TotalSeconds:0} s. Check the disk.";
            }

            return lastSlowAt != None && time.GetElapsedTime(lastSlowAt) < WarningPeriod
                ? $"The disk of '{path}' took more than {SlowThreshold.TotalSeconds:0} s for a write. Check the disk and its load."
                : null;
        }
    }

    /// <summary>Gets for how long the current commit has been running, or zero if there is none.</summary>
    public TimeSpan CommitTime
    {
        get
        {
            var startedAt = Volatile.Read(ref _commitStartedAt);
            return startedAt == None ? TimeSpan.Zero : time.GetElapsedTime(startedAt);
        }
    }

    /// <summary>Records that a commit begins with its first write.</summary>
    public void Begin() => Volatile.Write(ref _commitStartedAt, time.GetTimestamp());

    /// <summary>Records that the commit has completed or failed.</summary>
    public void End()
    {
        if (CommitTime > SlowThreshold)
        {
            Volatile.Write(ref _lastSlowAt, time.GetTimestamp());
        }

        Volatile.Write(ref _commitStartedAt, None);
    }
}
