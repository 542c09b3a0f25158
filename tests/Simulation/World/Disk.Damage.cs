using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <content>Silent damage to durable data, and the checks with which the runtime's journal finds it.</content>
internal sealed partial class Disk
{
    private readonly SortedSet<Slot> _badSlots = [];
    private StoreBound _bound = new();

    // The bound of the last start, which is the oldest one that a power failure can leave.
    private StoreBound _staleBound = new();
    private bool _isPromiseBad;
    private bool _mayHaveLostVotes;

    public bool IsSnapshotBad { get; private set; }

    /// <summary>Gets the damaged data that a scrub would report, or null.</summary>
    public DamagedData? LatentDamage
    {
        get
        {
            if (_badSlots.Count > 0 && _badSlots.Max > SnapshotSlot)
            {
                return new(_badSlots.Max, IsSnapshot: false);
            }

            return IsSnapshotBad ? new(SnapshotSlot, IsSnapshot: true) : null;
        }
    }

    /// <summary>Gets the damage that the node started with, until a durable snapshot covers it.</summary>
    public DamagedData? StartupDamage { get; private set; }

    /// <summary>Gets the last slot that the durable data shows to be decided.</summary>
    public Slot LastDecided => Slot.Max(_bound.DecidedTo, SnapshotSlot);

    /// <summary>Determines whether the node could serve a decided slot from its log, even after a crash.</summary>
    public bool HasIntactEntry(Slot slot) => slot > SnapshotSlot && slot <= LastDecided && !_badSlots.Contains(slot);

    /// <summary>Damages the snapshot or a durable decided entry, and keeps the damage only if it is tolerable.</summary>
    public bool TryDamageDecided(Func<bool> isTolerable)
    {
        if (Snapshot is null)
        {
            return false;
        }

        if (!IsSnapshotBad && random.Chance(300))
        {
            IsSnapshotBad = true;
            IsSnapshotBad = isTolerable();
            return IsSnapshotBad;
        }

        var first = Slot.Min(ReadDurable().TruncatedTo.Next, LastDecided);
        var slot = new Slot(random.Between(first.Value, LastDecided.Value));
        if (_badSlots.Add(slot) && !isTolerable())
        {
            _badSlots.Remove(slot);
        }

        return _badSlots.Contains(slot);
    }

    /// <summary>Damages any part of a stopped node's journal, whether or not it can be repaired.</summary>
    public void DamageAnything()
    {
        _mayHaveLostVotes = true;
        if (_durable > 0 && random.Chance(300))
        {
            // SQLite discards the WAL from a damaged frame on, as it does from a torn one.
            var kept = (int)random.Between(Math.Max(0, _durable - random.Of(3, 1000)), _durable - 1);
            _writes.RemoveRange(kept, _writes.Count - kept);
            return;
        }

        Settle();
        if (_settled.Entries.Count > 0 && random.Chance(800))
        {
            DamageEntry(random.Chance(500) ? _settled.Entries.Last().Value : random.Pick([.. _settled.Entries.Values]));
        }
        else if (_settled.Promised is { Round: > 0 } promised)
        {
            _settled.Promised = promised with { Round = promised.Round ^ (1L << (int)random.Between(0, 3)) };
            _isPromiseBad = world.InjectedBug != InjectedBug.ChecksumsIgnored;
        }
    }

    private void DamageEntry(AcceptedEntry entry)
    {
        if (world.InjectedBug == InjectedBug.ChecksumsIgnored)
        {
            var batch = entry.Batch.Length == 0 ? [1] : Damage.FlipBit([entry.Batch], random)[0];
            _settled.Entries[entry.Slot] = entry with { Batch = batch };
        }
        else if (entry.Slot > _settled.DecidedTo && random.Chance(500))
        {
            // No checksum reveals a missing row.
            _settled.Entries.Remove(entry.Slot);
        }
        else
        {
            _badSlots.Add(entry.Slot);
        }
    }

    /// <summary>Verifies the content like the runtime's JournalVerifier, and returns whether the node may start.</summary>
    private bool Verify()
    {
        var found = Summarize();
        var hasBadVote = _badSlots.Max > found.DecidedTo && world.InjectedBug != InjectedBug.DamagedVoteSkipped;
        var loss = world.InjectedBug == InjectedBug.BoundIgnored ? null : _bound.FindLoss(found) ?? _staleBound.FindLoss(found);
        SimFailure.Require(
            loss is null || _mayHaveLostVotes, "false alarm", $"node {node.Index} only crashed, but misses {loss}");
        _mayHaveLostVotes = false;
        _bound = found;
        _staleBound = Summarize();
        StartupDamage = LatentDamage;
        return loss is null && !hasBadVote && !_isPromiseBad;
    }

    private StoreBound Summarize()
    {
        var summary = new StoreBound(_settled.Promised, Slot.Max(_settled.DecidedTo, SnapshotSlot), []);
        summary.Decide(_settled.TruncatedTo);
        foreach (var entry in _settled.Entries.Values)
        {
            summary.Add(new AcceptWrite(entry));
        }

        return summary;
    }
}
