using Orleans.Doozer.Operations.Writes;

namespace Orleans.Doozer.Operations.Rollback;

/// <summary>A file in the current state or in the state to return to.</summary>
internal sealed record RollbackFile(string Path, ReadOnlyMemory<byte> Value, Revision Revision, LeaseId Lease = default)
{
    /// <summary>Gets whether the file belongs to a lease's holder. A tombstone has a lease only so that it expires.</summary>
    public bool IsHeld => !Lease.IsNone && !Expiry.Contains(Lease) && !OrleansFiles.IsLeftByClear(Path, Value.Span);

    /// <summary>Gets whether the file is an application's data, which may have a deadline.</summary>
    public bool IsData => Lease.IsNone || (Expiry.Contains(Lease) && !OrleansFiles.IsLeftByClear(Path, Value.Span));

    /// <summary>Determines whether the file can be written again. The store refuses a deadline that has passed by then.</summary>
    public bool CanReturnAt(DateTimeOffset time) =>
        IsData && (Lease.IsNone || Expiry.FindTime(Lease) > time + TimeSpan.FromSeconds(1));
}

/// <summary>One write of a rollback.</summary>
/// <param name="Path">The file's path.</param>
/// <param name="Current">The file now, or null if the rollback creates it.</param>
/// <param name="Target">The file to restore, or null if the rollback deletes it.</param>
internal sealed record RollbackChange(string Path, RollbackFile? Current, RollbackFile? Target)
{
    /// <summary>
    /// Gets the condition that fails if the file was changed concurrently. For a file to create, it also holds while the path is
    /// a directory, or is below a file, that earlier writes of the rollback delete. If something else is in the way, the write
    /// itself fails (<see cref="RollbackPlan.IsConflict"/>).
    /// </summary>
    public DoozerCompare Condition =>
        Current is null ? new(Path, CompareKind.NotNewer, Revision.Missing) : new(Path, CompareKind.At, Current.Revision);

    /// <summary>Gets whether the write replaces an encrypted value with its earlier plaintext.</summary>
    public bool RestoresPlaintext =>
        Current is not null && Target is not null && PlaintextRule.IsViolated(Current.Value.Span, Target.Value.Span);

    public DoozerWrite Write => Target is null ? new(WriteKind.Delete, Path) : new(WriteKind.Set, Path, Target.Value, Target.Lease);
}

/// <summary>The writes that return some files to an earlier state, for the CLI, the web UI and the HTTP API alike.</summary>
/// <param name="Changes">The writes. Deletions come first, so that a file can replace a directory, and the reverse.</param>
/// <param name="Blocked">The writes that are omitted, because the file of a lease is in their place.</param>
internal sealed record RollbackPlan(IReadOnlyList<RollbackChange> Changes, IReadOnlyList<RollbackChange> Blocked)
{
    /// <summary>The most files in one transaction. Each needs a condition and a write.</summary>
    public const int FilesPerTransaction = DoozerTransaction.MaxParts / 2;

    /// <summary>Gets whether changes of Orleans' membership tables are omitted.</summary>
    public bool SkipsMembership { get; private init; }

    /// <summary>Gets whether changes of queued or failed stream events are omitted.</summary>
    public bool SkipsStreams { get; private init; }

    /// <summary>Returns the patterns that together match a path and everything below it.</summary>
    public static string[] PatternsOf(string path) =>
        path == DoozerPath.Root ? [Glob.Everything.Pattern] : [path, DoozerPath.Combine(path, "**")];

