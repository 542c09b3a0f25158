using System.Diagnostics.CodeAnalysis;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// One node's disk: a journal whose unsynced tail is lost in a crash, and a base snapshot that is replaced atomically. The faults
/// are in Disk.Faults.cs and Disk.Damage.cs.
/// </summary>
internal sealed partial class Disk(World world, SimNode node, DeterministicRandom random)
{
    private readonly List<JournalWrite> _writes = [];       // since the start; _durable of them are synced
    private readonly List<int> _ends = [];                  // the write count after each append
    private readonly Queue<(int Index, long HeldBytes, Action Release)> _gates = new();
    private DiskContent _settled = new();                   // the content at the last start
    private int _durable;
    private bool _syncing;
    private int _covers;
    private int _life;
    private long _syncStartedUs;
    private Action? _hungSync;

    /// <summary>Gets or sets the additional sync latency.</summary>
    public long SlowUs { get; set; }

    /// <summary>The next append fails, and the node has to stop.</summary>
    public bool Full { get; set; }

    public IReadOnlyList<byte[]>? Snapshot { get; private set; }

    public Slot SnapshotSlot { get; private set; } = new(-1);

    /// <summary>How many of the unsynced writes survive the next crash; null leaves it to chance.</summary>
    public int? KeepAtCrash { get; set; }

    public long UnsyncedWrites => _writes.Count - _durable;

    /// <summary>Gets the size of the batches that wait for a sync, in writes and in replies.</summary>
    public long UnsyncedBytes { get; private set; }

    /// <summary>Gets for how long the current sync has been running, or 0 if there is none.</summary>
    public long SyncingUs => _syncing ? world.Queue.NowUs - _syncStartedUs : 0;

    /// <summary>Gets whether syncs do not complete.</summary>
    public bool IsHung { get; private set; }

    public void Hang() => IsHung = true;

    public void Resume()
    {
        var sync = _hungSync;
        (IsHung, _hungSync) = (false, null);
        sync?.Invoke();
    }

    /// <summary>Appends; false when the disk is full.</summary>
    public bool Append(List<JournalWrite> writes)
    {
        if (writes.Count > 0 && Full)
        {
            return false;
        }

        foreach (var write in writes)
        {
            if (world.InjectedBug == InjectedBug.DiskLosesWrites && write is AcceptWrite && random.Chance(20))
            {
                continue;
            }

            _writes.Add(write);
            UnsyncedBytes += SizeOf(write);
            if (world.InjectedBug == InjectedBug.BoundWrittenBeforeSync)
            {
                _bound.Add(write);
            }
        }

        if (writes.Count > 0)
        {
            _ends.Add(_writes.Count);
        }

        SyncBacklog();
        return true;
    }

    /// <summary>Calls back when everything appended so far is durable.</summary>
    public void WhenDurable(long heldBytes, Action release)
    {
        if (_writes.Count == _durable || world.InjectedBug == InjectedBug.ReplyBeforeSync)
        {
            release();
            return;
        }

        UnsyncedBytes += heldBytes;
        _gates.Enqueue((_writes.Count, heldBytes, release));
        StartSync();
    }

    public void SaveSnapshot(Slot slot, IReadOnlyList<byte[]> chunks)
    {
        if (slot < SnapshotSlot && world.InjectedBug != InjectedBug.RepairSavesOlderSnapshot)
        {
            return;
        }

        (SnapshotSlot, Snapshot) = (slot, chunks);
        IsSnapshotBad = false;
        if (StartupDamage?.Slot <= slot)
        {
            StartupDamage = null;
        }
    }

