namespace Orleans.Doozer.Runtime.Journal;

/// <summary>How long the disk takes for a commit. One thread commits, any may ask.</summary>
internal sealed class SyncClock(string place, TimeProvider time)
{
    private const long None = -1;
    private static readonly TimeSpan TooLong = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(30);
    private long _begun = None;
    private long _slow = None;

    /// <summary>What to say of a disk that takes seconds: nobody should rest on its votes. Null while it does not.</summary>
    public string? Problem
    {
        get
        {
            var (begun, slow) = (Volatile.Read(ref _begun), Volatile.Read(ref _slow));
            return begun != None && time.GetElapsedTime(begun) is var waits && waits > TooLong
                ? $"The disk of '{place}' has not responded for {waits.TotalSeconds:0} s. Check the disk."
                : slow != None && time.GetElapsedTime(slow) < Memory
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
