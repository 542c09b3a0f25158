using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decides what a node does when its memory contradicts the state's checksum. It reloads the replica from the journal once. If
/// that does not help or is impossible, it adopts the recomputed sum, because a bug in the sum must not stop every node.
/// </summary>
public sealed class MismatchPolicy
{
    private Slot _mismatchAt;

    /// <summary>Gets how far the handling of the last mismatch has come.</summary>
    public MismatchStage Stage { get; private set; }

    /// <summary>Records a mismatch in the state after a slot.</summary>
    public void OnMismatch(Slot slot, bool hasIntactJournal)
    {
        _mismatchAt = Slot.Max(_mismatchAt, slot);
        var hasRecurred = Stage is MismatchStage.Reloaded or MismatchStage.Adopted;
        Stage = hasRecurred || !hasIntactJournal ? MismatchStage.Adopted : MismatchStage.ReloadDue;
    }

    /// <summary>Records that the replica was loaded from the journal.</summary>
    public void OnLoaded()
    {
        if (Stage == MismatchStage.ReloadDue)
        {
            Stage = MismatchStage.Reloaded;
        }
    }

    /// <summary>Records a saved snapshot. If it shows that the reload has helped, a later mismatch is a new one.</summary>
    public void OnSnapshotSaved(Slot slot)
    {
        if (Stage == MismatchStage.Reloaded && slot >= _mismatchAt)
        {
            Stage = MismatchStage.None;
        }
    }
}

/// <summary>The states of a <see cref="MismatchPolicy"/>.</summary>
public enum MismatchStage
{
    /// <summary>No mismatch is being handled.</summary>
    None,

    /// <summary>The state must not be saved, and the replica must be reloaded.</summary>
    ReloadDue,

    /// <summary>The replica was reloaded, and no snapshot has verified the result yet.</summary>
    Reloaded,

    /// <summary>The node continues with the contents of its memory.</summary>
    Adopted,
}
