using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decides what a node does when its memory contradicts the state's checksum. It reloads the replica from the journal once. If
/// that does not help or is impossible, it adopts the recomputed sum, because a bug in the sum must not stop every node.
/// </summary>
public sealed class MismatchPolicy
{
    private Slot _mismatchAt;
    private bool _wasInSnapshot;
    private bool _hasReloaded;

    /// <summary>Gets how the last mismatch is being handled.</summary>
    public MismatchStage Stage { get; private set; }

    /// <summary>Records that a snapshot or a backup of the state after a slot did not match the checksum.</summary>
    public void OnMismatch(Slot slot, bool isSnapshot, bool hasIntactJournal)
    {
        _mismatchAt = Slot.Max(_mismatchAt, slot);
        _wasInSnapshot |= isSnapshot;
        Stage = _hasReloaded || !hasIntactJournal ? MismatchStage.Adopted : MismatchStage.ReloadDue;
    }

    /// <summary>Records that the replica was loaded from the journal.</summary>
    public void OnLoaded()
    {
        _hasReloaded |= Stage != MismatchStage.None;
        Stage = MismatchStage.None;
    }

    /// <summary>Records a matching checksum. If it shows that the mismatch is gone, the next one is a new one.</summary>
    public void OnVerified(Slot slot, bool isSnapshot)
    {
        // A backup omits the remembered requests, so it cannot clear a mismatch that a snapshot found.
        if (Stage != MismatchStage.ReloadDue && slot >= _mismatchAt && (isSnapshot || !_wasInSnapshot))
        {
            _hasReloaded = false;
            _wasInSnapshot = false;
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

    /// <summary>The node continues with the contents of its memory.</summary>
    Adopted,
}
