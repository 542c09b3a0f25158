using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Estimates the heap that a store's objects take on a 64-bit runtime. The estimates decide only what a node admits and retains,
/// never the result of a command, so they may differ between versions.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MemoryCost
{
    /// <summary>
    /// The memory of a revision in the history, apart from its command: the record, the replaced file and tree nodes, and the
    /// request that the next snapshot still holds.
    /// </summary>
    public const int RevisionBytes = 320;

    /// <summary>
    /// The additional memory of a revision that changed the versions: its <see cref="VersionTrail"/>, the update, and its part of
    /// the index nodes that the trail's table retains.
    /// </summary>
    internal const int TrailBytes = 512;

    /// <summary>The memory of a remembered request, with its part of the index.</summary>
    public const int RequestBytes = 72;

    // The header and padding of the content array, the revision and the stamp, and the entry in the directory.
    private const int FileBytes = 64;

    // The cell, and its entry in a segment of the archive.
    private const int CellBytes = 72;

    // The entry in the lease's set of files, and the header of its path string.
    private const int EphemeralBytes = 72;

    // The lease, its empty set of files, and its entries in the table and the leader's queue. Both of those double when they
    // are full, and hold their old and new arrays meanwhile.
    private const int LeaseBytes = 256;

    // The node with its two arrays, and the entry in the parent.
    private const int DirectoryBytes = 144;

    // An appended file's name is a revision, which the path of the write does not contain yet.
    private const string AppendedName = "/00000000000000000000";

    /// <summary>Returns the approximate memory of some files whose paths and values have the given size.</summary>
    public static long OfFiles(long files, long sizeBytes) => (files * FileBytes) + sizeBytes;

    /// <summary>Returns the most memory that the cells of such files can take in addition.</summary>
    public static long OfCells(long files, long sizeBytes) => Math.Min(files, sizeBytes / ValueCell.MinValueBytes) * CellBytes;

    /// <summary>Returns the memory of a file, or 0 for a missing one.</summary>
    internal static long OfFile(string path, StoredFile file) => file.Exists ? OfFile(path, file.Length, file.Lease) : 0;

    /// <summary>Returns the memory of a file that serves coordination, with a directory of its own, or 0 for another.</summary>
    internal static long OfCoordination(string path, StoredFile file) =>
        file.Exists && Coordination.Contains(path, file.Length, file.Lease) ? OfFile(path, file) + OfDirectory(path.Length) : 0;

    /// <summary>Returns the memory of a directory whose name has the given length.</summary>
    internal static long OfDirectory(int nameLength) => DirectoryBytes + nameLength;

    /// <summary>Returns the memory of the directories above a file that are missing from a tree.</summary>
    [MethodImpl(Compilation.HotInReplay)]
    internal static long OfMissingDirectories(NameMap? root, string path)
    {
        long bytes = 0;
        var directory = root;
        for (var start = 1; start < path.Length && path.IndexOf('/', start) is var slash and > 0; start = slash + 1)
        {
            directory = NameMap.Find(directory, path.AsSpan(start..slash)).Directory;
            bytes += directory is null ? OfDirectory(slash - start) : 0;
        }

        return bytes;
    }

    /// <summary>Returns an upper bound of a command's <see cref="Growth(StateMachine, Command)"/>, without a lookup.</summary>
    internal static long MaxGrowth(Command command) => Growth(root: null, versions: null, command);

    /// <summary>
    /// Returns by how much a command would enlarge a store's files and versions. The nodes' own writes, voter changes and
    /// purges count as 0, so that a full cluster can still get larger nodes or free memory.
    /// </summary>
    internal static long Growth(StateMachine machine, Command command) =>
        command.Request is null ? 0 : Growth(machine.Current.Root, machine.Current.Versions.Table, command);

    /// <summary>Determines whether a transaction adds more memory than its deletes and smaller values free.</summary>
    internal static bool Enlarges(StoreView view, DoozerTransaction transaction) =>
        NetGrowth.IsPositive(transaction, write => write.Path.Length == 0 ? 0 : Change(view.Root, view.Versions.Table, write));

    private static long Growth(NameMap? root, VersionTable? versions, Command command) =>
        Math.Max(Growth(root, versions, command.Transaction.Then), Growth(root, versions, command.Transaction.Else));

    private static long Growth(NameMap? root, VersionTable? versions, DoozerWrite[] writes)
    {
        long bytes = 0;
        foreach (var write in writes)
        {
            if (write.Kind is WriteKind.Nop or WriteKind.Delete || write.Path.Length == 0 || IsAlwaysAdmitted(write.Path))
            {
                continue;
            }

            // A write that frees memory offsets no other, because several writes may replace the same file.
            bytes += Math.Max(0, Change(root, versions, write));
        }

        return bytes;
    }

    private static long Change(NameMap? root, VersionTable? versions, DoozerWrite write)
    {
        var path = write.Kind == WriteKind.Append ? write.Path + AppendedName : write.Path;
        var replaced = FileTree.Find(root, path, out _).File;
        var version = Math.Min(OfVersion(path, replaced), versions?.RoomFor(path) ?? long.MaxValue);
        if (write.Kind == WriteKind.Delete)
        {
            return version - OfFile(path, replaced);
        }

        var added = OfFile(path, write.Value.Length, write.Lease) + OfMissingDirectories(root, path);
        return added + version - OfFile(path, replaced);
    }

    private static bool IsAlwaysAdmitted(string path) =>
        ControlRules.IsVoterSlot(path) || IsStandbyMark(path)
        || path is ControlPaths.PurgedVersions or ControlPaths.VersionedDirectories;

    // An operator writes this mark before emptying a voter's slot.
    private static bool IsStandbyMark(string path) =>
        path.EndsWith($"/{NodeFileNames.Standby}", StringComparison.Ordinal) && DoozerPath.IsAtOrBelow(path, ControlPaths.Nodes);

    // This is an upper bound, which assumes a new child and the longest author names.
    private static long OfVersion(string path, StoredFile replaced) =>
        VersionedChange.SizeOf(path, replaced.Length, 2 * AuthorName.MaxLength) + ChildVersions.OverheadOf(path);

    // The tree holds only a file's name, but the history may hold its whole path.
    private static long OfFile(string path, int valueLength, LeaseId lease)
    {
        long bytes = FileBytes + path.Length + valueLength;
        if (StoredFile.NeedsCell(valueLength, lease))
        {
            bytes += CellBytes;
        }

        if (!lease.IsNone)
        {
            return bytes + EphemeralBytes + (2L * path.Length);
        }

        return LeaseId.IsBelowDirectory(path) ? bytes + LeaseBytes : bytes;
    }
}
