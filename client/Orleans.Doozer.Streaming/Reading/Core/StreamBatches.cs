namespace Orleans.Doozer.Streaming;

/// <summary>The cached batches of one stream in their order, and its cursors. The finished batches precede the others.</summary>
internal sealed class StreamBatches(StreamId id)
{
    private readonly Dictionary<long, CachedBatch> _batches = [];
    private long _first;

    public StreamId Id => id;

    public List<BatchCursor> Cursors { get; } = [];

    /// <summary>Gets or sets the index of the first batch that is not finished.</summary>
    public long Unfinished { get; set; }

    /// <summary>Gets the index that the next batch will get.</summary>
    public long End => _first + _batches.Count;

    /// <summary>Gets or sets whether the stream is in the list that the next sweep examines.</summary>
    public bool IsActive { get; set; }

    public bool IsUnused => _batches.Count == 0 && Cursors.Count == 0;

    public CachedBatch this[long index] => _batches[index];

    public CachedBatch Add(DoozerEntry file, DoozerStreamBatch batch)
    {
        var cached = new CachedBatch(this, End, file, batch);
        _batches.Add(cached.Index, cached);
        return cached;
    }

    public void RemoveFirst()
    {
        _batches.Remove(_first);
        _first++;

        // An idle stream keeps its cursors for half an hour, and must not keep the table of a past burst.
        if (_batches.Count == 0)
        {
            _batches.TrimExcess();
        }
    }

    /// <summary>
    /// Returns the index of a batch. If it was evicted, all cached batches are later, so the first is returned.
    /// </summary>
    public long IndexOf(long revision)
    {
        for (var index = _first; index < End; index++)
        {
            if (_batches[index].File.Revision.Value == revision)
            {
                return index;
            }
        }

        return _first;
    }
}
