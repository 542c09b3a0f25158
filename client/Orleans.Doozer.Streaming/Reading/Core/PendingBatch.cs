namespace Orleans.Doozer.Streaming;

/// <summary>A batch that was read, and what its subscribers have answered. That decides whether it is deleted or kept.</summary>
internal sealed class PendingBatch(DoozerEntry file, DoozerStreamBatch content, TimeSpan readAt)
{
    private readonly List<GrainId> _handlers = [];
    private List<(Lane Lane, Failure Failure)>? _failures;

    public string Path { get; } = file.Path;

    public Revision Revision { get; } = content.Revision;

    public StreamId Stream { get; } = content.StreamId;

    public TimeSpan ReadAt => readAt;

    /// <summary>Gets what the content counts against the reader's memory.</summary>
    public int Bytes { get; } = BatchFile.CostOf(file.Value.Length);

    /// <summary>Gets or sets the content, or null after <see cref="BatchCache"/> has released it.</summary>
    public DoozerStreamBatch? Content { get; set; } = content;

    /// <summary>Gets or sets the number of lanes that have not finished with the batch, plus one until its lookup has.</summary>
    public int OpenLanes { get; set; }

    /// <summary>Gets or sets the number of calls in flight.</summary>
    public int Calls { get; set; }

    /// <summary>Gets or sets whether the file has left its queue without this reader.</summary>
    public bool IsMissing { get; set; }

    public bool WasHandled => _handlers.Count > 0;

    /// <summary>Gets the lanes that have given the batch up, and wait until that is durable.</summary>
    public IEnumerable<Lane> BlockedLanes => _failures?.Select(static each => each.Lane) ?? [];

    public void OnHandled(Lane lane) => _handlers.Add(lane.Subscription.Subscriber);

    public void OnGivenUp(Lane lane, Answer answer)
    {
        _failures ??= [];
        _failures.Add((lane, answer.ToFailure(lane.Subscription, lane.FailedAttempts)));
    }

    /// <summary>Returns why the batch must be kept in <c>failed</c>. Without a failure, it can be deleted.</summary>
    public IReadOnlyList<Failure> FindFailures()
    {
        if (_failures is null)
        {
            return [];
        }

        return [.. _failures.Where(each => !IsExcused(each.Lane, each.Failure)).Select(static each => each.Failure)];
    }

    /// <summary>
    /// Returns the grains that need the batch through none of their subscriptions, so that a retry can skip them.
    /// </summary>
    public IEnumerable<GrainId> FindFinished()
    {
        var unfinished = (_failures ?? []).Where(each => !IsExcused(each.Lane, each.Failure));
        return _handlers.Except(unfinished.Select(static each => each.Lane.Subscription.Subscriber));
    }

    // A grain that subscribes again in each activation leaves subscriptions without a handler, and still gets its events.
    private bool IsExcused(Lane lane, Failure failure) =>
        failure.Cause == FailureCause.NoHandler && _handlers.Contains(lane.Subscription.Subscriber);
}
