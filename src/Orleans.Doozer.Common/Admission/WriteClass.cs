namespace Orleans.Doozer;

/// <summary>The purpose of a transaction, in ascending order of its <see cref="Ceiling"/>.</summary>
internal enum WriteClass
{
    /// <summary>Adds a publisher's events, of which some are delayed.</summary>
    DelayedPublication,

    /// <summary>Adds a publisher's events, or the record of a failure.</summary>
    Publication,

    /// <summary>Adds events, of which some are delayed, while a subscriber handles a queued batch.</summary>
    DelayedHandlerPublication,

    /// <summary>Adds events while a subscriber handles a queued batch.</summary>
    HandlerPublication,

    /// <summary>Marks a grain's state as cleared.</summary>
    Tombstone,

    /// <summary>Records the progress of a queued batch: marks an event as applied, or moves the batch to <c>failed</c>.</summary>
    Mark,

    /// <summary>Writes ordinary files, such as grain state.</summary>
    Data,

    /// <summary>Grants a lease, takes a lock, claims or schedules a job, registers a service, or changes a membership.</summary>
    Acquisition,

    /// <summary>Completes a job, or administers tokens or nodes.</summary>
    Completion,

    /// <summary>Leaves no file behind: it deletes files, revokes a lease or releases a lock.</summary>
    Release,
}

/// <summary>
/// Classifies a transaction by the files that it names, so that it needs no help from the client. A client can imitate any class,
/// so each reserve needs a bound. The result decides only admission, and may differ between versions.
/// </summary>
internal static class WriteClasses
{
    /// <summary>Returns the lowest class of a transaction's writes. Either branch may run, so both count.</summary>
    public static WriteClass Of(DoozerTransaction transaction) =>
        Min(Of(transaction.Then, transaction.If), Of(transaction.Else, []));

    /// <summary>Determines whether a transaction can write or delete a file that is neither coordination nor in /ctl.</summary>
    public static bool ChangesData(DoozerTransaction transaction) =>
        ChangesData(transaction.Then) || ChangesData(transaction.Else);

    private static bool ChangesData(DoozerWrite[] writes)
    {
        for (var i = 0; i < writes.Length; i++)
        {
            var write = writes[i];
            if (write.Kind == WriteKind.Nop || ControlPaths.Contains(write.Path))
            {
                continue;
            }

            if (!Coordination.Covers(write.Path) || Of(write, writes.AsSpan(i + 1), []) == WriteClass.Data)
            {
                return true;
            }
        }

        return false;
    }

    private static WriteClass Of(DoozerWrite[] writes, DoozerCompare[] conditions)
    {
        var lowest = WriteClass.Release;
        for (var i = 0; i < writes.Length && lowest != WriteClass.DelayedPublication; i++)
        {
            lowest = Min(lowest, Of(writes[i], writes.AsSpan(i + 1), conditions));
        }

        return lowest;
    }

    private static WriteClass Of(DoozerWrite write, ReadOnlySpan<DoozerWrite> later, DoozerCompare[] conditions)
    {
        if (write.Kind is WriteKind.Delete or WriteKind.Nop)
        {
            return WriteClass.Release;
        }

        var path = write.Kind == WriteKind.Append ? DoozerWrite.AppendedPath(write.Path, default) : write.Path;
        var isReleaseMark = write.Kind == WriteKind.Set && write.Value.Span.SequenceEqual(LockQueueFiles.Released.Span);
        if (isReleaseMark && BeginsWithDeletion(later, path))
        {
            return WriteClass.Release;
        }

        if (DoozerPath.IsAtOrBelow(path, OrleansFiles.Streams))
        {
            return OfStreamFile(write.Kind, path, Array.Exists(conditions, RequiresQueuedBatch));
        }

        if (!write.Lease.IsNone && OrleansFiles.IsCleared(path, write.Value.Span))
        {
            return WriteClass.Tombstone;
        }

        if (!Coordination.Contains(path, write.Value.Length, write.Lease))
        {
            return WriteClass.Data;
        }

        var completesJob = Coordination.IsJobState(path)
            && BeginsWithDeletion(later, JobFiles.ClaimOf(JobFiles.Find(path)!.Value.Name));
        return completesJob || Coordination.IsAdministrative(path) ? WriteClass.Completion : WriteClass.Acquisition;
    }

    // A write that requires a queued batch helps to finish events which the store has already accepted.
    private static WriteClass OfStreamFile(WriteKind kind, string path, bool requiresQueuedBatch)
    {
        if (kind == WriteKind.Append && DelayedBatches.TakesRoom(path))
        {
            return requiresQueuedBatch ? WriteClass.DelayedHandlerPublication : WriteClass.DelayedPublication;
        }

        var isQueued = StreamPath.IsQueued(path);
        if (kind == WriteKind.Append)
        {
            return isQueued && requiresQueuedBatch ? WriteClass.HandlerPublication : WriteClass.Publication;
        }

        return requiresQueuedBatch && !isQueued ? WriteClass.Mark : WriteClass.Data;
    }

    private static bool RequiresQueuedBatch(DoozerCompare condition) =>
        condition is { Kind: CompareKind.Exists } or { Kind: CompareKind.At, Revision.IsFile: true }
        && StreamPath.IsQueued(condition.Path);

    private static bool BeginsWithDeletion(ReadOnlySpan<DoozerWrite> writes, string path) =>
        writes is [{ Kind: WriteKind.Delete } first, ..] && first.Path == path;

    private static WriteClass Min(WriteClass left, WriteClass right) => (WriteClass)Math.Min((int)left, (int)right);
}
