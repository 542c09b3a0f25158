namespace Orleans.Doozer.Streaming;

/// <summary>The part of a commit that waits for the next write of its state, whose change is already in memory.</summary>
/// <param name="Batches">The events.</param>
/// <param name="Mark">The mark of the event that the commit applies, if any.</param>
/// <param name="Generation">How often the state in memory had been replaced before the change.</param>
internal sealed record StagedCommit(OutgoingBatch[] Batches, MarkChange? Mark, int Generation)
{
    /// <summary>Gets the names of the timeouts that the commit schedules or cancels.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    public bool IsWritten { get; set; }

    /// <summary>Gets or sets the error of the write that has carried the commit, which another call may have requested.</summary>
    public Exception? Failure { get; set; }
}
