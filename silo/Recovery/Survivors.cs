using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Journal;

namespace Doozer.Silo;

/// <summary>The data that a recovery finds in the node's directory, and in copies of the other survivors' directories.</summary>
/// <param name="Stores">Every store that one of the directories has.</param>
/// <param name="Copies">The directory of each other node that was read.</param>
/// <param name="IsAnyDamaged">Whether one of the journals is damaged.</param>
internal sealed record Survivors(
    IReadOnlyList<SurvivingStore> Stores, IReadOnlyDictionary<NodeId, string> Copies, bool IsAnyDamaged)
{
    /// <summary>Reads and merges the directories.</summary>
    /// <exception cref="SettingsException">A copy is not that of another node of the same cluster.</exception>
    /// <exception cref="JournalException">A journal is in use, or is damaged and no intact prefix is wanted or found.</exception>
    public static Survivors Read(DataDirectory own, StoppedJournal journal, SiloSettings settings)
    {
        var copies = new List<DataDirectory>();
        try
        {
            // A directory that is named twice, or is the node's own, cannot be locked again.
            foreach (var path in settings.Survivors.Select(Normalize).Except([Normalize(own.Path)]))
            {
                copies.Add(Open(path));
                RequireSameCluster(own, copies[^1]);
            }

            RequireDistinctNodes([own, .. copies]);
            List<StoppedJournal> journals = [journal, .. copies.Select(copy => new StoppedJournal(copy))];
            var stores = journals.SelectMany(holder => holder.ListStores(), (holder, store) => (Holder: holder, Store: store))
                .GroupBy(found => found.Store, found => found.Holder).OrderBy(holders => holders.Key, StringComparer.Ordinal)
                .Select(holders => Merge([.. holders], holders.Key, settings.AcceptsPrefix)).ToList();
            var paths = copies.ToDictionary(copy => copy.Node, copy => copy.Path);
            return new(stores, paths, journals.Exists(read => read.Damage is not null));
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

    private static SurvivingStore Merge(List<StoppedJournal> holders, string store, bool acceptsPrefix)
    {
        try
        {
            return StoppedNodeData.Read(holders, store, acceptsPrefix);
        }
        catch (InvariantViolationException exception) when (holders.Count > 1)
        {
            throw new SettingsException($"cannot recover: the copies of store {store} cannot be merged: "
                + $"{exception.Message.TrimEnd('.')}. Compare them with 'doozerd --dump', and omit the wrong directory");
        }
    }
}
