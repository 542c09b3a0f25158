using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Operations.Dump;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;

namespace Doozer.Silo;

/// <summary>One node's copy of a store.</summary>
/// <param name="Name">The store's name.</param>
/// <param name="View">The store after all entries that the node accepted.</param>
/// <param name="Decided">The last revision that the node knows to be decided.</param>
internal sealed record SurvivingStore(string Name, StoreView View, Revision Decided)
{
    /// <summary>Gets the files that belong to neither the cluster nor a lease.</summary>
    public IEnumerable<DoozerEntry> Files =>
        View.Walk(Glob.Everything).Where(file => !ControlFiles.Contains(file.Path) && View.LeaseOf(file.Path).IsNone);
}

/// <summary>The data of a stopped node. Even after its cluster was superseded, it may hold the only copy of a file.</summary>
/// <param name="Stores">The stores of which the node has a copy.</param>
/// <param name="Register">The votes of the membership register, if the journal has them.</param>
internal sealed record StoppedNodeData(IReadOnlyList<SurvivingStore> Stores, RegisterVotes? Register)
{
    /// <summary>Reads all stores of a node's journal.</summary>
    public static async Task<StoppedNodeData> ReadAsync(NodeIdentity identity, ILoggerFactory loggers)
    {
        using var metrics = DoozerMetrics.CreateUnpublished();
        await using var journal = new NodeJournal(identity, new NodeFault(() => { }), metrics, loggers);
        var stores = new List<SurvivingStore>();
        foreach (var name in JournalFile.ListStores(identity.Directory!.Path))
        {
            var snapshot = SnapshotCodec.Decode(journal.Journal.LoadSnapshot(name)!.Value.Chunks);
            var (view, decided) = SurvivingReplica.Replay(snapshot, journal.Journal.Load(name));
            stores.Add(new(name, view, decided));
        }

        return new(stores, new RecordedVotes(journal).Load());
    }

    /// <summary>Prints the files in the format that 'doozer load' reads.</summary>
    /// <exception cref="SettingsException">The directory has no data, or a running node uses it.</exception>
    public static async Task PrintAsync(string? directory, string? store, Stream output, CancellationToken cancellationToken)
    {
        if (directory is null || !JournalFile.Exists(directory))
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

        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = directory });
        var stores = (await ReadAsync(identity, NullLoggerFactory.Instance)).Stores;
        if (stores.Count == 0)
        {
            throw new SettingsException(
                $"--dump: the node in '{Path.GetFullPath(directory)}' has not received any data from its cluster yet");
        }

        var choice = $"this directory has the stores {string.Join(", ", stores.Select(found => found.Name))}; "
            + "choose one with --store";
        var chosen = stores.FirstOrDefault(found => found.Name == (store ?? "default"))
            ?? throw new SettingsException($"--dump: there is no such store: {choice}");
        if (store is null && stores.Count > 1)
        {
            await Console.Error.WriteLineAsync($"doozerd: warning: printing only the store '{chosen.Name}': {choice}");
        }

        var text = new OutputWriter(output);
        foreach (var file in chosen.Files)
        {
            DumpFormat.Write(text, file.Path, file.Value.Span);
            await text.FlushIfLargeAsync(cancellationToken);
        }

        await text.FlushAsync(cancellationToken);
    }
}
