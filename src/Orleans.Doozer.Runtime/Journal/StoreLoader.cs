using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Loads the data from which a store's replica starts.</summary>
internal static class StoreLoader
{
    /// <summary>Determines whether the journal has a state of a store, even a damaged one.</summary>
    /// <exception cref="JournalException">It has decided slots, but not the snapshot that they follow.</exception>
    public static bool HasState(IJournal journal, string store, string path)
    {
        if (journal.LoadSnapshot(store) is not null)
        {
            return true;
        }

        var persisted = journal.Load(store);
        if (Slot.Max(persisted.DecidedTo, persisted.TruncatedTo) > Slot.Zero)
        {
            throw JournalErrors.MissingSnapshot(path, store);
        }

        return false;
    }

    /// <summary>Loads the log and the base snapshot. A damaged snapshot is left to the replica to repair.</summary>
    /// <exception cref="OrleansConfigurationException">The snapshot does not fit into the memory.</exception>
    public static (PersistedState Log, StoreSnapshot? Snapshot) Load(IJournal journal, string store, StateMachineOptions options)
    {
        var persisted = journal.Load(store);
        if (journal.LoadSnapshot(store) is not { } saved)
        {
            return (persisted, null);
        }

        try
        {
            var (files, bytes) = SnapshotCodec.ReadSize(saved.Chunks);
            if (ProcessLimits.DescribeShortage(files, bytes) is { } shortage)
            {
                throw new OrleansConfigurationException(shortage);
            }

            return (persisted, SnapshotCodec.Decode(saved.Chunks, options));
        }
        catch (JournalException error) when (error.Cause == JournalFailure.Damage)
        {
            return (persisted with { DamagedSnapshot = saved.Slot }, null);
        }
    }
}
