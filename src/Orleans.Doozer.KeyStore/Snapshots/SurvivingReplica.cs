using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>Reads one node's copy of a store after the majority is permanently lost.</summary>
public static class SurvivingReplica
{
    /// <summary>
    /// Returns the store after all entries that the node accepted, up to the first missing slot, and the last revision that the
    /// node knows to be decided.
    /// </summary>
    /// <remarks>
    /// Changes after that revision may have been acknowledged, because a leader replies to clients before it notifies the other
    /// nodes. They are all kept, as a new leader would keep them. An unacknowledged change has an unknown outcome for its
    /// client, so it may take effect. It can conflict with the others' decision only if this node was partitioned before they
    /// were lost. Nothing after a missing slot is kept, because that would produce a state that never existed.
    /// </remarks>
    /// <param name="snapshot">The node's base snapshot.</param>
    /// <param name="persisted">The log after it.</param>
    /// <exception cref="InvariantViolationException">An entry cannot be read.</exception>
    public static (StoreView Store, Revision Decided) Replay(StoreSnapshot snapshot, PersistedState persisted)
    {
        var machine = StateMachine.Restore(snapshot, new() { History = 1 });
        var decided = machine.Current.Revision;
        foreach (var entry in persisted.Entries.Where(entry => entry.Slot > snapshot.Slot))
        {
            if (entry.Slot != machine.Applied.Next)
            {
                break;
            }

            machine.Apply(entry.Slot, entry.Batch);
            machine.ReleaseOldStates();
            decided = entry.Slot <= persisted.DecidedTo ? machine.Current.Revision : decided;
        }

        return (machine.Current, decided);
    }
}
