using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <content>The replica's part in saving, serving and installing snapshots. The host moves the bytes.</content>
public sealed partial class Replica
{
    private bool IsSavingSnapshot => _snapshotRequested > _machine!.BaseSlot;

    /// <summary>The state as of a slot with the configurations that belong to it, to be written as the base snapshot.</summary>
    public (CapturedState State, IReadOnlyList<ConfigurationChange> Configurations) Capture(Slot slot) =>
        (_machine!.CaptureAt(slot), _schedule!.WindowAt(slot, _options.Alpha));

    /// <summary>Reports that a base snapshot is durable. The log that it covers is truncated once no peer needs it.</summary>
    public void SnapshotSaved(Slot slot, long nowMs, Effects effects)
    {
        CompleteRepair(slot, nowMs, effects);
        if (_machine is null)
        {
            return;
        }

        var (baseSlot, baseBytes) = (_machine.BaseSlot, _machine.BaseLogBytes);
        _machine.ForgetBelow(slot);
        _schedule!.Trim(slot);
        _retention.OnSnapshotSaved(slot, _machine.BaseSlot - baseSlot, _machine.BaseLogBytes - baseBytes);
        _erasure.OnSnapshotSaved(slot);
        TruncateLog(nowMs, effects);
    }

    /// <summary>
    /// Reports that the snapshot in <see cref="Effects.SnapshotDue"/> could not be saved. It is requested again later.
    /// </summary>
    public void SnapshotFailed()
    {
        _snapshotRequested = Slot.Zero;
        _repair.OnSnapshotFailed();
    }

    /// <summary>
    /// Reports that values which were replaced up to a revision are unreadable (<see cref="ValueArchive"/>). The history then
    /// starts after it, and the next snapshot has a state that does not need them.
    /// </summary>
    public void ForgetHistory(Revision through) => _machine?.ForgetHistory(through);

    /// <summary>
    /// Retains the log for a node that copies the base snapshot. The host calls it with slot 0 before it opens the snapshot, so
    /// that no truncation can come between, and with the snapshot's slot for each chunk.
    /// </summary>
    public void RetainLog(NodeId reader, Slot slot, long nowMs) =>
        _retention.OnSnapshotRead(reader, Slot.Max(slot, _acceptor.Log.TruncatedTo), nowMs);

    /// <summary>
    /// Returns a reply without its offer of a snapshot if this node has meanwhile applied the slot that it asked for. Otherwise a
    /// reply that arrives after <see cref="Install"/> would start another copy. The host passes the result to
    /// <see cref="Receive"/>.
    /// </summary>
    public Message WithoutOutdatedOffer(Outgoing request, Message reply)
    {
        var hasRequestedSlot = _machine is not null && request.Message is Fetch fetch && fetch.From <= Applied;
        return hasRequestedSlot && reply is Fetched { SnapshotNeeded: true, Entries: [] } offer
            ? offer with { SnapshotNeeded = false }
            : reply;
    }

    /// <summary>
    /// Discards the applied state to make room for a copied snapshot of a later slot. Until <see cref="Install"/>, the replica
    /// acts like one that has yet to join, but keeps its votes.
    /// </summary>
    public void Unload(Slot snapshotSlot, long nowMs, Effects effects)
    {
        if (_machine is not null && snapshotSlot > Applied)
        {
            StepDown(nowMs, effects);
            _acceptor.Release(Applied, keepBytes: 0);
            (_machine, _schedule) = (null, null);
        }
    }

