using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Node;

namespace Doozer.Silo;

/// <summary>
/// Creates the membership register of a restored or recovered cluster, with this node as its only acceptor. A node with stored
/// votes does not ask its peers whether a cluster exists, and empty nodes join it.
/// </summary>
internal sealed class SuccessorRegister(SiloSettings settings, ReplacedCluster? replaced)
{
    /// <summary>Reads the votes that an embedded silo keeps in a directory of their own, or null if it has none.</summary>
    public static RegisterVotes? ReadSeparate(string directory)
    {
        if (!File.Exists(Path.Combine(directory, SqliteRegisterStorage.FileName)))
        {
            return null;
        }

        using var storage = SqliteRegisterStorage.Open(directory);
        return storage.Load();
    }

    /// <summary>Writes the votes, unless the silo uses an external membership provider.</summary>
    public async Task WriteAsync(
        NodeJournal journal,
        NodeId self,
        ClusterIncarnation cluster,
        IEnumerable<string> stores,
        CancellationToken cancellationToken)
    {
        if (settings.Membership is not { Address: { } address } membership)
        {
            return;
        }

        var row = new StoreRow(cluster.Text, self, IsInMemory: false);
        if (membership.Directory is not { } directory)
        {
            await new RecordedVotes(journal).SaveAsync(CreateVotes(new(self, address), cluster, row, stores), cancellationToken);
            return;
        }

        if (replaced is not null)
        {
            Copy(Path.Combine(directory, SqliteRegisterStorage.FileName), Path.Combine(directory, replaced.File));
        }

        using var storage = SqliteRegisterStorage.Open(directory);
        await storage.SaveAsync(CreateVotes(new(storage.Node, address), cluster, row, stores), cancellationToken);
    }

    private static void Copy(string from, string to)
    {
        var temporary = to + ".tmp";
        using var copy = new DurableFile(temporary);
        copy.Content.Write(File.ReadAllBytes(from));

        // A file system with fixed modes may reject any request to set one.
        if (!OperatingSystem.IsWindows() && File.GetUnixFileMode(temporary) != File.GetUnixFileMode(from))
        {
            File.SetUnixFileMode(temporary, File.GetUnixFileMode(from));
        }

        copy.Commit(to);
    }

    private RegisterVotes CreateVotes(RegisterPeer self, ClusterIncarnation cluster, StoreRow row, IEnumerable<string> stores)
    {
        // The register of embedded silos has an ID and a name of its own. Its ID must succeed the old one to fence old silos.
        var old = settings.Embedded is null ? null : replaced?.Register;
        var id = old is null ? cluster : ClusterIncarnation.Parse(old.ClusterId).Recover(cluster.Epoch);
        var version = Math.Max(MembershipVersions.LowestAt(cluster.Epoch), replaced?.Register?.Accepted?.TableVersion ?? 0);
        var votes = RegisterVotes.Bootstrap(self, id.Text, old?.ClusterName ?? settings.ClusterName, version);

        // Without these rows, an empty silo that opens its stores before this one would create them again, empty.
        var state = votes.Accepted!;
        foreach (var store in stores)
        {
            var table = MembershipRows.ToTable(state, new Dictionary<string, long>(), only: null);
            var changed = MembershipRows.Insert(state, StoreRows.Encode(table, store, row), next: null, replaces: null)!;
            state = changed.After(state, changeId: Random.Shared.NextInt64());
        }

        return votes with { Accepted = state };
    }
}
