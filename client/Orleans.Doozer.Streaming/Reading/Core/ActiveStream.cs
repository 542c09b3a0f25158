namespace Orleans.Doozer.Streaming;

/// <summary>A stream that has unfinished batches: those that await a lookup, and the lanes of the others.</summary>
internal sealed class ActiveStream(StreamId id)
{
    public StreamId Id => id;

    public Queue<PendingBatch> Unaddressed { get; } = [];

    /// <summary>Gets or sets how many of the first <see cref="Unaddressed"/> batches the implicit subscriptions have.</summary>
    public int AddressedImplicitly { get; set; }

    public Dictionary<(Guid Id, GrainType Class), Lane> Lanes { get; } = [];

    /// <summary>Gets or sets whether a lookup is due or in flight. One at a time keeps the batches in order.</summary>
    public bool IsLookingUp { get; set; }

    /// <summary>Gets or sets the revision of the last page with one of its batches, or null if that may be void.</summary>
    public Revision? Revision { get; set; }

    public int FailedLookups { get; set; }

    public bool IsIdle => !IsLookingUp && Lanes.Count == 0;

    /// <summary>Gets the estimated memory of the stream with one lane and its window.</summary>
    public int Bytes => 900 + id.FullKey.Length;
}
