namespace Orleans.Doozer.Streaming;

/// <inheritdoc cref="IEventErasure"/>
/// <param name="search">The provider.</param>
/// <param name="grain">The grain.</param>
/// <param name="discards">Whether events and subscriptions may be removed.</param>
internal sealed class EventErasure(ProviderSearch search, GrainId grain, bool discards) : IEventErasure
{
    // A search is repeated only if a batch has moved or arrived during the previous one.
    private const int MaxSearches = 10;

    private readonly IDoozer _doozer = search.Store.Client;
    private readonly StreamFiles _files = search.Store.Files;
    private readonly GrainSubscriptions _subscriptions = new(search, grain);
    private readonly string? _handledPath = RequestContext.Get(StreamFiles.HandledBatchKey) as string;
    private GrainEvents _events = null!;
    private FoundEvents _found = new();
    private OwnBatch? _handled;

    public IEnumerable<IDoozer> Clients => new[] { _doozer, search.Records?.Doozer }.OfType<IDoozer>();

    /// <inheritdoc cref="IEventEraser.PrepareAsync"/>
    public async Task PrepareAsync(IEnumerable<StreamId> streams, CancellationToken cancellationToken)
    {
        var listed = streams.ToHashSet(StreamIdComparer.Instance);
        await _subscriptions.FindAsync(listed, cancellationToken).ConfigureAwait(false);
        if (_subscriptions.Remaining.FirstOrDefault() is { } subscription)
        {
            RequireConsent($"{subscription.Consumer} subscribes to the stream {subscription.Stream}");
        }

        _events = new(search, grain, listed, [.. _subscriptions.Remaining.Select(static each => each.Stream.StreamId)]);
        _found = await FindAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task DiscardAsync(CancellationToken cancellationToken)
    {
        // A repetition finds the batches of an explicit subscription only while that exists, so none may be left at its end.
        await DeleteAsync(_found, cancellationToken).ConfigureAwait(false);
        if (_subscriptions.Remaining.Count > 0)
        {
            await DeleteRemainingAsync(cancellationToken).ConfigureAwait(false);
        }

        await _subscriptions.EndAsync(spared: _handled?.Stream, cancellationToken).ConfigureAwait(false);
    }

    public async Task CompleteAsync(CancellationToken cancellationToken)
    {
        await DeleteRemainingAsync(cancellationToken).ConfigureAwait(false);
        await PurgeAsync(cancellationToken).ConfigureAwait(false);
        if (_handled is not null)
        {
            await search.WithdrawAsync([_handled.Path], cancellationToken).ConfigureAwait(false);
            await DeleteBatchAsync(_handled.Path, cancellationToken).ConfigureAwait(false);
            await _subscriptions.EndAsync(spared: null, cancellationToken).ConfigureAwait(false);
            await PurgeAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private InvalidOperationException CreateBusyError() => ErasureRefusal.Create(
        $"events for it keep arriving in the stream provider '{search.Store.Provider}'",
        "Stop their publisher, and repeat the call");

    private void RequireConsent(string obstacle)
    {
        if (!discards)
        {
            throw ErasureRefusal.Create(obstacle, "Set DiscardEvents to discard the grain's events and subscriptions");
        }
    }

    /// <summary>Returns the files to delete, which do not include the batch that the caller is handling.</summary>
    private async Task<FoundEvents> FindAsync(CancellationToken cancellationToken)
    {
        for (var searches = 0; searches < MaxSearches; searches++)
        {
            var found = await _events.FindAsync(cancellationToken).ConfigureAwait(false);
            _handled ??= found.Batches.Find(batch => batch.Path == _handledPath);
            found.Batches.RemoveAll(batch => batch.Path == _handledPath);
            if (found.Batches is [var first, ..])
            {
                RequireConsent($"the stream {search.Store.Provider}/{first.Stream} has scheduled, queued or failed events");
            }

            if (found.ForeignRecords is [var record, ..])
            {
                RequireConsent($"the failure record {record} names it as a subscriber");
            }

            if (!found.MayBeIncomplete)
            {
                return found;
            }
        }

        throw CreateBusyError();
    }

    private async Task DeleteRemainingAsync(CancellationToken cancellationToken)
    {
        for (var searches = 0; searches < MaxSearches; searches++)
        {
            var found = await FindAsync(cancellationToken).ConfigureAwait(false);
            if (found is { Batches: [], ForeignRecords: [], Belongings: [] })
            {
                return;
            }

            await DeleteAsync(found, cancellationToken).ConfigureAwait(false);
        }

        throw CreateBusyError();
    }

    private async Task DeleteAsync(FoundEvents found, CancellationToken cancellationToken)
    {
        var isQueued = found.Batches.Select(static batch => batch.Path).ToLookup(StreamPath.IsQueued);
        await search.WithdrawAsync(isQueued[true], cancellationToken).ConfigureAwait(false);
        await _doozer.DeleteFilesAsync(found.Belongings.Concat(found.ForeignRecords), cancellationToken).ConfigureAwait(false);
        await _doozer.DeleteFilesAsync(isQueued[false], cancellationToken).ConfigureAwait(false);
        foreach (var chunk in isQueued[true].Chunk(DoozerTransaction.MaxParts))
        {
            await Task.WhenAll(chunk.Select(path => DeleteBatchAsync(path, cancellationToken))).ConfigureAwait(false);
        }
    }

    // Marks must outlive their batch, or a redelivery would apply its events twice.
    private async Task DeleteBatchAsync(string queued, CancellationToken cancellationToken)
    {
        string[] directories = [_files.ReasonsOf(queued), _files.BlockagesOf(queued), _files.MarksOf(queued)];
        var companions = await Task.WhenAll(directories.Select(directory => _doozer.ListFilesAsync(directory, cancellationToken)))
            .ConfigureAwait(false);
        string[] paths = [queued, _files.FailedPathOf(queued), .. companions.SelectMany(static each => each)];
        await _doozer.DeleteFilesAsync(paths, cancellationToken).ConfigureAwait(false);
    }

    // The path of a delivered batch names no stream, and any queue or due time may have had one of the grain's.
    private Task PurgeAsync(CancellationToken cancellationToken) => _doozer.PurgeAsync(_files.Root, cancellationToken);
}
