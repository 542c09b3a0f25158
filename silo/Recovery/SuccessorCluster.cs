using System.Globalization;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Security;

namespace Doozer.Silo;

/// <summary>The cluster that a recovery replaces.</summary>
/// <param name="ClusterId">The cluster of its stores.</param>
/// <param name="Register">The survivor's votes in the membership register, if it has any.</param>
/// <param name="File">The file name under which the survivor's journal is kept.</param>
/// <param name="IsDamaged">Whether that journal is damaged.</param>
internal sealed record ReplacedCluster(string ClusterId, RegisterVotes? Register, string File, bool IsDamaged);

/// <summary>One store of a new cluster.</summary>
/// <param name="Name">The store's name.</param>
/// <param name="Files">The number of files that were copied.</param>
/// <param name="Revision">The revision at which the store continues.</param>
internal sealed record SuccessorStore(string Name, long Files, Revision Revision);

/// <summary>A cluster that a restore or a recovery has created.</summary>
/// <param name="Id">The ID that <c>doozer status</c> will show.</param>
/// <param name="Stores">Its stores.</param>
internal sealed record CreatedCluster(string Id, IReadOnlyList<SuccessorStore> Stores)
{
    /// <summary>Returns the last line of the output. The Kubernetes runbook reads the ID from its end.</summary>
    public string DescribeCheck(SiloSettings settings)
    {
        var command = "doozer status --wait";
        if (RecoveryPlan.ListNodes(settings) is { Count: < 3 })
        {
            // The wait ends only when the cluster can lose a voter.
            command = "doozer status";
        }

        return $"The new cluster has the ID {Id}. Check that it serves with: {command} --cluster-id {Id}";
    }
}

/// <summary>
/// Creates the cluster of a restore or a recovery. Its journal is written beside the node's data and replaces that in one step,
/// so an interrupted attempt changes no store. The result is the data directory of a stopped bootstrap node.
/// </summary>
/// <param name="settings">The node's settings.</param>
/// <param name="replaced">The cluster that is recovered, or null for a restore.</param>
/// <param name="loggers">Creates the journal's logger.</param>
internal sealed class SuccessorCluster(SiloSettings settings, ReplacedCluster? replaced, ILoggerFactory loggers)
{
    /// <summary>The subdirectory for the new journal. Leftovers of an interrupted attempt are discarded.</summary>
    public const string StagingDirectory = "new-cluster";

    /// <summary>Creates the cluster.</summary>
    /// <param name="stores">The initial files of each store.</param>
    /// <param name="cancellationToken">Cancels the work before the journal is replaced.</param>
    public async Task<CreatedCluster> CreateAsync(
        IReadOnlyDictionary<string, StoreView> stores, CancellationToken cancellationToken)
    {
        var staging = Path.Combine(settings.DataDirectory!, StagingDirectory);
        if (Directory.Exists(staging))
        {
            Directory.Delete(staging, recursive: true);
        }

        if (!Directory.Exists(settings.DataDirectory))
        {
            DataDirectory.EnsureCreated(settings.DataDirectory!);
            DiskSync.SyncParent(settings.DataDirectory!);
        }

        var created = await WriteAsync(staging, stores, cancellationToken);
        if (replaced is { IsDamaged: true })
        {
            JournalFile.KeepIdentity(settings.DataDirectory!, replaced.File);
            JournalFile.SetWalAside(settings.DataDirectory!, replaced.File);
        }

        JournalFile.Move(staging, settings.DataDirectory!, replaced?.File);
        return created;
    }

    /// <summary>Returns the files outside <c>/ctl</c> that a new cluster would take from a store now.</summary>
    public static IEnumerable<DoozerEntry> FindKept(StoreView view)
    {
        var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return view.Walk(Glob.Everything)
            .Where(file => !ControlFiles.Contains(file.Path) && Backup.Survives(new(file.Lease), nowMs));
    }

    /// <summary>Describes each store with a sentence, which names the store unless it is doozerd's only one.</summary>
    public static string Describe(IReadOnlyList<SuccessorStore> stores, Func<SuccessorStore, FormattableString> describe) =>
        string.Join("; ", stores.Select(store =>
            (stores is [{ Name: DoozerOptions.DefaultStore }] ? "" : $"store {store.Name}: ")
            + describe(store).ToString(CultureInfo.InvariantCulture)));

