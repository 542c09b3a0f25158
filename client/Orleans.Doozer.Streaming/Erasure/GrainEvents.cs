namespace Orleans.Doozer.Streaming;

/// <summary>A batch of one of a grain's own streams.</summary>
/// <param name="Stream">Its stream.</param>
/// <param name="Path">Its path. A failed one has the path that it had in its queue.</param>
internal sealed record OwnBatch(StreamId Stream, string Path);

/// <summary>The existing files of one provider that name a grain.</summary>
internal sealed class FoundEvents
{
    public List<OwnBatch> Batches { get; } = [];

    /// <summary>Gets the records that name the grain as a failed subscriber of a stream which is not its own.</summary>
    public List<string> ForeignRecords { get; } = [];

    /// <summary>
    /// Gets the files that need no consent: named timeouts, their pointers, and the records of its own streams.
    /// </summary>
    public List<string> Belongings { get; } = [];

    /// <summary>
    /// Gets or sets whether a scheduled batch has left, so that it may now have a path which the search has missed.
    /// </summary>
    public bool MayBeIncomplete { get; set; }
}

/// <summary>Decides which of a provider's files name one grain.</summary>
/// <remarks>
/// A stream is the grain's own if it is listed, or has the grain's key and no other subscriber. The batches of a shared stream
/// stay. An explicit subscription to it can end, but an implicit one cannot, so its batches would activate the grain
/// again.
/// </remarks>
/// <param name="search">The provider.</param>
/// <param name="grain">The grain.</param>
/// <param name="listed">The streams that the caller has listed.</param>
/// <param name="subscribed">The streams whose subscriptions end with the grain.</param>
internal sealed class GrainEvents(ProviderSearch search, GrainId grain, HashSet<StreamId> listed, List<StreamId> subscribed)
{
    private readonly HashSet<string> _gone = [];

    /// <exception cref="InvalidOperationException">A batch addresses the grain implicitly, and other subscribers too.</exception>
    public async Task<FoundEvents> FindAsync(CancellationToken cancellationToken)
    {
        var indexed = await search.FindFilesAsync(grain, listed.Concat(subscribed), cancellationToken).ConfigureAwait(false);
        var found = new FoundEvents();
        var timeouts = indexed.Pointers.Select(static path => TimeoutPointer.TryParse(path)?.Batch).OfType<string>().ToHashSet();
        found.Belongings.AddRange(await KeepExistingAsync(timeouts.Concat(indexed.Pointers)).ConfigureAwait(false));
        foreach (var stream in indexed.Streams)
        {
            var batches = await KeepExistingAsync(stream.Batches.Except(timeouts)).ConfigureAwait(false);
            var records = await KeepExistingAsync(stream.Records).ConfigureAwait(false);
            if (batches.Count + records.Count == 0)
            {
                continue;
            }

            if (await IsOwnAsync(stream).WaitAsync(cancellationToken).ConfigureAwait(false))
            {
                found.Batches.AddRange(batches.Select(path => new OwnBatch(stream.Id, path)));
                found.Belongings.AddRange(records);
            }
            else if (batches.Count > 0 && stream.Implicit.Contains(grain))
            {
                throw ErasureRefusal.Create(
                    $"the stream {search.Store.Provider}/{stream.Id} has events for it and for other subscribers",
                    "Wait for their delivery, or if they are all this grain's, list it with AddStream and set DiscardEvents");
            }
        }

        found.ForeignRecords.AddRange(await KeepExistingAsync(indexed.Records.Except(found.Belongings)).ConfigureAwait(false));
        return found;

        async Task<List<string>> KeepExistingAsync(IEnumerable<string> paths)
        {
            List<string> existing = [];
            foreach (var chunk in paths.Where(path => !_gone.Contains(path)).Chunk(DoozerTransaction.MaxParts))
            {
                var answers = await Task.WhenAll(chunk.Select(path => ExistsAsync(path, cancellationToken)))
                    .ConfigureAwait(false);
                var exists = chunk.Zip(answers).ToLookup(static each => each.Second, static each => each.First);
                existing.AddRange(exists[true]);
                _gone.UnionWith(exists[false]);
                found.MayBeIncomplete |= exists[false].Any(DelayedBatches.Contains);
            }

            return existing;
        }
    }

    private async Task<bool> IsOwnAsync(IndexedStream stream)
    {
        if (listed.Contains(stream.Id))
        {
            return true;
        }

        // The only subscriber of a broadcast does not own the events that later subscribers will get.
        if (!stream.Implicit.Contains(grain) && stream.Id.GetKeyAsString() != $"{grain.Key}")
        {
            return false;
        }

        var subscriptions = await search.GetSubscriptionsAsync(stream.Id).ConfigureAwait(false);
        return stream.Implicit.Concat(subscriptions.Select(static each => each.Consumer)).All(each => each == grain);
    }

    private async Task<bool> ExistsAsync(string path, CancellationToken cancellationToken)
    {
        // A batch can fail, or be retried, between two reads.
        string[] places = StreamPath.IsQueued(path) ? [path, search.Store.Files.FailedPathOf(path), path] : [path];
        foreach (var place in places)
        {
            if ((await search.Store.Client.StatAsync(place, default, cancellationToken).ConfigureAwait(false)).Exists)
            {
                return true;
            }
        }

        return false;
    }
}
