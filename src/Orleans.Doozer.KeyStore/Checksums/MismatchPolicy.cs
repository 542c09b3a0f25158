using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decides what a node does when its memory contradicts the state's checksum. It reloads the replica from the journal. If
/// that is impossible, or the fresh state had the same drift, it adopts the recomputed sum: a bug in the sum must not stop
/// every node. A drift is the difference between the recomputed sum and the maintained one.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MismatchPolicy
{
    // A bug's drift can change with every write, and then looks like a new fault each time.
    private const int MaxFailedReloads = 3;

    private IReadOnlyList<ulong> _freshDrifts = [];
    private int _failedReloads;

    /// <summary>Gets how the last mismatch is being handled.</summary>
    public MismatchStage Stage { get; private set; }

    /// <summary>Returns the nonzero drifts of a freshly loaded state. It reads the whole state.</summary>
    /// <remarks>
    /// A backup takes the latest state, and a snapshot an older one. A bug that shows in only one would cause endless reloads.
    /// </remarks>
    public static IReadOnlyList<ulong> FindDrifts(StateMachine fresh)
    {
        var slots = new[] { fresh.Applied, fresh.SnapshotCandidate }.Distinct();
        return [.. slots.Select(slot => SnapshotCodec.FindDrift(fresh.CaptureAt(slot))).Where(drift => drift != 0)];
    }

    /// <summary>Records that a snapshot or a backup did not match the checksum.</summary>
    public void OnMismatch(ulong drift, bool hasIntactJournal)
    {
        var isReloadFutile = _freshDrifts.Contains(drift) || _failedReloads >= MaxFailedReloads;
        Stage = isReloadFutile || !hasIntactJournal ? MismatchStage.Adopted : MismatchStage.ReloadDue;
    }

    /// <summary>Records that the replica was loaded from the journal, with the result of <see cref="FindDrifts"/>.</summary>
    public void OnLoaded(IReadOnlyList<ulong> drifts)
    {
        if (drifts.Count == 0)
        {
            _failedReloads = 0;
        }
        else if (Stage == MismatchStage.ReloadDue)
        {
            _failedReloads++;
        }

        _freshDrifts = drifts;
        Stage = MismatchStage.None;
    }
}

/// <summary>The states of a <see cref="MismatchPolicy"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MismatchStage
{
    /// <summary>No mismatch is being handled.</summary>
    None,

    /// <summary>The state must not be saved, and the replica must be reloaded.</summary>
    ReloadDue,

    /// <summary>The node continues with the contents of its memory.</summary>
    Adopted,
}
