using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Determines whether a rollback may return a unique value to a grain, although another grain has taken it since. A node cannot
/// compute the application's keys, but each write that takes or gives up a value also writes a fence.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UniqueKeyRisk
{
    /// <summary>Examines the rollback of some paths to a revision.</summary>
    public static bool Exists(History history, StoreView view, IReadOnlyList<string> paths, Revision target)
    {
        ArgumentNullException.ThrowIfNull(history);
        ArgumentNullException.ThrowIfNull(view);
        var storages = ListKeyedStorages(view).Where(storage => paths.Any(path => Overlap(storage, path))).ToList();
        if (storages.Count == 0)
        {
            return false;
        }

        if (storages.Any(storage => view.Stat(OrleansFiles.RepairFence(storage)).Revision > target))
        {
            return true;
        }

        var hasFence = false;
        var next = Revision.Max(history.LastTransactionEndBefore(target.Next), new(history.Oldest.Value - 1)).Next;
        if (next > target.Next)
        {
            // The versions do not show which writes had a fence.
            return true;
        }

        foreach (var change in history.RecordsFrom(next))
        {
            if (change.Revision != next)
            {
                // The history was compacted during the scan.
                return true;
            }

            next = next.Next;

            // A state is the last write of its transaction, and a clear gives up its values without a fence.
            hasFence |= OrleansFiles.IsFence(change.Path);
            if (change.Revision > target && (hasFence || IsClear(change)) && IsUndone(change.Path))
            {
                return true;
            }

            hasFence &= change.IsContinued;
        }

        return false;

        bool IsUndone(string file) => OrleansFiles.FindStorage(file) is { } storage
            && storages.Contains(storage)
            && paths.Any(path => DoozerPath.IsAtOrBelow(file, path));
    }

    private static bool IsClear(HistoryRecord change) => change.Previous.IsPersistent && !change.File.IsPersistent;

    private static bool Overlap(string first, string second) =>
        DoozerPath.IsAtOrBelow(first, second) || DoozerPath.IsAtOrBelow(second, first);

    private static IEnumerable<string> ListKeyedStorages(StoreView view)
    {
        return ListChildren(OrleansFiles.States).SelectMany(ListChildren)
            .Where(storage => view.Stat(OrleansFiles.FenceDirectory(storage)).IsDirectory);

        IEnumerable<string> ListChildren(string directory) =>
            view.List(directory, after: null, int.MaxValue).Names.Select(name => DoozerPath.Combine(directory, name));
    }
}
