using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <content>Applies decided slots in order, and restores the state of a restarted or joining node.</content>
public sealed partial class Replica
{
    private void Restore(StoreSnapshot snapshot)
    {
        _machine = StateMachine.Restore(snapshot, _options.State);
        _batches.Reset(snapshot.Slot);
        _schedule = new ConfigurationSchedule(snapshot.Configurations);
        if (snapshot.Slot > Applied)
        {
            _learner.Install(snapshot.Slot);
        }

        _snapshotRequested = snapshot.Slot;
        _erasure.OnRestored(snapshot);
        RecordState();
        ReadFormat();
    }

    private void RecordState() => _states.Add(new(_machine!.Applied, _machine.ChainHash, _schedule!.Latest.From));

    private void ReadFormat()
    {
        var recorded = StoreFormat.Of(_machine!.Current);
        StoreFormat.RequireReadable(recorded, _options.State.Format);
        _writableFormat = StoreFormat.Writable(recorded);
    }

    /// <summary>Restores the votes and applies the decided ones, with no more memory than a running node needs.</summary>
    private void Replay(PersistedState persisted)
    {
        var last = _acceptor.Log.TruncatedTo;
        var decidedTo = Slot.Max(persisted.DecidedTo, last);
        if (persisted.DamagedSnapshot is { } snapshotSlot)
        {
            BeginRebuild(new(snapshotSlot, IsSnapshot: true), decidedTo);
        }

        foreach (var entry in persisted.Entries)
        {
            CheckForHoleBefore(entry.Slot);
            last = Slot.Max(last, entry.Slot);
            _acceptor.Restore(entry);
            if (_machine is not null && entry.Slot == Applied.Next && entry.Slot <= decidedTo)
            {
                Apply(entry);
                ReleaseMemory();
            }
        }

        CheckForHoleBefore(decidedTo.Next);

        // A promise would report a missing decided slot as empty, and a new leader could then decide it again.
        void CheckForHoleBefore(Slot next)
        {
            var required = Slot.Min(new(next.Value - 1), decidedTo);
            if (required > last)
            {
                BeginRebuild(new(required, IsSnapshot: false), decidedTo);
            }
        }
    }

    private void Apply(AcceptedEntry entry, Effects? effects = null)
    {
        var before = _machine!.Current;
        var outcomes = _machine.Apply(entry.Slot, entry.Batch, _batches.Take(entry));
        _learner.MarkApplied(entry.Slot);
        if (effects is not null)
        {
            _commands.OnApplied(entry.Slot, outcomes, effects.Completions);
        }

        if (!_machine.Current.IsUnchanged(ControlPaths.Nodes, before))
        {
            ReadFormat();
        }

        // Schedule a change of voters, but ignore an empty set: a store without voters could never decide another slot. The
        // original Doozer does the same (addRun in consensus/manager.go).
        if (!_machine.Current.IsUnchanged(ControlFiles.VotersDirectory, before)
            && ControlFiles.Voters(_machine.Current) is { Count: > 0 } voters
            && _schedule!.Schedule(entry.Slot + _options.Alpha, new VotingConfiguration(voters)))
        {
            // Empty batches bring the change into force immediately, instead of after the next alpha writes.
            _proposer.Fill(entry.Slot + _options.Alpha);
        }

        RecordState();
    }

    /// <summary>
    /// Returns the next slot's entry if its votes show that it is decided. A proposer learns only from its own count.
    /// </summary>
    private AcceptedEntry? DecideEarly()
    {
        var entry = _acceptor.Log[Applied.Next];
        if (entry is null || _proposer.Phase != ProposerPhase.Idle || !_early.IsDecided(entry, Voters!))
        {
            return null;
        }

        DecidedEarly = entry.Slot;
        return entry;
    }

    private void ApplyDecided(long nowMs, Effects effects)
    {
        var before = Applied;
        var scheduled = _schedule!.Latest;
        while ((_learner.Next(_acceptor.Log) ?? DecideEarly()) is { } entry)
        {
            _acceptor.Learn(entry, effects.Writes);
            Apply(entry, effects);
        }

        if (Applied == before)
        {
            return;
        }

        _backoff.OnDecided();
        _proposer.OnApplied(Applied);
        _leases.OnApplied(Applied, _machine!.Leases, nowMs);
        _pacer.OnApplied(Applied, _commands.Waiting, nowMs);
        effects.Writes.Add(new DecidedWrite(Applied));
        if (!ReferenceEquals(scheduled, _schedule.Latest))
        {
            _proposer.RequestPromises(_schedule, Applied, nowMs, effects.Messages);
        }

        SnapshotIfDue(effects);
        ReleaseMemory();
    }

    private void ReleaseMemory()
    {
        _acceptor.Release(Applied, _options.LogMemoryBytes);

        // While a snapshot is being saved, keep its state even if SnapshotCandidate has moved past it: it is the next BaseSlot.
        _machine!.ReleaseOldStates(except: IsSavingSnapshot ? _snapshotRequested : null);
    }
}
