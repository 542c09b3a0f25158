namespace Orleans.Doozer.Operations.Streams;

/// <summary>A batch with its stream.</summary>
internal sealed record SelectedBatch(StreamReport Stream, BatchReport Batch);

/// <summary>Selects one batch, one stream, or all streams if it has neither, and decides which batches an action takes.</summary>
/// <param name="Batch">The <see cref="BatchReport.Id"/>.</param>
/// <param name="Stream">The <see cref="StreamName"/>.</param>
internal sealed record StreamSelector(string? Batch = null, string? Stream = null)
{
    public static StreamSelector All { get; } = new();

    /// <summary>Gets the only service to search, or null.</summary>
    public string? Service { get; init; }

    /// <summary>Gets the only provider to search, or null.</summary>
    public string? Provider { get; init; }

    /// <summary>Gets the only queue to search, or null. A file that was not published need not have a unique name.</summary>
    public int? Queue { get; init; }

    /// <summary>Gets a glob that matches at least the selected batches and their records.</summary>
    public string Glob => $"{OrleansFiles.Streams}/{GlobOf(Service)}/{GlobOf(Provider)}/**";

    /// <summary>Parses a batch's ID, a batch's path or a stream's name. Returns null for other text.</summary>
    public static StreamSelector? TryParse(string text)
    {
        if (StreamPath.TryParse(text) is { } path)
        {
            var files = path.Files;
            return new(BatchReport.IdOf(path.Name)) { Service = files.Service, Provider = files.Provider, Queue = path.Queue };
        }

        if (StreamName.TryParse(text) is { } stream)
        {
            return new(Stream: stream);
        }

        return DoozerPath.IsValid($"/{text}") && text.Length > 0 ? new(BatchReport.IdOf(text)) : null;
    }

    /// <summary>
    /// Returns the matching streams, or those that have the batch. If a batch or a stream is selected and several match, they
    /// belong to different providers, and the caller must ask for one.
    /// </summary>
    public List<StreamReport> Find(IEnumerable<StreamReport> streams) =>
    [
        .. streams.Where(stream => (Stream is null || stream.Stream == Stream)
            && (Service is null || stream.Service == Service)
            && (Provider is null || stream.Provider == Provider)
            && (Batch is null || stream.Batches.Any(Matches))),
    ];

    /// <summary>Returns all selected batches. Those of one stream are in the order of publication.</summary>
    public List<SelectedBatch> FindBatches(IEnumerable<StreamReport> streams) =>
        [.. Find(streams).SelectMany(stream => stream.Batches.Where(Matches).Select(batch => new SelectedBatch(stream, batch)))];

    /// <summary>Returns the batches to deliver again, which are the failed ones.</summary>
    public List<SelectedBatch> FindToRetry(IEnumerable<StreamReport> streams) =>
        FindBatches(streams).FindAll(static selected => selected.Batch.IsFailed);

    /// <summary>
    /// Returns the batches to delete. Queued batches are mostly healthy, so by default they are taken only if they are named, or
    /// block the named stream. All streams give only their failed batches, because an outage blocks many.
    /// A delayed batch is no part of a backlog, and is taken only if it is named.
    /// </summary>
    public List<SelectedBatch> FindToDiscard(IEnumerable<StreamReport> streams, bool includesQueued)
    {
        var batches = FindBatches(streams);
        if (Batch is not null)
        {
            return batches;
        }

        if (includesQueued)
        {
            return batches.FindAll(static selected => !selected.Batch.IsScheduled);
        }

        var isOneStream = Stream is not null && StreamName.IsKnown(Stream);
        return batches.FindAll(selected => selected.Batch.IsFailed || (isOneStream && selected.Batch.IsBlocking));
    }

    private static string GlobOf(string? name) => string.IsNullOrEmpty(name) ? "*" : DoozerPath.Escape(name);

    private bool Matches(BatchReport batch) =>
        (Batch is null || batch.Id == Batch) && (Queue is null || batch.Location.Queue == Queue);
}
