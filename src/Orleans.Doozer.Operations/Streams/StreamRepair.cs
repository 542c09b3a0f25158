namespace Orleans.Doozer.Operations.Streams;

/// <summary>
/// Retries and discards batches. Each is moved or deleted atomically and at most once, so an interrupted run can be repeated, and
/// two operators cannot queue one batch twice. No key is needed, because values are moved as they are stored.
/// </summary>
/// <param name="readAsync">Reads a file's current state, or returns null if it does not exist.</param>
/// <param name="commitAsync">Commits a transaction, and returns whether its conditions held.</param>
internal sealed class StreamRepair(
    Func<string, CancellationToken, Task<DoozerEntry?>> readAsync,
    Func<DoozerTransaction, CancellationToken, Task<bool>> commitAsync)
{
    // The values of a transaction count against MaxValueBytes together. A larger batch gets a transaction of its own.
    private const int MaxGroupBytes = 64 << 10;

    // The silos delete any further records.
    private const int MaxRecords = 4;

    // A batch that was copied from another store can have the name of a queued one, and then needs a new name.
    private readonly HashSet<string> _takenNames = [];

    /// <summary>Gets the batches that were retried or discarded so far, which remains valid after an exception.</summary>
    public List<SelectedBatch> Done { get; } = [];

    /// <summary>Gets the batches that a silo or another operator had removed since they were listed.</summary>
    public List<SelectedBatch> Gone { get; } = [];

    /// <summary>Returns the warning before a retry, or null if the store knows who has handled each failed batch.</summary>
    public static string? WarnOfRetry(IEnumerable<BatchReport> batches) =>
        batches.Any(static batch => batch is { IsFailed: true, HasHandledList: false })
            ? "A batch has no list of the subscribers that handled it, because an earlier version moved it to 'failed'. They get "
                + "it again, and may apply it twice."
            : null;

    /// <summary>
    /// Returns failed batches to their queues under their names, to which their marks belong. A reader relies on the ascending
    /// order of those names to deliver the retried batches of a stream in order.
    /// </summary>
    public Task RetryAsync(IEnumerable<SelectedBatch> batches, CancellationToken cancellationToken) => RunAsync(
        batches.OrderBy(static each => each.Batch.Location.Name, StringComparer.Ordinal), isRetry: true, cancellationToken);

    /// <summary>Deletes batches. A queued one is also deleted if it has failed since it was listed.</summary>
    public Task DiscardAsync(IEnumerable<SelectedBatch> batches, CancellationToken cancellationToken) =>
        RunAsync(batches, isRetry: false, cancellationToken);

    private static IEnumerable<List<SelectedBatch>> Group(IEnumerable<SelectedBatch> batches, bool isRetry)
    {
        List<SelectedBatch> group = [];
        var parts = 0;
        var bytes = 0;
        foreach (var selected in batches)
        {
            var ownParts = (isRetry ? 4 : 2) + ListCompanions(selected.Batch).Count();
            var ownBytes = isRetry ? selected.Batch.Bytes : 0;
            if (group.Count > 0 && (parts + ownParts > DoozerTransaction.MaxParts || bytes + ownBytes > MaxGroupBytes))
            {
                yield return group;
                group = [];
                parts = 0;
                bytes = 0;
            }

            group.Add(selected);
            parts += ownParts;
            bytes += ownBytes;
        }

        if (group.Count > 0)
        {
            yield return group;
        }
    }

    /// <summary>Returns the files that are deleted together with a batch. A scheduled batch has no records.</summary>
    private static IEnumerable<string> ListCompanions(BatchReport batch) =>
        batch.Pointer is { } pointer ? [pointer.Path] : batch.Records.Take(MaxRecords);

    private DoozerTransaction CreateTransaction(List<SelectedBatch> group, DoozerEntry?[] files, bool isRetry)
    {
        List<DoozerCompare> conditions = [];
        List<DoozerWrite> writes = [];
        for (var index = 0; index < group.Count; index++)
        {
            var (stream, batch) = group[index];
            var file = files[index]!;
            conditions.Add(new(file.Path, CompareKind.At, file.Revision));
            writes.Add(new(WriteKind.Delete, file.Path));
            writes.AddRange(ListCompanions(batch).Select(static path => new DoozerWrite(WriteKind.Delete, path)));
            if (!isRetry)
            {
                continue;
            }

            var queued = batch.Location.Queued;
            if (_takenNames.Contains(queued))
            {
                writes.Add(new(WriteKind.Append, stream.Files.QueueOf(batch.Location.Queue), file.Value));
            }
            else
            {
                conditions.Add(new(queued, CompareKind.At, Revision.Missing));
                writes.Add(new(WriteKind.Set, queued, file.Value));
            }
        }

        return new([.. conditions], [.. writes], []);
    }

    private async Task RunAsync(IEnumerable<SelectedBatch> batches, bool isRetry, CancellationToken cancellationToken)
    {
        foreach (var group in Group(batches, isRetry))
        {
            DoozerEntry?[] files = isRetry
                ? await ReadAllAsync(group, cancellationToken).ConfigureAwait(false)
                : [.. group.Select(static each => new DoozerEntry(each.Batch.Path, default, each.Batch.Revision))];
            while (!await TryCommitAsync(group, files, isRetry, cancellationToken).ConfigureAwait(false))
            {
                // A key rotation has rewritten a file, a batch has left its place, or its name is taken.
                if (isRetry)
                {
                    await FindTakenNamesAsync(group, cancellationToken).ConfigureAwait(false);
                }

                files = await ReadAllAsync(group, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    // Another operator's retry takes the name too, and its batch may fail again. Only the same revision of the failed file
    // before and after the read proves that two files have one name.
    private async Task FindTakenNamesAsync(List<SelectedBatch> group, CancellationToken cancellationToken)
    {
        var before = await ReadAllAsync(group, cancellationToken).ConfigureAwait(false);
        var reads = group.Select(selected => readAsync(selected.Batch.Location.Queued, cancellationToken));
        var queued = await Task.WhenAll(reads).ConfigureAwait(false);
        var after = await ReadAllAsync(group, cancellationToken).ConfigureAwait(false);
        for (var index = 0; index < group.Count; index++)
        {
            if (queued[index] is { } other && before[index] is { } failed && failed.Revision == after[index]?.Revision)
            {
                _takenNames.Add(other.Path);
            }
        }
    }

    /// <summary>Commits the batches that still exist, and removes the others from the group.</summary>
    private async Task<bool> TryCommitAsync(
        List<SelectedBatch> group, DoozerEntry?[] files, bool isRetry, CancellationToken cancellationToken)
    {
        List<SelectedBatch> gone = [.. group.Where((_, index) => files[index] is null)];
        Gone.AddRange(gone);
        group.RemoveAll(gone.Contains);
        if (group.Count == 0)
        {
            return true;
        }

        var transaction = CreateTransaction(group, Array.FindAll(files, static file => file is not null), isRetry);
        if (!await commitAsync(transaction, cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        Done.AddRange(group);
        return true;
    }

    private Task<DoozerEntry?[]> ReadAllAsync(List<SelectedBatch> group, CancellationToken cancellationToken) =>
        Task.WhenAll(group.Select(selected => ReadAsync(selected.Batch, cancellationToken)));

    private async Task<DoozerEntry?> ReadAsync(BatchReport batch, CancellationToken cancellationToken)
    {
        var file = await readAsync(batch.Path, cancellationToken).ConfigureAwait(false);
        if (file is not null || !batch.IsQueued)
        {
            return file;
        }

        return await readAsync((batch.Location with { IsFailed = true }).Batch, cancellationToken).ConfigureAwait(false);
    }
}
