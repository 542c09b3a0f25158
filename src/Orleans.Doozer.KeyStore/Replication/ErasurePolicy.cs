using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decides when purged values leave the disk. A snapshot of the newest state replaces the log and the snapshot that have them,
/// and the journal then overwrites both.
/// </summary>
/// <remarks>
/// Nothing is stored. After a restart, a purge is either in the log, and is applied again, or it has left its file in the
/// snapshot. The overwriting may then be incomplete, so it is repeated.
/// </remarks>
internal sealed class ErasurePolicy(ReplicaOptions options)
{
    private Revision _coveredPurge;
    private bool _isScheduled;
    private long _dueMs;
    private long _holdEndMs = long.MinValue;
    private Request? _request;
    private Slot? _erasable;

    /// <summary>Determines whether a purge still needs its snapshot.</summary>
    public bool NeedsSnapshot(Revision lastPurge) => lastPurge > _coveredPurge;

    /// <summary>Determines whether the needed snapshot is due.</summary>
    /// <param name="rank">This node's position among the voters, which take turns so that a majority has idle disks.</param>
    /// <param name="wallMs">The wall clock.</param>
    public bool IsSnapshotDue(int rank, long wallMs)
    {
        if (!_isScheduled)
        {
            _isScheduled = true;
            _dueMs = Math.Max(_dueMs, wallMs + (rank * options.ErasureStaggerMs));
        }

        // A clock that was set back must not postpone the snapshot for longer than an interval.
        _dueMs = Math.Min(_dueMs, wallMs + options.ErasureIntervalMs);
        return wallMs >= _dueMs;
    }

    /// <summary>Records that a snapshot was requested for a purge. If it fails, it is due again after a pause.</summary>
    public void OnSnapshotRequested(Slot slot, Revision lastPurge, long wallMs)
    {
        _request = new(slot, lastPurge, wallMs);
        _holdEndMs = _dueMs + options.ErasureStaggerMs;
        _dueMs = wallMs + options.ErasureStaggerMs;
    }

    /// <summary>
    /// Determines whether the log must stay for now. The snapshot covers the newest slots, so a node that lags only briefly
    /// would otherwise have to copy it, and its watches would fail. A clock that was set back ends the wait.
    /// </summary>
    public bool HoldsLog(long wallMs) => wallMs < _holdEndMs && _holdEndMs - wallMs <= options.ErasureStaggerMs;

    public void OnSnapshotSaved(Slot slot)
    {
        if (_request is not { } request || slot < request.Slot)
        {
            return;
        }

        _request = null;
        _coveredPurge = request.Purge;
        _isScheduled = false;
        _dueMs = request.WallMs + options.ErasureIntervalMs;
        _erasable = Slot.Max(slot, _erasable ?? slot);
    }

    /// <summary>Records that the state was loaded from this node's snapshot, or from a copy of another node's.</summary>
    public void OnRestored(StoreSnapshot snapshot)
    {
        _isScheduled = false;
        if (snapshot.View.Get(ControlPaths.PurgedVersions).Revision.IsFile)
        {
            _erasable = snapshot.Slot;
        }
    }

    /// <summary>Returns true once when the log is truncated far enough for the journal to overwrite the purged values.</summary>
    public bool TakeErasure(Slot truncatedTo)
    {
        if (_erasable is not { } slot || truncatedTo < slot)
        {
            return false;
        }

        _erasable = null;
        return true;
    }

    private readonly record struct Request(Slot Slot, Revision Purge, long WallMs);
}
