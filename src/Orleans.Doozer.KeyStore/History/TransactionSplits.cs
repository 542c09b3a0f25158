using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>The transactions of which a rollback would undo only a part, as far as the history proves that.</summary>
/// <param name="IsComplete">Whether the history has every transaction that the rollback undoes.</param>
/// <param name="BeforeTransaction">The revision before the transaction that the target divides within the path, or null.</param>
/// <param name="CommonParent">
/// The directory that contains all data of the undone transactions, or null if the path does. It is an ancestor of the path, so
/// it reveals no name to a caller who may read only that path.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TransactionSplits(bool IsComplete, Revision? BeforeTransaction = null, string? CommonParent = null)
{
    /// <summary>Examines the rollback of one path, or of several together, to a revision.</summary>
    public static TransactionSplits Find(History history, IReadOnlyList<string> paths, Revision target)
    {
        ArgumentNullException.ThrowIfNull(history);
        var end = history.LastTransactionEndBefore(target.Next);
        var splits = new TransactionSplits(IsComplete: end.Value > 0);
        var changes = new List<HistoryRecord>();
        foreach (var record in history.RecordsFrom(end.Next))
        {
            if (changes.Count > 0 && changes[^1].Revision.Next != record.Revision)
            {
                // The history was compacted during the scan.
                changes.Clear();
                splits = splits with { IsComplete = false };
            }

            changes.Add(record);
            if (!record.IsContinued)
            {
                splits = changes.Count > 1 ? splits.Add(changes, paths, target) : splits;
                changes.Clear();
            }
        }

        return splits;
    }

    /// <summary>
    /// Returns the revision before the transaction of which a copy of some files at a revision has only a part, or null if the
    /// history shows none. Unlike a rollback, a copy includes events and the providers' records.
    /// </summary>
    public static Revision? FindBeforePartialCopy(History history, Glob files, Revision revision)
    {
        ArgumentNullException.ThrowIfNull(history);
        ArgumentNullException.ThrowIfNull(files);
        var before = history.LastTransactionEndBefore(revision.Next);
        if (before == revision || before == default)
        {
            return null;
        }

        var hasPart = false;
        foreach (var record in history.RecordsFrom(before.Next))
        {
            var isCopied = record.Kind != DoozerEventKind.Nop && files.IsMatch(record.Path);
            if (isCopied && record.Revision > revision)
            {
                return hasPart ? before : null;
            }

            hasPart |= isCopied;
            if (!record.IsContinued)
            {
                break;
            }
        }

        return null;
    }

    /// <summary>
    /// Determines whether a change belongs to an application's data. No rollback restores a lease's file, so a transaction
    /// is not split by leaving one alone.
    /// </summary>
    private static bool ChangesData(HistoryRecord change)
    {
        if (ControlPaths.Contains(change.Path) || OrleansFiles.IsBookkeeping(change.Path))
        {
            return false;
        }

        return !change.KeepsValue && (IsData(change.File) || IsData(change.Previous));

        // The leader deletes unrelated files together when they expire.
        bool IsData(StoredFile file) => file.IsPersistent
            || (Expiry.Contains(file.Lease) && Expiry.TimeOf(file.Lease) > change.Stamp.TimeMs
                && !OrleansFiles.IsCleared(change.Path, file.Value.Span));
    }

    private static bool IsWithinOneGrain(string path) =>
        (OrleansFiles.FindOwner(path) ?? OrleansFiles.FindOwner(DoozerPath.Combine(path, "state"))) is not null;

    private TransactionSplits Add(List<HistoryRecord> transaction, IReadOnlyList<string> paths, Revision target)
    {
        var data = transaction.FindAll(ChangesData);
        var isInside = data.ToLookup(change => paths.Any(path => DoozerPath.IsAtOrBelow(change.Path, path)));
        var inside = isInside[true].ToList();
        if (inside.Count == 0 || inside[^1].Revision <= target)
        {
            return this;
        }

        // Commands such as 'doozer encrypt' write unrelated states together, but a grain writes one state at a time.
        var isRepair = paths.All(IsWithinOneGrain);
        var splits = this;
        foreach (var change in isInside[false].Where(change => !isRepair || OrleansFiles.FindOwner(change.Path) is null))
        {
            var parent = splits.CommonParent ?? paths[0];
            while (!DoozerPath.IsAtOrBelow(change.Path, parent) || !paths.All(path => DoozerPath.IsAtOrBelow(path, parent)))
            {
                parent = DoozerPath.Parent(parent);
            }

            splits = splits with { CommonParent = parent };
        }

        if (inside[0].Revision > target || (isRepair && inside.DistinctBy(change => change.Path).Count() == inside.Count))
        {
            return splits;
        }

        return splits with { BeforeTransaction = new(transaction[0].Revision.Value - 1) };
    }
}
