using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Judges the rows that a node's own snapshot may cover. Usually the node applied them, and retained them for a peer. If it
/// crashed between copying a snapshot and truncating its log, they can be losing votes, which its decided mark passed later.
/// That takes both a snapshot and a change of leader between the row and the mark.
/// </summary>
internal sealed class RetainedLog
{
    private readonly Dictionary<Ballot, Slot> _decidedInBallot = [];
    private readonly Slot _decidedBeforeSnapshot;

    /// <param name="marks">The store's marks.</param>
    /// <param name="snapshotAt">The last slot that the snapshot is known to cover.</param>
    /// <param name="rows">The readable rows, each of which carries the decided mark of the time when it was written.</param>
    public RetainedLog(StoreMarks marks, Slot snapshotAt, IEnumerable<LogRow> rows)
    {
        _decidedInBallot[marks.Promised] = marks.DecidedTo;

        // The first new mark after a copied snapshot is above that snapshot.
        if (marks.DecidedTo <= snapshotAt)
        {
            _decidedBeforeSnapshot = marks.DecidedTo;
        }

        foreach (var row in rows)
        {
            var ballot = row.Entry!.Ballot;
            _decidedInBallot[ballot] = Slot.Max(_decidedInBallot.GetValueOrDefault(ballot), row.Decided);
            if (row.Slot <= snapshotAt || row.Decided <= snapshotAt)
            {
                _decidedBeforeSnapshot = Slot.Max(_decidedBeforeSnapshot, row.Decided);
            }
        }
    }

    /// <summary>Determines whether the mark passed an entry before the snapshot, or within the entry's own ballot.</summary>
    public bool WasApplied(AcceptedEntry entry) =>
        entry.Slot <= _decidedBeforeSnapshot || entry.Slot <= _decidedInBallot.GetValueOrDefault(entry.Ballot);
}
