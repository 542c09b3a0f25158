namespace Orleans.Doozer.Streaming;

/// <summary>Moves files to <c>failed</c>, and keeps a <see cref="FailureRecord"/> for as long as each stays there.</summary>
internal sealed class FailedFiles(IDoozer doozer, StreamFiles files, StreamKeys keys)
{
    private const int PageFiles = 500;

    /// <summary>Returns the transaction that moves a file, unless a key rotation has rewritten it meanwhile.</summary>
    public static DoozerTransaction CreateMove(StreamFiles files, DoozerEntry file, ReadOnlyMemory<byte>? record)
    {
        List<DoozerWrite> writes =
            [new(WriteKind.Delete, file.Path), new(WriteKind.Set, files.FailedPathOf(file.Path), file.Value)];
        if (record is { } value)
        {
            // A record can be larger than its batch. The nodes reject appends at 80%, which keeps the rest for grain state.
            writes.Add(new(WriteKind.Append, files.ReasonsOf(file.Path), value));
        }

        return new([new(file.Path, CompareKind.At, file.Revision)], [.. writes], []);
    }

    /// <summary>Moves a file, and returns the revision, or null if the file has left its queue.</summary>
    public async Task<Revision?> MoveAsync(Move move, CancellationToken cancellationToken)
    {
        while (await doozer.GetAsync(move.Path, DoozerRead.Linearizable, cancellationToken).ConfigureAwait(false) is { } file)
        {
            var result = await CommitAsync(file, CreateRecord(move, file), cancellationToken).ConfigureAwait(false);
            if (result.Succeeded)
            {
                return result.Revision;
            }
        }

        return null;
    }

    /// <summary>Deletes the records of the batches that an operator has deleted or queued again.</summary>
    public async Task DeleteOrphanedRecordsAsync(CancellationToken cancellationToken)
    {
        for (var queue = 0; queue < StreamFiles.QueueCount; queue++)
        {
            // Each failed file has one directory, so the records need not be read while the numbers agree.
            var records = await doozer.StatAsync($"{files.Reasons}/{queue}", default, cancellationToken).ConfigureAwait(false);
            if (!records.IsDirectory)
            {
                continue;
            }

            var failed = await doozer.StatAsync(files.FailedOf(queue), default, cancellationToken).ConfigureAwait(false);
            if (!failed.IsDirectory || failed.Length < records.Length)
            {
                await DeleteOrphanedRecordsAsync(queue, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task DeleteOrphanedRecordsAsync(int queue, CancellationToken cancellationToken)
    {
        string? after = null;
        DoozerPage page;
        do
        {
            page = await doozer.ReadPageAsync($"{files.Reasons}/{queue}/*/*", after, PageFiles, default, cancellationToken)
                .ConfigureAwait(false);
            await Parallel.ForEachAsync(page.Entries, cancellationToken, DeleteIfOrphanedAsync).ConfigureAwait(false);
            after = page.Entries.LastOrDefault()?.Path;
        }
        while (page.HasMore);
    }

    private async ValueTask DeleteIfOrphanedAsync(DoozerEntry record, CancellationToken cancellationToken)
    {
        var failed = files.FailedPathOfRecord(record.Path);
        if (!(await doozer.StatAsync(failed, default, cancellationToken).ConfigureAwait(false)).Exists)
        {
            await doozer.Transaction().Delete(record.Path).CommitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    // The record names the stream and quotes an exception, so it is as secret as the events.
    private ReadOnlyMemory<byte> CreateRecord(Move move, DoozerEntry file)
    {
        var isSecret = move.Batch is not null && (keys.Encrypts || ValueCodec.IsEncrypted(file.Value.Span));
        var stream = move.Batch?.Stream;
        var key = stream is { } id ? Failure.Shorten(id.GetKeyAsString()) : null;
        var record = new FailureRecord(stream?.GetNamespace(), key, file.Time, [.. move.Failures.Take(FailureRecord.MaxFailures)]);
        return keys.Codec.Encode(move.Path, record.ToJson(), compress: false, isSecret);
    }

    private async Task<TransactionResult> CommitAsync(
        DoozerEntry file, ReadOnlyMemory<byte> record, CancellationToken cancellationToken)
    {
        try
        {
            return await doozer.CommitAsync(CreateMove(files, file, record), null, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded)
        {
            // The stream must continue in a nearly full store too. The log still has the reason.
            return await doozer.CommitAsync(CreateMove(files, file, null), null, cancellationToken).ConfigureAwait(false);
        }
    }
}
