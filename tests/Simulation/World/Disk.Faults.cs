using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>The unit that a journal writes atomically with respect to crashes.</summary>
internal enum JournalUnit
{
    /// <summary>A plain log file: each record may be the last one.</summary>
    Record,

    /// <summary>The records of one step.</summary>
    Append,

    /// <summary>Everything that one sync covers, as in a SQLite transaction. Later writes have not started.</summary>
    Sync,
}

/// <content>Crashes, and the replacement of the whole disk.</content>
internal sealed partial class Disk
{
    private int _tornAt = -1;
    private (DiskContent Content, IReadOnlyList<byte[]>? Snapshot, Slot SnapshotSlot)? _old;

    /// <summary>Simulates a power failure: a prefix of the unsynced writes may survive, followed by a torn record.</summary>
    public void Crash()
    {
        _life++;
        _syncing = false;
        _gates.Clear();
        UnsyncedBytes = 0;
        var kept = _durable;
        if (random.Chance(500))
        {
            kept = world.Options.JournalUnit switch
            {
                JournalUnit.Sync => Math.Max(_covers, _durable),
                JournalUnit.Append => LastEnd((int)random.Between(_durable, _writes.Count)),
                _ => (int)random.Between(_durable, _writes.Count),
            };
        }

        if (KeepAtCrash is { } chosen)
        {
            (kept, KeepAtCrash) = (_durable + chosen, null);
        }

        _tornAt = kept < _writes.Count && random.Chance(500) ? kept : -1;
        kept += _tornAt < 0 ? 0 : 1;
        _writes.RemoveRange(kept, _writes.Count - kept);
    }

    /// <summary>Plants a forged promise before the node's first start.</summary>
    public void Forge(Ballot promised) => _settled.Promised = promised;

    /// <summary>Plants a durable write of an earlier version before the node's first start.</summary>
    public void Plant(JournalWrite write) => _settled.Fold(write);

    /// <summary>Empties the disk but keeps the node ID, which a real wipe must never do.</summary>
    public void Wipe()
    {
        _writes.Clear();
        (_settled, _durable, _tornAt) = (new(), 0, -1);
        (Snapshot, SnapshotSlot) = (null, new(-1));
        _bound = new();
        _staleBound = new();
        _badSlots.Clear();
        IsSnapshotBad = false;
    }

    /// <summary>Rolls the disk back to its state at the last start.</summary>
    public void PutBackOldCopy()
    {
        if (_old is { } old)
        {
            Wipe();
            (_settled, Snapshot, SnapshotSlot) = (old.Content.Copy(), old.Snapshot, old.SnapshotSlot);
        }
    }

    /// <summary>Reads the journal up to its end or to a record torn by a crash.</summary>
    private void Settle()
    {
        for (var i = 0; i < _writes.Count; i++)
        {
            if (i != _tornAt)
            {
                _settled.Fold(_writes[i]);
            }
            else if (world.InjectedBug == InjectedBug.TornRecordRead && _writes[i] is AcceptWrite accept)
            {
                _settled.Fold(new AcceptWrite(accept.Entry with { Batch = accept.Entry.Batch[..(accept.Entry.Batch.Length / 2)] }));
            }
        }

        _writes.Clear();
        _ends.Clear();
        (_durable, _covers, _tornAt) = (0, 0, -1);
    }

    /// <summary>Returns the end of the last append that lies entirely before a position.</summary>
    private int LastEnd(int place)
    {
        var at = _ends.FindLastIndex(end => end <= place);
        return Math.Max(at < 0 ? 0 : _ends[at], _durable);
    }
}
