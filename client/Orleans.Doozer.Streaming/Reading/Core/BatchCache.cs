namespace Orleans.Doozer.Streaming;

/// <summary>
/// Bounds the memory of the batches' contents. The store has them too, so a slow subscriber's backlog need not hold up its queue:
/// the reader releases the contents, and reads each again when its turn comes.
/// </summary>
internal sealed class BatchCache
{
    /// <summary>The amount of cached contents at which reading pauses.</summary>
    public const int MaxCachedBytes = 4 << 20;

    /// <summary>The amount of batches in calls at which further calls wait.</summary>
    public const int MaxCallBytes = 16 << 20;

    /// <summary>The age at which a batch is read again before its call, because an operator may have discarded it.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(5);

    // Subscribers that keep up make room for a page sooner than this.
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    private readonly HashSet<PendingBatch> _cached = [];
    private TimeSpan _addedAt;

    public long CachedBytes { get; private set; }

    public long CallBytes { get; private set; }

    public bool IsFull => CachedBytes >= MaxCachedBytes;

    public void Add(PendingBatch batch)
    {
        _cached.Add(batch);
        CachedBytes += batch.Bytes;
        _addedAt = batch.ReadAt;
    }

    public void Release(PendingBatch batch)
    {
        if (_cached.Remove(batch))
        {
            batch.Content = null;
            CachedBytes -= batch.Bytes;
        }
    }

    public void ReleaseAll() => Array.ForEach([.. _cached], Release);

    public void ReleaseAllIfStalled(TimeSpan now)
    {
        if (IsFull && now - _addedAt >= MaxPause)
        {
            ReleaseAll();
        }
    }

    public void ReleaseOld(TimeSpan now) => Array.ForEach([.. _cached.Where(batch => now - batch.ReadAt >= MaxAge)], Release);

    public void OnCalled(Call call)
    {
        OnCalled(call.Lane.First!);
        foreach (var follower in call.Followers)
        {
            OnCalled(follower.Batch);
        }
    }

    public void OnAnswered(Call call)
    {
        OnAnswered(call.Lane.First!);
        foreach (var follower in call.Followers)
        {
            OnAnswered(follower.Batch);
        }
    }

    // A batch counts once, so that the hanging subscribers of one stream cannot use up the room of all calls.
    private void OnCalled(PendingBatch batch)
    {
        if (batch.Calls == 0)
        {
            CallBytes += batch.Bytes;
        }

        batch.Calls++;
    }

    private void OnAnswered(PendingBatch batch)
    {
        batch.Calls--;
        if (batch.Calls == 0)
        {
            CallBytes -= batch.Bytes;
        }
    }
}
