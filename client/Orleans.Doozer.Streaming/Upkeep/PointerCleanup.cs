namespace Orleans.Doozer.Streaming;

/// <summary>
/// Deletes the pointers of the timeouts that have moved to their queues. A batch does not name its pointer, and most pointers are
/// in use, so each pass examines one page, and continues only while that is worthwhile.
/// </summary>
internal sealed class PointerCleanup(IDoozer doozer, StreamFiles files)
{
    private const int PageFiles = 1000;
    private const int WorthwhilePercent = 10;

    private string? _after;

    /// <summary>Continues after the last page of the previous pass, or starts again if that was the last of all.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        int deleted;
        do
        {
            deleted = await CleanPageAsync(cancellationToken).ConfigureAwait(false);
        }
        while (_after is not null && 100 * deleted >= WorthwhilePercent * PageFiles);
    }

    private async Task<int> CleanPageAsync(CancellationToken cancellationToken)
    {
        var page = await doozer.ReadPageAsync(TimeoutPointer.GlobOf(files), _after, PageFiles, default, cancellationToken)
            .ConfigureAwait(false);
        _after = page.HasMore ? page.Entries.LastOrDefault()?.Path ?? _after : null;
        if (page.Entries.Length == 0)
        {
            return 0;
        }

        // A pointer is written with its batch, and batches leave in the order of their paths. No clock is needed.
        var directories = new StreamDirectories(doozer, default);
        var first = await DelayedBatches.FindFirstAsync(
            files, (glob, after) => directories.FindNextAsync(glob, after, cancellationToken)).ConfigureAwait(false);
        var stale = page.Entries.Select(static file => TimeoutPointer.TryParse(file.Path)).OfType<TimeoutPointer>()
            .Where(pointer => first is null || string.CompareOrdinal(pointer.Batch, first.Value.Batch) < 0)
            .Select(static pointer => new DoozerWrite(WriteKind.Delete, pointer.Path))
            .ToList();
        var deletions = stale.Chunk(DoozerTransaction.MaxParts)
            .Select(writes => doozer.CommitAsync(new([], writes, []), null, cancellationToken));
        await Task.WhenAll(deletions).ConfigureAwait(false);
        return stale.Count;
    }
}
