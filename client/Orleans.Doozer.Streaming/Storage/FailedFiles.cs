namespace Orleans.Doozer.Streaming;

/// <summary>Moves files to <c>failed</c>, and writes the <see cref="FailureRecord"/> of a failed or blocking batch.</summary>
internal sealed class FailedFiles(IDoozer doozer, StreamFiles files, StreamKeys keys, BatchDecoder decoder)
{
    // A batch has several records only if two readers have had its queue at once.
    private const int MaxEarlierRecords = 10;

    private readonly HandledList _handled = new(doozer, files, keys);

    /// <summary>Returns the transaction that moves a file, unless a key rotation has rewritten it meanwhile.</summary>
    public static DoozerTransaction CreateMove(StreamFiles files, DoozerEntry file, ReadOnlyMemory<byte>? record)
    {
        List<DoozerWrite> writes =
            [new(WriteKind.Delete, file.Path), new(WriteKind.Set, files.FailedPathOf(file.Path), file.Value)];
        if (record is { } value)
        {
            // A record can be larger than its batch, so it is appended, which gives it the ceiling of a publication.
            writes.Add(new(WriteKind.Append, files.ReasonsOf(file.Path), value));
        }

        return new([new(file.Path, CompareKind.At, file.Revision)], [.. writes], []);
    }

    /// <summary>Moves a file, and returns the revision, or null if the file has left its queue.</summary>
    public async Task<Revision?> MoveAsync(Move move, CancellationToken cancellationToken)
    {
        while (await doozer.GetAsync(move.Path, DoozerRead.Linearizable, cancellationToken).ConfigureAwait(false) is { } file)
        {
            if (!await _handled.TryAddAsync(file, move.Batch?.FindFinished() ?? [], cancellationToken).ConfigureAwait(false))
            {
                continue;
            }

            var record = CreateRecord(file, move.Batch?.Stream, move.Failures);
            var result = await CommitAsync(file, record, cancellationToken).ConfigureAwait(false);
            if (result.Succeeded)
            {
                return result.Revision;
            }
        }

        return null;
    }

    /// <summary>Replaces the record of a batch that blocks its stream, unless the batch has left its queue.</summary>
    public async Task RecordAsync(Blockage blockage, CancellationToken cancellationToken)
    {
        var path = blockage.Batch.Path;
        var directory = files.BlockagesOf(path);
        var earlier = await doozer.ReadPageAsync($"{directory}/*", null, MaxEarlierRecords, default, cancellationToken)
            .ConfigureAwait(false);
        List<DoozerWrite> writes = [.. earlier.Entries.Select(static record => new DoozerWrite(WriteKind.Delete, record.Path))];
        if (blockage.Failures.Count > 0
            && await doozer.GetAsync(path, DoozerRead.Linearizable, cancellationToken).ConfigureAwait(false) is { } file)
        {
            writes.Add(CreateBlockage(file, blockage));
        }

        if (writes.Count > 0)
        {
            await doozer.CommitAsync(new([], [.. writes], []), null, cancellationToken).ConfigureAwait(false);
        }
    }

    // A store that refuses a handler refuses appends too, so the record of that cause is short, and is written like grain state.
    private DoozerWrite CreateBlockage(DoozerEntry file, Blockage blockage)
    {
        var stream = blockage.Batch.Stream;
        if (blockage.Failures is [{ Cause: FailureCause.NoRoom } cause])
        {
            return new(WriteKind.Set, files.RoomRecordOf(file.Path), Encode(file, stream, [cause], events: null));
        }

        return new(WriteKind.Append, files.BlockagesOf(file.Path), CreateRecord(file, stream, blockage.Failures));
    }

    private ReadOnlyMemory<byte> CreateRecord(DoozerEntry file, StreamId? stream, IReadOnlyList<Failure> failures)
    {
        // The record of a file that was unreadable is plaintext, so it must not get the events if their key has arrived since.
        var events = stream is not null && decoder.TryRead(file, out var batch, out _) ? EventTexts.TryDescribe(batch) : null;
        return Encode(file, stream, failures, events);
    }

    // The record names the stream, and quotes the events and an exception, so it is as secret as the events.
    private ReadOnlyMemory<byte> Encode(
        DoozerEntry file, StreamId? stream, IReadOnlyList<Failure> failures, IReadOnlyList<EventText>? events)
    {
        var key = stream is { } id ? Failure.Shorten(id.GetKeyAsString()) : null;
        var record = new FailureRecord(
            stream?.GetNamespace(), key, file.Time, [.. failures.Take(FailureRecord.MaxFailures)], events);
        var isSecret = stream is not null && (keys.Encrypts || ValueCodec.IsEncrypted(file.Value.Span));
        return keys.Codec.Encode(file.Path, record.ToJson(), compress: false, isSecret);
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
