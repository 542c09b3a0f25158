using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>The rules for writes, as functions from a view and what is asked for to the change that it makes. Those for single files are Doozer's
/// (its store/node.go).</summary>
internal static class CommandRules
{
    /// <summary>Whether all conditions hold.</summary>
    public static bool Hold(StoreView view, DoozerCompare[] compares)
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

    /// <summary>Judges a write; a refused one changes nothing.</summary>
    /// <param name="view">The state before.</param>
    /// <param name="write">What to do.</param>
    /// <param name="slot">The slot of the command.</param>
    /// <param name="leases">The leases before the command.</param>
    /// <param name="command">The command that contains the write.</param>
    /// <param name="stamp">When, and by whom.</param>
    /// <param name="record">The change; null when it is refused.</param>
    public static DoozerErrorCode Judge(
        StoreView view, DoozerWrite write, Slot slot, LeaseTable leases, Command command, Stamp stamp, out HistoryRecord? record)
    {
        record = null;
        var revision = view.Revision.Next;
        if (write.Kind == WriteKind.Nop)
        {
            record = new FilelessRecord(DoozerEventKind.Nop, DoozerPath.Root, default, revision, slot, stamp);
            return DoozerErrorCode.None;
        }

        // The length is a constant here, whatever a node's configuration says: all nodes must come to the same result.
        var path = write.Kind == WriteKind.Append ? DoozerWrite.AppendedPath(write.Path, revision) : write.Path;
        if (!DoozerPath.IsValid(path))
        {
            return DoozerErrorCode.BadPath;
        }

        var item = FileTree.Find(view.Root, path, out var key, out var belowFile);
        var error = CheckTree(write, path, item, belowFile);
        if (error == DoozerErrorCode.None && !command.IsLegacy)
        {
            error = write.Kind == WriteKind.Delete ? DoozerErrorCode.None : LeaseRules.Check(view, write, path, leases);
            error = error == DoozerErrorCode.None
                ? ControlRules.Check(view, write, path, byNode: command.Request is null) : error;
        }

        if (error == DoozerErrorCode.None)
        {
            // A rewritten file keeps its path's text, so the history of a busy file holds it once.
            record = write.Kind == WriteKind.Delete
                ? new FilelessRecord(DoozerEventKind.Delete, key ?? path, StoredFile.From(item), revision, slot, stamp)
                : new HistoryRecord(DoozerEventKind.Set, key ?? path, new(write.Value.Span, revision, write.Lease, stamp), StoredFile.From(item), revision, slot);
        }

        return error;
    }

    private static bool Holds(StoreView view, DoozerCompare compare)
    {
        if (!DoozerPath.IsValid(compare.Path))
        {
            // Of a write with a bad path that is the answer, as in Doozer.
            return compare.Kind == CompareKind.NotNewer;
        }

        var item = FileTree.Find(view.Root, compare.Path, out _, out var belowFile);
        var file = StoredFile.From(item);
        var revision = item is NameMap || compare.Path == DoozerPath.Root ? Revision.Directory : file.Revision;
        return compare.Kind switch
        {
            // What lies below a file cannot be written anyway, and Doozer says so first.
            CompareKind.NotNewer => belowFile || compare.Revision >= revision,
            CompareKind.At => compare.Revision == revision,
            CompareKind.Exists => file.Exists,
            CompareKind.Value => file.Exists && file.Value.Span.SequenceEqual(compare.Value.Span),
            _ => file.Exists && file.Lease == compare.Lease,
        };
    }

    private static DoozerErrorCode CheckTree(DoozerWrite write, string path, object? item, bool belowFile)
    {
        if (write.Kind == WriteKind.Delete)
        {
            // Below a file there is nothing, and deleting nothing succeeds. Doozer then destroyed the file that was in the way; that is a bug which
            // we do not keep.
            return IsDirectory() ? DoozerErrorCode.IsDirectory : DoozerErrorCode.None;
        }

        return belowFile ? DoozerErrorCode.NotDirectory
            : IsDirectory() ? DoozerErrorCode.IsDirectory
            : DoozerErrorCode.None;

        bool IsDirectory() => item is NameMap || path == DoozerPath.Root;
    }
}
