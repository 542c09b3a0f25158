namespace Orleans.Doozer;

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
    public const string RetryWarning =
        "A retried batch is a new event: subscribers that have already handled it get it again, after newer events, and may apply "
        + "it twice.";

    // The values of a transaction count against MaxValueBytes together. A larger batch gets a transaction of its own.
    private const int MaxGroupBytes = 64 << 10;

    // The silos delete any further records.
    private const int MaxRecords = 4;

    /// <summary>Gets the batches that were retried or discarded so far, which remains valid after an exception.</summary>
    public List<SelectedBatch> Done { get; } = [];

    /// <summary>Gets the batches that a silo or another operator had removed since they were listed.</summary>
    public List<SelectedBatch> Gone { get; } = [];

    /// <summary>Appends failed batches to their queues, in the given order.</summary>
    public Task RetryAsync(IEnumerable<SelectedBatch> batches, CancellationToken cancellationToken) =>
        RunAsync(batches, isRetry: true, cancellationToken);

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
            var ownParts = (isRetry ? 3 : 2) + Math.Min(selected.Batch.Records.Count, MaxRecords);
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

    private static DoozerTransaction CreateTransaction(List<SelectedBatch> group, DoozerEntry?[] files, bool isRetry)
    {
        List<DoozerCompare> conditions = [];
        List<DoozerWrite> writes = [];
        for (var index = 0; index < group.Count; index++)
        {
            var (stream, batch) = group[index];
            var file = files[index]!;
            conditions.Add(new(file.Path, CompareKind.At, file.Revision));
            writes.Add(new(WriteKind.Delete, file.Path));
            writes.AddRange(batch.Records.Take(MaxRecords).Select(static record => new DoozerWrite(WriteKind.Delete, record)));
            if (isRetry)
            {
                writes.Add(new(WriteKind.Append, stream.Files.QueueOf(batch.Location.Queue), file.Value));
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
                // A key rotation has rewritten a file, or a batch has left its place.
                files = await ReadAllAsync(group, cancellationToken).ConfigureAwait(false);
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
        if (file is not null || batch.IsFailed)
        {
            return file;
        }

        return await readAsync((batch.Location with { IsFailed = true }).Batch, cancellationToken).ConfigureAwait(false);
    }
}
