namespace Orleans.Doozer.Streaming;

/// <summary>Something that a <see cref="QueueState"/> asks its reader to do.</summary>
internal abstract record Work;

/// <summary>Finds the current subscriptions of a stream.</summary>
/// <param name="Stream">The stream.</param>
/// <param name="Batches">The number of its batches that were read before the lookup began, and await its result.</param>
/// <param name="Revision">The oldest revision that the result may have, or null if it must be the newest.</param>
internal sealed record Lookup(StreamId Stream, int Batches, Revision? Revision) : Work;

/// <summary>Delivers a batch to one subscription.</summary>
/// <param name="Lane">The lane that gets the answer.</param>
/// <param name="Subscription">The subscription.</param>
/// <param name="Path">The batch's file.</param>
/// <param name="Content">The batch, or null if it must be read from its file.</param>
/// <param name="Number">A number that is the same for all calls with this batch and this subscription.</param>
internal sealed record Call(Lane Lane, Subscription Subscription, string Path, DoozerStreamBatch? Content, long Number) : Work
{
    public StreamId Stream => Lane.Stream;

    /// <summary>Gets the sequence number that the batch's events had when the file was first read.</summary>
    public required Revision Revision { get; init; }

    /// <summary>Gets the lane's next batches, which the subscriber may handle in the same call.</summary>
    public IReadOnlyList<Follower> Followers { get; init; } = [];

    /// <summary>Gets whether this call has followers, or repeats one that had them and may still be running.</summary>
    public bool HasOfferedFollowers { get; init; }
}

/// <summary>A batch that accompanies the call of an earlier one.</summary>
/// <param name="Batch">The batch.</param>
/// <param name="Content">Its content.</param>
/// <param name="Number">The <see cref="Call.Number"/> of its own call.</param>
internal readonly record struct Follower(PendingBatch Batch, DoozerStreamBatch Content, long Number);

/// <summary>Reports to the log and to the subscriber that an attempt has failed.</summary>
internal sealed record FailedAttempt(StreamId Stream, Subscription Subscription, Answer Answer) : Work;

/// <summary>Replaces the record of a queued batch that blocks its stream. Without failures, it deletes that record.</summary>
internal sealed record Blockage(PendingBatch Batch, IReadOnlyList<Failure> Failures) : Work;

/// <summary>Reports that a batch is deleted because its stream has no subscriber.</summary>
internal sealed record Drop(StreamId Stream) : Work;

/// <summary>Takes finished files out of their queue. Repeating it is harmless.</summary>
internal abstract record Removal(IReadOnlyList<string> Paths) : Work;

/// <summary>Deletes the files of batches that no subscriber needs.</summary>
internal sealed record Deletion(IReadOnlyList<string> Paths) : Removal(Paths)
{
    public DoozerTransaction Transaction =>
        new([], [.. Paths.Select(static path => new DoozerWrite(WriteKind.Delete, path))], []);
}

/// <summary>Moves a file to <c>failed</c>.</summary>
/// <param name="Path">The queued file.</param>
/// <param name="Batch">Its batch, or null if the file cannot be read as one.</param>
/// <param name="Failures">Why it moves.</param>
internal sealed record Move(string Path, PendingBatch? Batch, IReadOnlyList<Failure> Failures) : Removal([Path]);
