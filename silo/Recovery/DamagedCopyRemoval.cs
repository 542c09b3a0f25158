using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Journal;

namespace Doozer.Silo;

/// <summary>Runs <c>doozerd delete-damaged-copy</c>, which exists because the image has neither a shell nor <c>rm</c>.</summary>
internal static class DamagedCopyRemoval
{
    private const int BoundReads = 5;

    /// <summary>Deletes the copy. A running node does not use it, so the directory is not locked.</summary>
    /// <param name="directory">The node's data directory.</param>
    /// <param name="discarded">The stores in which the node need not have caught up.</param>
    /// <returns>The message for the operator.</returns>
    /// <exception cref="SettingsException">There is no copy, or the node has not caught up with it.</exception>
    public static string Run(string? directory, params string[] discarded)
    {
        var copy = DamagedCopy.PathIn(Path.GetFullPath(directory ?? "."));
        if (directory is null || !Directory.Exists(copy))
        {
            throw new SettingsException($"nothing was deleted: no damaged copy was found at '{copy}'; "
                + "run the command on the node that 'doozer status' names, and give its data directory with -d");
        }

        if (JoinMarker.Exists(directory) || !JournalFile.Exists(directory))
        {
            throw new SettingsException("nothing was deleted: the node has not joined its cluster again, so a recovery may "
                + $"need '{copy}'; wait until 'doozer status' shows all voters healthy");
        }

        var own = ReadLiveBound(directory);
        var behind = ReadDecidedSlots(copy).Where(store => !HasReached(own, store.Key, store.Value))
            .Select(store => store.Key).Except(discarded).Order(StringComparer.Ordinal).ToList();
        if (behind.Count > 0)
        {
            throw new SettingsException($"nothing was deleted: the node has not caught up with '{copy}' in these stores: "
                + $"{string.Join(", ", behind)}; wait until 'doozer status' shows all voters healthy. If the node no longer "
                + "hosts a store, add --discard-store NAME");
        }

        Directory.Delete(copy, recursive: true);
        return $"deleted {copy}";
    }

    private static bool HasReached(JournalBound? bound, string store, Slot slot) =>
        bound?.Stores.GetValueOrDefault(store) is { } own && own.DecidedTo >= slot;

    // A running node overwrites the file in place, so a read can be torn.
    private static JournalBound? ReadLiveBound(string directory) =>
        Enumerable.Range(0, BoundReads).Select(_ => BoundFile.Read(directory)).FirstOrDefault(bound => bound is not null);

    private static Dictionary<string, Slot> ReadDecidedSlots(string copy)
    {
        if (BoundFile.Read(copy) is { } bound)
        {
            return bound.Stores.ToDictionary(store => store.Key, store => store.Value.DecidedTo);
        }

        if (!JournalFile.Exists(copy))
        {
            return [];
        }

        try
        {
            using var data = DataDirectory.OpenForReading(copy);
            var journal = new StoppedJournal(data);
            return journal.ListStores().ToDictionary(name => name, name => ReadDecidedSlot(journal, name));
        }
        catch (JournalException error) when (error.Cause == JournalFailure.Damage)
        {
            Console.Error.WriteLine("doozerd: warning: the copy is not compared with the node, because no recovery can read it");
            return [];
        }
    }

    private static Slot ReadDecidedSlot(StoppedJournal journal, string name)
    {
        using var store = new StoppedStore(journal, name);
        return store.OpenLog(Slot.Zero).LastDecided;
    }
}
