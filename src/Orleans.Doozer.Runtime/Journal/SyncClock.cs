namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Measures commit latency to detect a slow or hung disk. One thread commits; any thread may read the result.</summary>
internal sealed class SyncClock(string place, TimeProvider time)
{
    private const long None = -1;
    private static readonly TimeSpan TooLong = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(30);
    private long _begun = None;
    private long _slow = None;

    /// <summary>Gets a warning if commits take seconds, so that the cluster should not depend on this node's votes; otherwise
    /// null.</summary>
    public string? Problem
    {
        get
        {
            var (begun, slow) = (Volatile.Read(ref _begun), Volatile.Read(ref _slow));
            var pending = begun == None ? TimeSpan.Zero : time.GetElapsedTime(begun);
            if (pending > TooLong)
            {
                return $"The disk of '{place}' has not responded for {pending.TotalSeconds:0} s. Check the disk.";
            }

            return slow != None && time.GetElapsedTime(slow) < Memory
                ? $"The disk of '{place}' took more than {TooLong.TotalSeconds:0} s for a write. Check the disk and its load."
                : null;
        }
    }

    /// <summary>Times a commit.</summary>
    public TimeSpan Measure(Action commit)
    {
        var begun = time.GetTimestamp();
        Volatile.Write(ref _begun, begun);
        try
        {
            commit();
        }
        finally
        {
            Volatile.Write(ref _begun, None);
        }

        var took = time.GetElapsedTime(begun);
        if (took > TooLong)
        {
            Volatile.Write(ref _slow, time.GetTimestamp());
        }

        return took;
    }
}
