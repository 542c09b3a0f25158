using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>Decided data that a journal cannot read.</summary>
/// <param name="Slot">The slot of the log entry or of the snapshot.</param>
/// <param name="IsSnapshot">Whether it is the base snapshot.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct DamagedData(Slot Slot, bool IsSnapshot)
{
    /// <inheritdoc/>
    public override string ToString() => IsSnapshot ? $"the snapshot of slot {Slot}" : $"the log entry of slot {Slot}";
}

/// <summary>
/// Tracks the damaged decided data of one store. There is one way to repair it: a new base snapshot that covers the damage.
/// </summary>
internal sealed class DiskRepair(Slot snapshotSlot)
{
    private const long RetryMs = 1_000;

    // The journal's snapshot, which no older one may replace. A copy that the log overtook puts it above the replica's base.
    private Slot _snapshotSlot = snapshotSlot;
    private long _nextSaveMs = long.MinValue;
    private bool _isSaving;

    /// <summary>Gets the damage with the highest slot, or null if none is known.</summary>
    public DamagedData? Damage { get; private set; }

    /// <summary>Gets the number of completed repairs.</summary>
    public int Count { get; private set; }

    /// <summary>Records damage, unless the data has been replaced since the journal read it.</summary>
    public void OnDamaged(DamagedData damage, Slot truncatedTo)
    {
        var isReplaced = damage.IsSnapshot ? damage.Slot < _snapshotSlot : damage.Slot <= truncatedTo;
        if (!isReplaced && (Damage is not { } known || known.Slot < damage.Slot))
        {
            Damage = damage;
        }
    }

    /// <summary>Returns the lowest slot of a snapshot that is to be saved now, or null if none is due.</summary>
    public Slot? TakeDueSnapshot(Slot applied, long nowMs)
    {
        if (Damage is not { } damage || damage.Slot > applied || _isSaving || nowMs < _nextSaveMs)
        {
            return null;
        }

        _isSaving = true;
        _nextSaveMs = nowMs + RetryMs;
        return Slot.Max(damage.Slot, _snapshotSlot);
    }

    /// <summary>Records a durable snapshot, and returns whether it has completed a repair.</summary>
    public bool OnSnapshotSaved(Slot slot)
    {
        _isSaving = false;
        _snapshotSlot = Slot.Max(_snapshotSlot, slot);
        if (Damage is not { } damage || damage.Slot > slot)
        {
            return false;
        }

        Damage = null;
        Count++;
        return true;
    }

    public void OnSnapshotFailed() => _isSaving = false;
}
