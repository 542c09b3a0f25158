namespace Orleans.Doozer.Streaming;

/// <summary>
/// Decides when a batch is finished: when all cursors of its own stream have passed it. A slow subscriber therefore holds back no
/// other stream.
/// </summary>
internal sealed class BatchCache(int maxAttempts, RemovalQueue removals)
{
    /// <summary>
    /// The amount of finished batches that stays cached. A new subscriber has no cursor until its handshake ends, and then asks
    /// for the batches since its subscription.
    /// </summary>
    public const int MaxRecentBytes = 1 << 20;

    private readonly Dictionary<StreamId, StreamBatches> _streams = [];
    private readonly List<StreamBatches> _active = [];
    private readonly LinkedList<CachedBatch> _recent = [];

    public long UnfinishedBytes { get; private set; }

    public long RecentBytes { get; private set; }

    public int StreamCount => _streams.Count;

    public void Add(DoozerEntry file, DoozerStreamBatch batch)
    {
        var stream = GetStream(batch.StreamId);
        UnfinishedBytes += stream.Add(file, batch).Bytes;
        Activate(stream);
    }

    /// <summary>Opens a cursor at the batch with a revision, or after the last batch if that is null.</summary>
    public BatchCursor OpenCursor(StreamId id, long? revision)
    {
        var stream = GetStream(id);
        var start = revision is null ? stream.End : stream.IndexOf(revision.Value);
        while (stream.Unfinished > start)
        {
            Reopen(stream);
        }

        var cursor = new BatchCursor(this, stream, start, maxAttempts);
        stream.Cursors.Add(cursor);
        Activate(stream);
        return cursor;
    }

    /// <summary>Includes a stream in the next sweep. A sweep ignores idle streams, of which there can be very many.</summary>
    public void Activate(StreamBatches stream)
    {
        if (!stream.IsActive)
        {
            stream.IsActive = true;
            _active.Add(stream);
        }
    }

    /// <summary>
    /// Finishes the batches that no subscriber needs. That includes all batches of a stream without subscribers.
    /// </summary>
    public void Sweep()
    {
        foreach (var stream in _active)
        {
            stream.Cursors.RemoveAll(static cursor => cursor.IsDisposed);
            FinishBefore(stream, stream.Cursors.Count == 0 ? stream.End : FindSlowest(stream));
            stream.IsActive = stream.Unfinished < stream.End;
            ForgetIfUnused(stream);
        }

        _active.RemoveAll(static stream => !stream.IsActive);
        EvictOldest();
    }

    /// <summary>
    /// Finishes only the batches that cursors have passed. A stopping agent disposes the cursors that have batches to deliver,
    /// and opens none for the streams of its last page, so a missing cursor proves nothing.
    /// </summary>
    public void SweepAtStop()
    {
        foreach (var stream in _active.Where(static stream => stream.Cursors.Count > 0))
        {
            FinishBefore(stream, FindSlowest(stream));
        }
    }

    private static long FindSlowest(StreamBatches stream) => stream.Cursors.Min(static cursor => cursor.Position);

    private StreamBatches GetStream(StreamId id)
    {
        if (!_streams.TryGetValue(id, out var stream))
        {
            stream = new(id);
            _streams.Add(id, stream);
        }

        return stream;
    }

    private void FinishBefore(StreamBatches stream, long end)
    {
        for (; stream.Unfinished < end; stream.Unfinished++)
        {
            var batch = stream[stream.Unfinished];
            UnfinishedBytes -= batch.Bytes;
            RecentBytes += batch.Bytes;
            _recent.AddLast(batch.RecentNode);

            // A batch finishes again after a late subscriber. If that one failed, the deleted file must still reach 'failed'.
            var outcome = batch.HasFailed ? Outcome.Failed : Outcome.Delivered;
            if (batch.Outcome != outcome)
            {
                batch.Outcome = outcome;
                removals.Add(batch.File, outcome, stream.Id);
            }
        }
    }

    private void Reopen(StreamBatches stream)
    {
        stream.Unfinished--;
        var batch = stream[stream.Unfinished];
        _recent.Remove(batch.RecentNode);
        RecentBytes -= batch.Bytes;
        UnfinishedBytes += batch.Bytes;
    }

    // Each stream's batches finish in their order, so the oldest finished batch is the first of its stream.
    private void EvictOldest()
    {
        while (RecentBytes > MaxRecentBytes)
        {
            var batch = _recent.First!.Value;
            _recent.RemoveFirst();
            RecentBytes -= batch.Bytes;
            batch.Stream.RemoveFirst();
            ForgetIfUnused(batch.Stream);
        }
    }

    private void ForgetIfUnused(StreamBatches stream)
    {
        if (stream.IsUnused)
        {
            _streams.Remove(stream.Id);
        }
    }
}
