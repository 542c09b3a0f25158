using Orleans.Doozer;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Doozer.Silo;

/// <summary>The surviving state of a store.</summary>
/// <param name="Name">The store's name.</param>
/// <param name="View">The store after all entries that the survivors accepted.</param>
/// <param name="Decided">The last revision that a survivor knows to be decided.</param>
internal sealed record SurvivingStore(string Name, StoreView View, Revision Decided)
{
    /// <inheritdoc cref="StoreSalvage.Damage"/>
    public IReadOnlyList<string> Damage { get; init; } = [];

    /// <summary>Gets the files outside <c>/ctl</c> that a recovery would keep now.</summary>
    public IEnumerable<DoozerEntry> Files => SuccessorCluster.FindKept(View);
}

/// <summary>The data of a stopped node. Even after its cluster was superseded, it may hold the only copy of a file.</summary>
internal static class StoppedNodeData
{
    /// <summary>Reads a store from journals that all have it.</summary>
    /// <exception cref="JournalException">A journal is damaged, and no intact prefix is wanted or found.</exception>
    public static SurvivingStore Read(IReadOnlyList<StoppedJournal> journals, string store, bool acceptsPrefix)
    {
        var salvage = StoreSalvage.Read(journals, store);
        var view = salvage.View ?? throw JournalErrors.NoSnapshot(store, salvage.Damage);
        RequireAccepted(journals, acceptsPrefix);
        return new(store, view, salvage.Decided) { Damage = salvage.Damage };
    }

    /// <summary>Verifies that the journals have shown no damage, unless the operator accepts a loss.</summary>
    /// <exception cref="JournalException">A journal is damaged.</exception>
    public static void RequireAccepted(IEnumerable<StoppedJournal> journals, bool acceptsPrefix)
    {
        if (journals.FirstOrDefault(journal => journal.Damage is not null)?.Damage is { } damage && !acceptsPrefix)
        {
            throw damage;
        }
    }

    /// <summary>Prints the files in the format that 'doozer load' reads.</summary>
    /// <exception cref="SettingsException">The directory has no data, or a running node uses it.</exception>
    public static async Task PrintAsync(
        string? directory, string? store, bool acceptsPrefix, Stream output, CancellationToken cancellationToken)
    {
        if (directory is null || !JournalFile.HasAnyPart(directory))
        {
            throw new SettingsException($"--dump: no node has stored anything in '{Path.GetFullPath(directory ?? ".")}'; "
                + "give the data directory of the node with -d");
        }

        try
        {
            DirectoryLock.Acquire(directory).Dispose();
        }
        catch (JournalException exception)
        {
            throw new SettingsException($"--dump: {exception.Message} While a node runs, 'doozer dump' prints its files.");
        }

        using var data = DataDirectory.OpenForReading(directory);
        var journal = new StoppedJournal(data);
        var stores = journal.ListStores();
        if (stores.Count == 0 && journal.Damage is { } damage)
        {
            throw JournalErrors.NoIntactPrefix(data.Path, damage);
        }

        if (stores.Count == 0)
        {
            throw new SettingsException(
                $"--dump: the node in '{Path.GetFullPath(directory)}' has not received any data from its cluster yet");
        }

        var choice = $"this directory has the stores {string.Join(", ", stores)}; choose one with --store";
        var name = stores.Find(found => found == (store ?? "default"))
            ?? throw new SettingsException($"--dump: there is no such store: {choice}");
        var chosen = Read([journal], name, acceptsPrefix);
        if (journal.Damage is not null)
        {
            await Console.Error.WriteLineAsync($"doozerd: warning: the journal is damaged; printing the files as of revision "
                + $"{chosen.View.Revision}. Any later writes are missing, even acknowledged ones", CancellationToken.None);
        }

        foreach (var clause in chosen.Damage)
        {
            await Console.Error.WriteLineAsync($"doozerd: warning: store {name}: {clause}", CancellationToken.None);
        }

        if (store is null && stores.Count > 1)
        {
            await Console.Error.WriteLineAsync($"doozerd: warning: printing only the store '{chosen.Name}': {choice}",
                CancellationToken.None);
        }

        await OfflineDump.PrintAsync(
            chosen.View, [Glob.Everything], output, notice => Console.Error.WriteLine($"doozerd: {notice}"), cancellationToken);
    }
}