    /// <summary>
    /// Compares two states of the same paths. Control files, fences and the files of leases are left alone. A file that had a
    /// lease, or whose deadline has passed, counts as missing. Any other expiring file returns with its deadline. A tombstone can
    /// be replaced.
    /// Membership tables change only if <paramref name="path"/> names them, because a silo stops if its table goes back in time.
    /// The same holds for stream events, because a rollback deletes undelivered ones and repeats delivered ones.
    /// </summary>
    public static RollbackPlan Create(
        string path, IEnumerable<RollbackFile> current, IEnumerable<RollbackFile> target, DateTimeOffset time)
    {
        var now = ByPath(current);

        // The caller's clock may be wrong, so it does not decide about a file that is unchanged.
        var then = ByPath(target.Where(
            file => file.CanReturnAt(time) || (file.IsData && now.GetValueOrDefault(file.Path)?.Revision == file.Revision)));
        var ephemeral = now.Values.Where(file => file.IsHeld).Select(file => file.Path).ToHashSet(StringComparer.Ordinal);
        var occupied = ephemeral.SelectMany(SelfAndAncestors).ToHashSet(StringComparer.Ordinal);
        var changes = now.Values
            .Where(file => file.IsData && !then.ContainsKey(file.Path))
            .Select(file => new RollbackChange(file.Path, file, null))
            .ToList();
        var blocked = new List<RollbackChange>();
        foreach (var file in then.Values)
        {
            var existing = now.GetValueOrDefault(file.Path);
            if (occupied.Contains(file.Path) || SelfAndAncestors(file.Path).Any(ephemeral.Contains))
            {
                blocked.Add(new(file.Path, existing, file));
            }
            else if (existing?.Lease != file.Lease || !existing.Value.Span.SequenceEqual(file.Value.Span))
            {
                changes.Add(new(file.Path, existing, file));
            }
        }

        var skipsMembership = Skip(OrleansFiles.Membership, change => OrleansFiles.IsInMembershipTable(change.Path));
        var skipsStreams = Skip(OrleansFiles.Streams, change => DoozerPath.IsAtOrBelow(change.Path, OrleansFiles.Streams));
        return new(changes, blocked) { SkipsMembership = skipsMembership, SkipsStreams = skipsStreams };

        bool Skip(string directory, Predicate<RollbackChange> isProtected) =>
            !DoozerPath.IsAtOrBelow(path, directory) && changes.RemoveAll(isProtected) + blocked.RemoveAll(isProtected) > 0;
    }

    /// <summary>Determines whether a transaction of a plan failed because the files are not as the plan expected.</summary>
    public static bool IsConflict(DoozerErrorCode error) =>
        error is DoozerErrorCode.RevisionMismatch or DoozerErrorCode.IsDirectory or DoozerErrorCode.NotDirectory;

    /// <summary>
    /// Divides the changes into as few transactions as the limits allow. The caller commits them in order, and stops at the first
    /// that fails. A new plan then contains only the remaining changes.
    /// </summary>
    /// <param name="maxBytes">The nodes' <c>MaxValueBytes</c>.</param>
    public IReadOnlyList<DoozerTransaction> ToTransactions(long maxBytes)
    {
        var batches = new List<List<RollbackChange>>();
        long bytes = 0;
        foreach (var change in Changes)
        {
            // Long paths would exceed the room that a frame has beyond the value limit. The condition repeats the path.
            var size = change.Write.Value.Length + (2L * change.Path.Length);
            if (batches.Count == 0 || batches[^1].Count == FilesPerTransaction || bytes + size > maxBytes)
            {
                batches.Add([]);
                bytes = 0;
            }

            batches[^1].Add(change);
            bytes += size;
        }

        return batches.ConvertAll(batch => new DoozerTransaction(
            [.. batch.Select(change => change.Condition)], [.. batch.Select(change => change.Write)], []));
    }

    private static SortedDictionary<string, RollbackFile> ByPath(IEnumerable<RollbackFile> files) => new(
        files.Where(file => !ControlPaths.Contains(file.Path) && !OrleansFiles.IsFence(file.Path))
            .ToDictionary(file => file.Path, StringComparer.Ordinal),
        StringComparer.Ordinal);

    private static IEnumerable<string> SelfAndAncestors(string path)
    {
        for (; path != DoozerPath.Root; path = DoozerPath.Parent(path))
        {
            yield return path;
        }
    }
}