    /// <summary>Installs a fetched snapshot that is already durable, unless the log has overtaken it.</summary>
    /// <remarks>While <see cref="IsRebuilding"/>, the host does not save the copy, which may be older than the journal's
    /// truncation mark. The replica saves its own snapshot once it has reached its decided mark.</remarks>
    public void Install(StoreSnapshot snapshot, long nowMs, Effects effects)
    {
        var isUsable = snapshot.Slot > Applied || (snapshot.Slot == Applied && _machine is null);
        if (_rebuild is { } rebuild)
        {
            rebuild.IsCopying = false;
            if (isUsable)
            {
                Restore(snapshot);
            }

            return;
        }

        CompleteRepair(snapshot.Slot, nowMs, effects);
        _catchUp.OnSnapshotDone(isUsable, nowMs);
        if (isUsable)
        {
            StepDown(nowMs, effects);
            _acceptor.Truncate(snapshot.Slot, effects.Writes);
            Restore(snapshot);
            ApplyDecided(nowMs, effects);
        }
    }

    /// <summary>Reports that a snapshot could not be fetched. The replica retries with another node.</summary>
    public void InstallFailed(long nowMs)
    {
        _rebuild?.IsCopying = false;
        _catchUp.OnSnapshotDone(isInstalled: false, nowMs);
    }

    private void SnapshotIfDue(Effects effects)
    {
        CompactIfShort(effects);
        SnapshotIfPurged(effects);

        // Start a snapshot only after the previous one is saved and has become BaseSlot, because IsDue measures from BaseSlot.
        if (!IsSavingSnapshot && _snapshots.IsDue(_machine!) && _machine!.CandidateSnapshotBytes <= Disk.Room.MaxSnapshotBytes)
        {
            RequestSnapshot(_machine.SnapshotCandidate, effects);
        }
    }

    /// <summary>
    /// Replaces the whole log with a snapshot of the newest state, at the cost of the history that a restart would recover. The
    /// usual snapshot precedes the history, so it would still hold the files that were deleted to make room.
    /// </summary>
    private void CompactIfShort(Effects effects)
    {
        if (Disk.Room.IsShort && !IsSavingSnapshot && SnapshotPolicy.CanCompact(_machine!, Disk.Room))
        {
            RequestSnapshot(_machine!.RetainStateFrom(Applied), effects);
        }
    }

    /// <summary>Replaces the whole log after a purge. Like <see cref="CompactIfShort"/>, it costs a restart's history.</summary>
    private void SnapshotIfPurged(Effects effects)
    {
        var purge = _machine!.History.LastPurge;
        if (!_erasure.NeedsSnapshot(purge) || IsSavingSnapshot)
        {
            return;
        }

        var rank = Voters!.Voters.TakeWhile(voter => voter != _self).Count();
        if (!_erasure.IsSnapshotDue(rank, WallMs))
        {
            return;
        }

        if (_machine.BaseSlot == Applied)
        {
            // A repair or a compaction has already saved that snapshot.
            _erasure.OnSnapshotRequested(Applied, purge, WallMs);
            _erasure.OnSnapshotSaved(Applied);
        }
        else if (_machine.SnapshotBytes <= Disk.Room.MaxSnapshotBytes)
        {
            _erasure.OnSnapshotRequested(Applied, purge, WallMs);
            RequestSnapshot(_machine.RetainStateFrom(Applied), effects);
        }
    }

    private void RequestSnapshot(Slot slot, Effects effects)
    {
        _snapshotRequested = slot;

        // Capture now: a later input of the same step may install another state that does not have this slot.
        effects.SnapshotDue = Capture(slot);
        _snapshots.Begin();
    }

    private void TruncateLog(long nowMs, Effects effects)
    {
        var needsSpace = Disk.IsFull || Disk.Room.IsShort;
        var isHeld = !needsSpace && _erasure.HoldsLog(WallMs);
        if (!isHeld && _retention.TakeTruncation(needsSpace, nowMs) is { } slot)
        {
            _acceptor.Truncate(slot, effects.Writes);
        }

        if (!IsRebuilding && _erasure.TakeErasure(_acceptor.Log.TruncatedTo))
        {
            effects.Writes.Add(new TruncateWrite(_acceptor.Log.TruncatedTo) { Erases = true });
        }
    }
}
