using System.Runtime.CompilerServices;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The rules for writes, as functions from a view and a write to the resulting change. The rules for single files are Doozer's
/// (store/node.go).
/// </summary>
internal static class CommandRules
{
    /// <summary>Whether all conditions hold.</summary>
    public static bool AllHold(StoreView view, DoozerCompare[] compares)
    {
        foreach (var compare in compares)
        {
            if (!Holds(view, compare))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Validates a write against the view and the leases that precede it. <paramref name="record"/> is the resulting change, or
    /// null if the write is rejected.
    /// </summary>
    [MethodImpl(Compilation.HotInReplay)]
    public static DoozerErrorCode Evaluate(
        StoreView view, DoozerWrite write, Slot slot, LeaseTable leases, Command command, Stamp stamp, out HistoryRecord? record)
    {
        record = null;
        var revision = view.Revision.Next;
        if (write.Kind == WriteKind.Nop)
        {
            record = new FilelessRecord(DoozerEventKind.Nop, DoozerPath.Root, default, revision, slot, stamp);
            return DoozerErrorCode.None;
        }

        // The length limit is a constant, regardless of a node's configuration, because all nodes must reach the same result.
        var path = write.Kind == WriteKind.Append ? DoozerWrite.AppendedPath(write.Path, revision) : write.Path;
        if (!DoozerPath.IsValid(path))
        {
            return DoozerErrorCode.BadPath;
        }

        var entry = FileTree.Find(view.Root, path, out var belowFile);
        var error = CheckTree(write, path, entry, belowFile);
        var isAddition = write.Kind == WriteKind.Add;
        if (error == DoozerErrorCode.None && isAddition)
        {
            // The values of control files are validated before they are proposed, when a sum is not known yet.
            var sum = CounterFile.TryAdd(entry.File.Exists ? entry.File.Value.Span : "0"u8, write.Value.Span);
            if (sum is null || ControlPaths.Contains(path))
            {
                return DoozerErrorCode.BadCounter;
            }

            write = write with { Kind = WriteKind.Set, Value = sum };
        }

        if (error == DoozerErrorCode.None && !command.IsLegacy)
        {
            var byNode = command.Request is null;
            error = write.Kind == WriteKind.Delete
                ? LeaseRules.CheckDelete(write, byNode, stamp.TimeMs)
                : LeaseRules.Check(view, ref write, path, leases, stamp.TimeMs);
            if (error == DoozerErrorCode.None)
            {
                error = ControlRules.Check(view, write, path, byNode);
            }
        }

        if (error == DoozerErrorCode.None)
        {
            var lease = isAddition ? LeaseRules.AfterAddition(view, entry.File.Lease, write.Lease) : write.Lease;
            record = write.Kind == WriteKind.Delete
                ? new FilelessRecord(DoozerEventKind.Delete, path, entry.File, revision, slot, stamp)
                : new HistoryRecord(
                    DoozerEventKind.Set,
                    path,
                    new(write.Value.Span, revision, lease, stamp),
                    entry.File,
                    revision,
                    slot);
        }

        return error;
    }

    [MethodImpl(Compilation.HotInReplay)]
    private static bool Holds(StoreView view, DoozerCompare compare)
    {
        if (!DoozerPath.IsValid(compare.Path))
        {
            // The condition passes so that the write reports the bad path, as in Doozer.
            return compare.Kind == CompareKind.NotNewer;
        }

        var entry = FileTree.Find(view.Root, compare.Path, out var belowFile);
        var file = entry.File;
        var revision = entry.Directory is not null || compare.Path == DoozerPath.Root ? Revision.Directory : file.Revision;
        return compare.Kind switch
        {
            // A path below a file cannot be written anyway, and Doozer reports that error first.
            CompareKind.NotNewer => belowFile || compare.Revision >= revision,
            CompareKind.At => compare.Revision == revision,
            CompareKind.Exists => file.Exists,
            CompareKind.Value => file.Exists && file.Value.Span.SequenceEqual(compare.Value.Span),
            _ => file.Exists && file.Lease == compare.Lease,
        };
    }

    private static DoozerErrorCode CheckTree(DoozerWrite write, string path, TreeEntry entry, bool belowFile)
    {
        if (write.Kind == WriteKind.Delete)
        {
            // Nothing exists below a file, and deleting a missing file succeeds. The original Doozer also destroyed the file at
            // the parent path; that bug is not reproduced.
            return IsDirectory() ? DoozerErrorCode.IsDirectory : DoozerErrorCode.None;
        }

        return belowFile ? DoozerErrorCode.NotDirectory
            : IsDirectory() ? DoozerErrorCode.IsDirectory
            : DoozerErrorCode.None;

        bool IsDirectory() => entry.Directory is not null || path == DoozerPath.Root;
    }
}
