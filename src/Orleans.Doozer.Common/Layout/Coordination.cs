namespace Orleans.Doozer;

/// <summary>How far a transaction may exceed a limit that data has reached, in ascending order.</summary>
internal enum WritePriority
{
    /// <summary>Ordinary files, to which every limit applies.</summary>
    Data,

    /// <summary>
    /// Grants a lease, takes a lock, claims or schedules a job, registers a service, or changes an application's membership.
    /// It may use a reserve.
    /// </summary>
    Acquisition,

    /// <summary>Completes a job, or administers tokens or nodes. It may use more of the reserve than an acquisition.</summary>
    Completion,

    /// <summary>Leaves no file behind: it deletes files, revokes a lease or releases a lock. No size limit applies.</summary>
    Release,
}

/// <summary>
/// Distinguishes coordination from data by the files that a transaction writes, so that older clients benefit too. A client
/// can imitate these writes, so each reserve needs a bound. The result decides only admission, and may differ between versions.
/// </summary>
internal static class Coordination
{
    private const int MaxValueBytes = 4 << 10;
    private const int MaxStateBytes = 64 << 10;

    // The deepest files are /lock/NAME/shared/NUMBER and /orleans/CLUSTER/silo/ADDRESS.
    private const int MaxDepth = 4;

    private static readonly string[] EphemeralDirectories =
        [LockFile.Locks, LockFile.Semaphores, LockFile.Leaders, ServiceFiles.Root, JobFiles.Directory];

    private static readonly string[] AdministrativeDirectories =
        [ControlPaths.Root + "/access", ControlPaths.Root + "/access-keys", ControlPaths.TokenLimits, ControlPaths.Nodes,
            ControlPaths.Voters, ControlPaths.Root + "/versions"];

    private static readonly string[] AllDirectories =
        [ControlPaths.Leases, OrleansFiles.Membership, .. EphemeralDirectories, .. AdministrativeDirectories];

    /// <summary>Gets the directories that contain every file for which <see cref="Contains"/> is true.</summary>
    public static IReadOnlyList<string> Directories => AllDirectories;

    /// <summary>Determines whether a path is in one of the <see cref="Directories"/>.</summary>
    public static bool Covers(string path) => IsWithin(path, AllDirectories);

    public static bool IsMembership(string path) => DoozerPath.IsAtOrBelow(path, OrleansFiles.Membership);

    /// <summary>Determines whether a transaction can write or delete a file that is neither coordination nor in /ctl.</summary>
    public static bool ChangesData(DoozerTransaction transaction) =>
        ChangesData(transaction.Then) || ChangesData(transaction.Else);

    /// <summary>Returns the lowest priority of a transaction's writes. Either branch may run, so both count.</summary>
    public static WritePriority PriorityOf(DoozerTransaction transaction) =>
        Min(PriorityOf(transaction.Then), PriorityOf(transaction.Else));

    /// <summary>Determines whether a file serves coordination, and so may take memory from the reserve.</summary>
    public static bool Contains(string path, int valueLength, LeaseId lease)
    {
        if (!lease.IsNone)
        {
            return IsWithin(path, EphemeralDirectories) && IsSmall(path, valueLength, MaxValueBytes);
        }

        if (LeaseId.IsBelowDirectory(path) || IsMembership(path))
        {
            return IsSmall(path, valueLength, MaxValueBytes);
        }

        if (!ControlPaths.Contains(path))
        {
            return IsJobState(path) && IsSmall(path, valueLength, MaxStateBytes);
        }

        return IsWithin(path, AdministrativeDirectories) && IsSmall(path, valueLength, MaxStateBytes);
    }

    private static bool ChangesData(DoozerWrite[] writes)
    {
        for (var i = 0; i < writes.Length; i++)
        {
            var write = writes[i];
            if (write.Kind == WriteKind.Nop || ControlPaths.Contains(write.Path))
            {
                continue;
            }

            if (!Covers(write.Path) || PriorityOf(write, writes.AsSpan(i + 1)) == WritePriority.Data)
            {
                return true;
            }
        }

        return false;
    }

    private static WritePriority PriorityOf(DoozerWrite[] writes)
    {
        var lowest = WritePriority.Release;
        for (var i = 0; i < writes.Length && lowest != WritePriority.Data; i++)
        {
            lowest = Min(lowest, PriorityOf(writes[i], writes.AsSpan(i + 1)));
        }

        return lowest;
    }

    private static WritePriority PriorityOf(DoozerWrite write, ReadOnlySpan<DoozerWrite> later)
    {
        if (write.Kind is WriteKind.Delete or WriteKind.Nop)
        {
            return WritePriority.Release;
        }

        var path = write.Kind == WriteKind.Append ? DoozerWrite.AppendedPath(write.Path, default) : write.Path;
        var isReleaseMark = write.Kind == WriteKind.Set && write.Value.Span.SequenceEqual(LockQueueFiles.Released.Span);
        if (isReleaseMark && BeginsWithDeletion(later, path))
        {
            return WritePriority.Release;
        }

        if (!Contains(path, write.Value.Length, write.Lease))
        {
            return WritePriority.Data;
        }

        var completesJob = IsJobState(path) && BeginsWithDeletion(later, JobFiles.ClaimOf(JobFiles.Find(path)!.Value.Name));
        return completesJob || IsWithin(path, AdministrativeDirectories) ? WritePriority.Completion : WritePriority.Acquisition;
    }

    private static bool BeginsWithDeletion(ReadOnlySpan<DoozerWrite> writes, string path) =>
        writes is [{ Kind: WriteKind.Delete } first, ..] && first.Path == path;

    private static bool IsJobState(string path) =>
        DoozerPath.IsAtOrBelow(path, JobFiles.Directory) && JobFiles.Find(path) is { IsState: true };

    private static bool IsSmall(string path, int valueLength, int maxBytes) =>
        valueLength <= maxBytes && path.AsSpan().Count('/') <= MaxDepth;

    private static bool IsWithin(string path, string[] directories)
    {
        foreach (var directory in directories)
        {
            if (DoozerPath.IsAtOrBelow(path, directory))
            {
                return true;
            }
        }

        return false;
    }

    private static WritePriority Min(WritePriority left, WritePriority right) => (WritePriority)Math.Min((int)left, (int)right);
}
