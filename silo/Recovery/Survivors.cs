using Orleans.Doozer;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Journal;

namespace Doozer.Silo;

/// <summary>The data that a recovery finds in the node's directory, and in copies of the other survivors' directories.</summary>
/// <param name="Stores">Every store of which a directory has a readable snapshot.</param>
/// <param name="Copies">The directory of each other node that was read.</param>
/// <param name="Damage">What could not be read, apart from the damage of <paramref name="Stores"/>.</param>
/// <param name="LostStores">The stores without a readable snapshot.</param>
internal sealed record Survivors(
    IReadOnlyList<SurvivingStore> Stores, IReadOnlyDictionary<NodeId, string> Copies, IReadOnlyList<string> Damage,
    IReadOnlyList<string> LostStores)
{
    /// <summary>Gets the warning about <see cref="LostStores"/>, or null if there is none.</summary>
    public string? LossWarning => LostStores.Count == 0 ? null
        : $"WARNING: no directory has a readable snapshot of these stores, which start empty: {string.Join(", ", LostStores)}";

    /// <summary>Names each damaged copy of this cluster that lies in one of the directories, but is not among them.</summary>
    public static IEnumerable<string> DescribeOmittedCopies(DataDirectory own, SiloSettings settings)
    {
        var given = settings.Survivors.Prepend(own.Path).Select(Normalize).ToList();
        foreach (var copy in given.Where(DamagedCopy.Exists).Select(DamagedCopy.PathIn).Except(given))
        {
            // A copy may have lost its identity file.
            var cluster = IdentityFile.Read(copy)?.ClusterId;
            if (cluster is null || cluster == own.ClusterId)
            {
                yield return $"'{copy}' is not read, although that old journal may have writes that the others lack; "
                    + $"to include it, give 'doozerd recover' the options --intact-prefix --survivor {ShellWord.Quote(copy)}";
            }
        }
    }

    /// <summary>Reads and merges the directories.</summary>
    /// <exception cref="SettingsException">A copy is not that of another node of the same cluster.</exception>
    /// <exception cref="JournalException">A journal is in use, or is damaged and no intact prefix is wanted or found.</exception>
    public static Survivors Read(DataDirectory own, StoppedJournal journal, SiloSettings settings)
    {
        var copies = new List<DataDirectory>();
        var damage = new List<string>();
        try
        {
            // A directory that is named twice, or is the node's own, cannot be locked again.
            foreach (var path in settings.Survivors.Select(Normalize).Except([Normalize(own.Path)]))
            {
                try
                {
                    copies.Add(Open(path));
                    RequireSameCluster(own, copies[^1]);
                }
                catch (JournalException error) when (settings.AcceptsPrefix && error.Cause == JournalFailure.Damage)
                {
                    damage.Add($"'{path}' is not used, because its database is missing or its identity cannot be read");
                }
            }

            RequireDistinctNodes([own, .. copies]);
            List<StoppedJournal> journals = [journal, .. copies.Select(copy => new StoppedJournal(copy))];
            return MergeAll(journals, damage, settings.AcceptsPrefix);
        }
        finally
        {
            copies.ForEach(copy => copy.Dispose());
        }
    }

    private static string Normalize(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    private static DataDirectory Open(string path) => JournalFile.HasAnyPart(path)
        ? DataDirectory.OpenForReading(path)
        : throw new SettingsException($"cannot recover: --survivor '{path}' has no journal; "
            + "name a copy of a stopped node's whole data directory");

    private static void RequireSameCluster(DataDirectory own, DataDirectory copy)
    {
        if (copy.ClusterId != own.ClusterId)
        {
            var owner = copy.ClusterId is null ? "no cluster" : $"cluster {copy.ClusterId}";
            throw new SettingsException($"cannot recover: --survivor '{copy.Path}' belongs to {owner}, but this node belongs to "
                + $"cluster {own.ClusterId}; omit that directory");
        }
    }

    // The operator meant to copy another node, whose writes would be lost unnoticed.
    private static void RequireDistinctNodes(List<DataDirectory> directories)
    {
        if (directories.GroupBy(directory => directory.Node).FirstOrDefault(same => same.Count() > 1) is { } repeated)
        {
            throw new SettingsException($"cannot recover: '{repeated.First().Path}' and '{repeated.Last().Path}' both belong to "
                + $"node {repeated.Key}; give --survivor one copy of each other survivor");
        }
    }

    private static Survivors MergeAll(List<StoppedJournal> journals, List<string> damage, bool acceptsPrefix)
    {
        var stores = new List<SurvivingStore>();
        var lost = new List<string>();
        var holdersByStore = journals.SelectMany(holder => holder.ListStores(), (holder, store) => (Holder: holder, Store: store))
            .GroupBy(found => found.Store, found => found.Holder).OrderBy(holders => holders.Key, StringComparer.Ordinal);
        foreach (var holders in holdersByStore)
        {
            var salvage = Merge([.. holders], holders.Key);
            if (salvage.View is { } view)
            {
                stores.Add(new(holders.Key, view, salvage.Decided) { Damage = salvage.Damage });
            }
            else
            {
                lost.Add(holders.Key);
                damage.AddRange(salvage.Damage.Select(clause => $"store {holders.Key}: {clause}"));
            }
        }

        damage.AddRange(journals.Where(journal => journal.Directory.Damage is not null)
            .Select(journal => $"the journal in '{journal.Directory.Path}' failed its verification"));
        if (stores.Count == 0)
        {
            throw JournalErrors.NoSnapshot(lost.FirstOrDefault(DoozerOptions.DefaultStore), damage);
        }

        StoppedNodeData.RequireAccepted(journals, acceptsPrefix);
        var copies = journals.Skip(1).ToDictionary(journal => journal.Directory.Node, journal => journal.Directory.Path);
        return new(stores, copies, damage, lost);
    }

    private static StoreSalvage Merge(List<StoppedJournal> holders, string store)
    {
        try
        {
            return StoreSalvage.Read(holders, store);
        }
        catch (InvariantViolationException exception) when (holders.Count > 1)
        {
            throw new SettingsException($"cannot recover: the copies of store {store} cannot be merged: "
                + $"{exception.Message.TrimEnd('.')}. Compare them with 'doozerd --dump', and omit the wrong directory");
        }
    }
}
