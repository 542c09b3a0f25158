using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <content>
/// Repairs damaged decided data with a snapshot of the state in memory. A replica that starts with such damage first rebuilds
/// that state. Meanwhile it writes nothing, and only sends and answers <see cref="Fetch"/>.
/// </content>
public sealed partial class Replica
{
    private readonly DiskRepair _repair;
    private volatile StateRebuild? _rebuild;

    /// <summary>Gets the damaged decided data that awaits its repair, or null.</summary>
    public DamagedData? Damage => _repair.Damage;

    /// <summary>Gets the number of repairs since the start.</summary>
    public int Repairs => _repair.Count;

    /// <summary>Gets whether the replica started with damage, and neither votes nor serves until the repair is durable.</summary>
    public bool IsRebuilding => _rebuild is not null;

    /// <summary>Reports that the journal cannot read decided data.</summary>
    public void OnDamaged(DamagedData damage) => _repair.OnDamaged(damage, _acceptor.Log.TruncatedTo);

    private void BeginRebuild(DamagedData damage, Slot decidedTo)
    {
        OnDamaged(damage);
        _rebuild ??= new(_self, _options.Times, _learner, decidedTo, hasSnapshot: _machine is not null);
        _learner.ObserveDecided(decidedTo);

        // The entries beyond a hole cannot be applied yet, and may not fit into the memory.
        _acceptor.Log.ReleaseAll(decidedTo);
    }

    private bool HasRebuilt(StateRebuild rebuild) => _machine is not null && Applied >= rebuild.Target;

    private void TickRebuild(StateRebuild rebuild, long nowMs, Effects effects)
    {
        if (rebuild.IsCopying || _machine is null)
        {
            return;
        }

        if (HasRebuilt(rebuild))
        {
            RepairIfDue(nowMs, effects);
            return;
        }

        rebuild.Tick(nowMs, effects.Messages);
    }

    private void RepairIfDue(long nowMs, Effects effects)
    {
        if (!IsSavingSnapshot && _repair.TakeDueSnapshot(Applied, nowMs) is { } lowest)
        {
            RequestSnapshot(_machine!.RetainStateFrom(lowest), effects);
        }
    }

    /// <summary>Completes the repair if a durable snapshot covers the damage.</summary>
    private void CompleteRepair(Slot snapshotSlot, long nowMs, Effects effects)
    {
        if (!_repair.OnSnapshotSaved(snapshotSlot))
        {
            return;
        }

        // The log is not retained for a peer, which could not fetch it beyond the damage.
        _acceptor.Truncate(snapshotSlot, effects.Writes);
        if (IsRebuilding)
        {
            _rebuild = null;
            _election.ResetTimeout(nowMs);
        }
    }

    private Message? ReceiveWhileRebuilding(StateRebuild rebuild, NodeId from, Message message, long nowMs, Effects effects)
    {
        switch (message)
        {
            case Fetch fetch when fetch.From <= _acceptor.Log.TruncatedTo:
                return rebuild.Answer(isSnapshotNeeded: true);
            case Fetch fetch:
                return new JournalRead(fetch.From, rebuild.Target, _options.FetchBytes, rebuild.Answer(isSnapshotNeeded: false));
            case Fetched fetched:
                rebuild.OnFetched(from, TryReplay(fetched.Entries, rebuild.Target), nowMs, effects.Messages);
                if (fetched.SnapshotNeeded && from != _self && !rebuild.IsCopying && !HasRebuilt(rebuild))
                {
                    rebuild.IsCopying = true;
                    effects.SnapshotFrom = from;
                }

                return null;
            case PeerRequest:
                return new Refused($"node {_self} is not voting because it is repairing damaged data");
            default:
                return null;
        }
    }

    /// <summary>Applies a page that begins with the next slot. Slots above the target are left to the normal catch-up, which
    /// writes them to the journal.</summary>
    private bool TryReplay(AcceptedEntry[] page, Slot target)
    {
        if (_machine is null || page.Length == 0 || page[0].Slot != Applied.Next)
        {
            return false;
        }

        foreach (var entry in page.TakeWhile(entry => entry.Slot <= target))
        {
            Apply(entry);
            ReleaseMemory();
        }

        return true;
    }
}
