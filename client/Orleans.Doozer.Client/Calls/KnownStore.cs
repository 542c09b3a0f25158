using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Tracks the store's cluster id, latest revision and latest log position, as reported in replies. Each new write carries that
/// position. The store deduplicates only a window of recent requests, so with a stale position it could not distinguish a new
/// write from the retry of a request that it has forgotten.
/// </summary>
internal sealed class KnownStore(TimeProvider time)
{
    // The store remembers 100,000 requests, which is 1.5 s at full speed; an outage does not advance the window. Never refreshing
    // the position would save an infrequent write 1.5 ms, but leave its outcome unknown if its first reply is lost.
    public static readonly TimeSpan MaxPositionAge = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxLimitAge = TimeSpan.FromSeconds(5);
    private static readonly AsyncLocal<bool> IsPeeking = new();
    private readonly Lock _lock = new();
    private Task<long>? _positionRequest;
    private KnownLimit? _limit;
    private string? _cluster;
    private long _revision;
    private long _position;
    private long _updatedAt;

    /// <summary>Gets the cluster's id, or null until a reply has reported it.</summary>
    public string? Cluster => Volatile.Read(ref _cluster);

    /// <summary>Gets the latest revision that a reply has reported.</summary>
    public Revision Revision => new(Volatile.Read(ref _revision));

    /// <summary>Gets the last <see cref="RouteReply.MaxValueBytes"/>, or null before the first route.</summary>
    public (int Bytes, bool IsRecent)? Limit => Volatile.Read(ref _limit) is { } known
        ? (known.MaxValueBytes, time.GetElapsedTime(known.At) < MaxLimitAge)
        : null;

    /// <summary>
    /// Runs a diagnostic read that does not bind an idle client to its store, even through an application's wrapper. A client
    /// rejects a new store that lacks a recorded revision, which is only right once the application has used the old one.
    /// </summary>
    public static async Task<T> PeekAsync<T>(Func<Task<T>> read)
    {
        IsPeeking.Value = true;
        return await read().ConfigureAwait(false);
    }

    /// <summary>Records the limit that a route reports.</summary>
    public void Update(RouteReply route) => Volatile.Write(ref _limit, new(route.MaxValueBytes, time.GetTimestamp()));

    /// <summary>Records the cluster, revision and position of a reply.</summary>
    public void Update(ReadStatus status)
    {
        if (Revision == default && IsPeeking.Value)
        {
            return;
        }

        if (status.Cluster is { } cluster && cluster != Cluster)
        {
            // A different cluster has its own revisions and positions.
            Volatile.Write(ref _revision, 0);
            Volatile.Write(ref _position, 0);
            Volatile.Write(ref _cluster, cluster);
        }

        Update(status.Revision, status.Position);
    }

    /// <summary>Records the revision and position of a reply.</summary>
    public void Update(Revision revision, long position)
    {
        // A lagging node must not refresh the position. Threads may race here, which at worst leaves a slightly older position.
        if (position >= Volatile.Read(ref _position) && position > 0)
        {
            Volatile.Write(ref _revision, revision.Value);
            Volatile.Write(ref _position, position);
            Volatile.Write(ref _updatedAt, time.GetTimestamp());
        }
    }

    /// <summary>Gets the latest log position, or null if no reply is recent enough.</summary>
    public long? FreshPosition
    {
        get
        {
            var position = Volatile.Read(ref _position);
            return position > 0 && time.GetElapsedTime(Volatile.Read(ref _updatedAt)) < MaxPositionAge ? position : null;
        }
    }

    /// <summary>Requests a fresh position. Concurrent writers share one request.</summary>
    public Task<long> RefreshPositionAsync(Func<Task<long>> query)
    {
        lock (_lock)
        {
            if (_positionRequest is null || _positionRequest.IsCompleted)
            {
                _positionRequest = BackgroundWork.Run(query);
            }

            return _positionRequest;
        }
    }

    private sealed record KnownLimit(int MaxValueBytes, long At);
}
