namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decides what a node does when its memory contradicts the state's checksum. It reloads the replica from the journal. If
/// that is impossible, or the fresh state is wrong too, it adopts the recomputed sum: a bug in the sum must not stop every node.
/// </summary>
public sealed class MismatchPolicy
{
    private bool _isReloadFutile;

    /// <summary>Gets how the last mismatch is being handled.</summary>
    public MismatchStage Stage { get; private set; }

    /// <summary>Determines whether a freshly loaded state contradicts its checksum. It reads the whole state.</summary>
    /// <remarks>
    /// A backup takes the latest state, and a snapshot an older one. A bug that shows in only one would cause endless reloads.
    /// </remarks>
    public static bool HasMismatch(StateMachine fresh) => new[] { fresh.Applied, fresh.SnapshotCandidate }.Distinct()
        .Any(slot => !SnapshotCodec.MatchesChecksum(fresh.CaptureAt(slot)));

    /// <summary>Records that a snapshot or a backup did not match the checksum.</summary>
    public void OnMismatch(bool hasIntactJournal) =>
        Stage = _isReloadFutile || !hasIntactJournal ? MismatchStage.Adopted : MismatchStage.ReloadDue;

    /// <summary>Records that the replica was loaded from the journal, with the result of <see cref="HasMismatch"/>.</summary>
    public void OnLoaded(bool hasMismatch)
    {
        _isReloadFutile = hasMismatch;
        Stage = MismatchStage.None;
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
