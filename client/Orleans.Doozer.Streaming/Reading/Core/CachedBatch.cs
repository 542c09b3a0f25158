namespace Orleans.Doozer.Streaming;

/// <summary>A batch in the list of its stream.</summary>
internal sealed class CachedBatch
{
    public CachedBatch(StreamBatches stream, long index, DoozerEntry file, DoozerStreamBatch batch)
    {
        Stream = stream;
        Index = index;
        File = file;
        Batch = batch;
        RecentNode = new(this);
    }

    public StreamBatches Stream { get; }

    /// <summary>Gets the position in the stream's list. Revisions cannot serve, because a restore repeats them.</summary>
    public long Index { get; }

    public DoozerEntry File { get; }

    public DoozerStreamBatch Batch { get; }

    public LinkedListNode<CachedBatch> RecentNode { get; }

    public int Bytes => BatchFile.CostOf(File.Value.Length);

    /// <summary>Gets or sets whether a subscriber has used up its attempts.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Gets or sets what was last decided for the file, or null before the batch has finished.</summary>
    public Outcome? Outcome { get; set; }
}

/// <summary>What happens to the file of a finished batch.</summary>
internal enum Outcome
{
    /// <summary>The file is deleted.</summary>
    Delivered,

    /// <summary>The file moves to <c>failed</c>.</summary>
    Failed,
}
