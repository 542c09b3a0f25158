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
    /// <summary>Examines the rollback of a path to a revision.</summary>
    public static TransactionSplits Find(History history, string path, Revision target)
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
                splits = changes.Count > 1 ? splits.Add(changes, path, target) : splits;
                changes.Clear();
            }
        }

        return splits;
    }

    /// <summary>
    /// Determines whether a change belongs to an application's data. No rollback restores an ephemeral file, so a transaction
    /// is not split by leaving one alone.
    /// </summary>
    private static bool ChangesData(HistoryRecord change)
    {
        if (ControlPaths.Contains(change.Path) || OrleansFiles.IsBookkeeping(change.Path))
        {
            return false;
        }

        if (change.File.IsPersistent && change.Previous.IsPersistent)
        {
            return !change.File.Value.Span.SequenceEqual(change.Previous.Value.Span);
        }

        return change.File.IsPersistent || change.Previous.IsPersistent;
    }

    private TransactionSplits Add(List<HistoryRecord> transaction, string path, Revision target)
    {
        var data = transaction.FindAll(ChangesData);
        var inside = data.FindAll(change => DoozerPath.IsAtOrBelow(change.Path, path));
        if (inside.Count == 0 || inside[^1].Revision <= target)
        {
            return this;
        }

        var parent = CommonParent ?? path;
        while (!data.TrueForAll(change => DoozerPath.IsAtOrBelow(change.Path, parent)))
        {
            parent = DoozerPath.Parent(parent);
        }

        var splits = parent == path ? this : this with { CommonParent = parent };
        return inside[0].Revision > target ? splits : splits with { BeforeTransaction = new(transaction[0].Revision.Value - 1) };
    }
}