    /// <summary>Names the listed stores that have no data, or returns null if there is none.</summary>
    /// <remarks>The node creates them when it starts. Only the application knows an embedded silo's list.</remarks>
    public static string? DescribeMissing(SiloSettings settings, IEnumerable<string> found)
    {
        var missing = settings.Stores.Except(found).ToList();
        if (missing.Count > 0)
        {
            var others = settings.Embedded is null ? "" : ", and any other that is not named above";
            return $"WARNING: no data was found for these stores, which start empty: {string.Join(", ", missing)}{others}";
        }

        return settings.Embedded is null ? null : "Any other store that the silos list starts empty";
    }

    /// <summary>Tells the operator how to start the new cluster, and which stores doozerd would not serve.</summary>
    public string DescribeNextStep(IReadOnlyList<SuccessorStore> stores, string others)
    {
        if (settings.Embedded is { Address: null })
        {
            return "Now start this silo alone, with an empty membership table. When it serves, start the others with empty data "
                + "directories";
        }

        if (settings.Embedded is not null)
        {
            return "Now start this silo, and the others with empty data directories";
        }

        var step = $"Now start this node, and every other node with an empty data directory and its usual options{others}";
        var unserved = stores.Select(store => store.Name).Except(settings.Stores).ToList();
        if (unserved.Count == 0)
        {
            return step;
        }

        return $"{step}. WARNING: doozerd serves and replicates only the stores in --stores. The other stores "
            + $"({string.Join(", ", unserved)}) are kept in this directory alone; start every node with "
            + $"--stores {string.Join(',', settings.Stores.Concat(unserved))}, or for embedded silos, see 'doozerd restore -h'";
    }

    private async Task<CreatedCluster> WriteAsync(
        string staging, IReadOnlyDictionary<string, StoreView> stores, CancellationToken cancellationToken)
    {
        using var metrics = DoozerMetrics.CreateUnpublished();
        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = staging });
        await using var journal = new NodeJournal(identity, new NodeFault(() => { }), metrics, loggers);
        var written = new List<SuccessorStore>();
        foreach (var (name, files) in stores)
        {
            var genesis = CreateGenesis(identity.Self, files);
            var microseconds = (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
            string[] kept = replaced is null ? [] : [AccessEntry.Directory, ControlPaths.TokenLimits];
            var state = Backup.CreateSuccessor(files, microseconds, genesis, kept);
            await journal.SaveFirstStateAsync(name, state, cancellationToken);
            var versionLists = state.View.Stat(ControlPaths.VersionedDirectories).IsFile ? 1 : 0;
            written.Add(new(name, state.View.FileCount - genesis.Count - versionLists, state.Revision));
        }

        var epoch = written.Max(store => store.Revision.Value);
        var cluster = replaced is null
            ? ClusterIncarnation.Restore(DataDirectory.NewClusterId(), epoch, settings.Membership.Peers)
            : ClusterIncarnation.Parse(replaced.ClusterId).Recover(epoch);
        await journal.MarkBootstrapNodeAsync(cluster.Text, cancellationToken);
        if (replaced is not null)
        {
            // A restored cluster must still claim its name in the boot cluster (-b). A recovered cluster already has it.
            await journal.BootstrapAsync(join: true, cancellationToken);
        }

        await new SuccessorRegister(settings, replaced).WriteAsync(
            journal, identity.Self, cluster, stores.Keys, cancellationToken);
        return new(cluster.Text, written);
    }

    // An embedded silo publishes its real address when it starts, but nothing corrects the cluster's name.
    private IReadOnlyList<Command> CreateGenesis(NodeId self, StoreView files)
    {
        var oldName = settings.Embedded is null ? null : ControlFiles.Text(files, ControlFiles.Name);
        var address = settings.Embedded?.Address ?? settings.Name.ToString();
        return
        [
            .. ControlFiles.Genesis(oldName ?? settings.ClusterName, self, address, Environment.MachineName, ""),
            ControlFiles.RecordFormat(self),
        ];
    }
}