    /// <summary>Loads the disk as a starting node does.</summary>
    /// <returns>False if a promise or an undecided vote is lost, in which case the node must not start.</returns>
    public bool TryLoad([NotNullWhen(true)] out PersistedState? journal, out StoreSnapshot? snapshot)
    {
        Settle();
        (journal, snapshot) = (null, null);
        if (!Verify())
        {
            return false;
        }

        _old = world.InjectedBug == InjectedBug.StaleDiskRestored ? (_settled.Copy(), Snapshot, SnapshotSlot) : null;
        snapshot = Snapshot is null || IsSnapshotBad ? null : SnapshotCodec.Decode(Snapshot);
        var decided = world.InjectedBug == InjectedBug.AcceptedIsDecidedAtRestart && _settled.Entries.Count > 0
            ? _settled.Entries.Last().Key
            : _settled.DecidedTo;
        if (world.InjectedBug == InjectedBug.HoleLowersDecidedMark && LatentDamage is { IsSnapshot: false })
        {
            decided = SnapshotSlot;
        }

        journal = new(world.InjectedBug switch
        {
            InjectedBug.PromiseLostAtRestart => Ballot.Zero,
            InjectedBug.BallotReusedAtRestart when _settled.Promised.Node == node.Id =>
                _settled.Promised with { Round = _settled.Promised.Round - 1 },
            _ => _settled.Promised,
        }, _settled.TruncatedTo, decided, [.. _settled.Entries.Values.Where(entry => !_badSlots.Contains(entry.Slot))])
        {
            DamagedSnapshot = IsSnapshotBad ? SnapshotSlot : null,
        };
        return true;
    }

    /// <summary>Reads the journal as a running node does: a consistent view of durable entries.</summary>
    public AcceptedEntry[] ReadDecided(JournalRead wanted)
    {
        var durable = ReadDurable();

        // A journal eventually syncs writes even if no caller waits for them.
        StartSync();
        var to = world.InjectedBug == InjectedBug.JournalReturnsUndecided
            ? new(long.MaxValue)
            : Slot.Min(wanted.To, durable.DecidedTo);
        var page = new List<AcceptedEntry>();
        var bytes = 0;
        for (var slot = wanted.From; wanted.From > durable.TruncatedTo && slot <= to && durable.Entries.TryGetValue(slot, out var entry); slot = slot.Next)
        {
            if (_badSlots.Contains(slot))
            {
                node.ReportDamage(new(slot, IsSnapshot: false));
                break;
            }

            bytes += entry.Batch.Length;
            if (page.Count > 0 && bytes > wanted.MaxBytes)
            {
                break;
            }

            page.Add(entry);
        }

        return [.. page];
    }

    /// <summary>Returns the journal's entry for a slot, whether synced or not.</summary>
    public AcceptedEntry? Find(Slot slot) =>
        _writes.OfType<AcceptWrite>().LastOrDefault(write => write.Entry.Slot == slot)?.Entry ?? _settled.Entries.GetValueOrDefault(slot);

    private static int SizeOf(JournalWrite write) => write is AcceptWrite accept ? accept.Entry.Batch.Length : 0;

    private DiskContent ReadDurable()
    {
        var durable = _settled.Copy();
        _writes.GetRange(0, _durable).ForEach(durable.Fold);
        return durable;
    }

    /// <summary>Syncs writes that no caller waits for before they become a backlog, as the runtime's journal does.</summary>
    private void SyncBacklog()
    {
        if (UnsyncedBytes > world.Options.BacklogBytes / 8)
        {
            StartSync();
        }
    }

    private void StartSync()
    {
        if (_syncing || _writes.Count == _durable)
        {
            return;
        }

        _syncing = true;
        _covers = _writes.Count;
        var life = _life;
        var duration = random.Between(world.Options.SyncMinUs, world.Options.SyncMaxUs) + (SlowUs > 0 ? random.Between(0, SlowUs) : 0);
        _syncStartedUs = world.Queue.NowUs;
        world.Queue.After(duration, () => FinishSync(life));
    }

    private void FinishSync(int life)
    {
        if (life != _life)
        {
            return;
        }

        if (IsHung)
        {
            _hungSync = () => FinishSync(life);
            return;
        }

        _syncing = false;
        for (; _durable < _covers; _durable++)
        {
            UnsyncedBytes -= SizeOf(_writes[_durable]);
            _bound.Add(_writes[_durable]);
        }

        if (!world.DiesAt(node, "synced"))
        {
            node.Run(Release);
        }
    }

    private void Release()
    {
        while (_gates.TryPeek(out var gate) && gate.Index <= _durable)
        {
            _gates.Dequeue();
            UnsyncedBytes -= gate.HeldBytes;
            var life = _life;
            gate.Release();
            if (life != _life)
            {
                return;
            }
        }

        if (_gates.Count > 0)
        {
            StartSync();
        }

        SyncBacklog();
    }
}
