using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// What replies have told of the store: which cluster has it, its newest revision, and its newest log position, which a new write says it came after. The
/// store remembers a stretch of requests only, so a position from long ago would leave it in doubt whether a new write is a forgotten retry.
/// </summary>
internal sealed class KnownStore(TimeProvider time)
{
    // The store remembers 100,000 requests: at full speed those of a second and a half, and an outage does not count. To ask nothing at all would save
    // a rare write 1.5 ms, and leave its fate unknown when its first answer is lost.
    public static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private Task<long>? _learning;
    private string? _cluster;
    private long _revision;
    private long _position;
    private long _learnedAt;

    /// <summary>The cluster's id; null while it was not told.</summary>
    public string? Cluster => Volatile.Read(ref _cluster);

    /// <summary>The newest revision that was told.</summary>
    public Revision Revision => new(Volatile.Read(ref _revision));

    /// <summary>Takes note of a reply.</summary>
    public void Learn(ReadStatus status)
    {
        if (status.Cluster is { } cluster && cluster != Cluster)
        {
            // Another cluster is there, and counts anew.
            Volatile.Write(ref _revision, 0);
            Volatile.Write(ref _position, 0);
            Volatile.Write(ref _cluster, cluster);
        }

        Learn(status.Revision, status.Position);
    }

    /// <summary>Takes note of a reply.</summary>
    public void Learn(Revision revision, long position)
    {
        // Only a node that is not behind keeps it fresh. Two threads may cross here; the worst is a position a moment older.
        if (position >= Volatile.Read(ref _position) && position > 0)
        {
            Volatile.Write(ref _revision, revision.Value);
            Volatile.Write(ref _position, position);
            Volatile.Write(ref _learnedAt, time.GetTimestamp());
        }
    }

    /// <summary>The newest log position; null when all replies were long ago.</summary>
    public long? FreshPosition =>
        Volatile.Read(ref _position) is > 0 and var newest && time.GetElapsedTime(Volatile.Read(ref _learnedAt)) < Fresh ? newest : null;

    /// <summary>Asks for a fresh position. Writers that come meanwhile share the question.</summary>
    public Task<long> AskPositionAsync(Func<Task<long>> ask)
    {
        lock (_lock)
        {
            if (_learning is null || _learning.IsCompleted)
            {
                _learning = ask();
            }

            return _learning;
        }
    }
}
