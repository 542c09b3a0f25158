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

/// <content>Data loss and corruption.</content>
internal sealed partial class Disk
{
    private int _tornAt = -1;
    private bool _badRecord;
    private bool _badSnapshot;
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

    /// <summary>Silently flips a bit in the snapshot or in a journal record.</summary>
    /// <returns>False if there is nothing to corrupt.</returns>
    public bool FlipBit()
    {
        Settle();
        if (Snapshot is not null && world.InjectedBug != InjectedBug.ChecksumsIgnored && random.Chance(500))
        {
            Snapshot = Damage.FlipBit(Snapshot, random);
            _badSnapshot = true;
            return true;
        }

        if (_settled.Entries.Count > 0 && random.Chance(800))
        {
            var entry = random.Pick([.. _settled.Entries.Values]);
            var batch = entry.Batch.Length == 0 ? [1] : Damage.FlipBit([entry.Batch], random)[0];
            _settled.Entries[entry.Slot] = entry with { Batch = batch };
            return _badRecord = true;
        }

        if (_settled.Promised is { Round: > 0 } promised)
        {
            _settled.Promised = promised with { Round = promised.Round ^ (1L << (int)random.Between(0, 3)) };
            return _badRecord = true;
        }

        return false;
    }

    /// <summary>Plants a forged promise before the node's first start.</summary>
    public void Forge(Ballot promised) => _settled.Promised = promised;

    /// <summary>Empties the disk but keeps the node ID, which a real wipe must never do.</summary>
    public void Wipe()
    {
        _writes.Clear();
        (_settled, _durable, _tornAt) = (new(), 0, -1);
        (Snapshot, SnapshotSlot) = (null, new(-1));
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
