using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Node;

namespace Doozer.Silo;

/// <summary>Bootstraps a cluster with the files of a backup.</summary>
internal static class Restoration
{
    // A file system, an interrupted restore and a silo's default directory have these entries, which hold no data.
    private static readonly string[] IgnoredEntries = ["lost+found", SuccessorCluster.StagingDirectory, ".gitignore"];

    /// <summary>Restores all stores of a backup into an empty data directory.</summary>
    /// <param name="input">The operator's input, or null without a terminal.</param>
    /// <returns>The message for the operator.</returns>
    /// <exception cref="SettingsException">
    /// The directory is not empty or the backup is incomplete. Nothing was written.
    /// </exception>
    public static async Task<string> RunAsync(
        string file, SiloSettings settings, TextReader? input, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var directory = Path.GetFullPath(settings.DataDirectory!);
        RequireEmpty(directory);
        if (settings.Membership.Directory is { } membership)
        {
            RequireEmpty(Path.GetFullPath(membership));
        }

        var backup = BackupReader.Read(file);
        await RequireOldClusterStoppedAsync(settings, cancellationToken);
        await RequireSiloStoppedAsync(settings, cancellationToken);
        await RequireConfirmationAsync(settings, input, cancellationToken);
        var successor = new SuccessorCluster(settings, replaced: null, loggers);
        var created = await successor.CreateAsync(backup, cancellationToken);
        var stores = created.Stores;
        var result = SuccessorCluster.Describe(stores, store =>
            $"restored {store.Files} files as they were at revision {backup[store.Name].Revision}, now at {store.Revision}");
        if (SuccessorCluster.DescribeMissing(settings, backup.Keys) is { } missing)
        {
            result += $". {missing}. To keep them, restore a backup that has all stores";
        }

        if (stores.All(store => store.Files == 0))
        {
            result += ". WARNING: the backup has no data. If it was taken after the loss, restore an older one instead";
        }

        return $"{result}. /ctl is not restored: create the access tokens again. {successor.DescribeNextStep(stores, "")}"
            + $".\n{created.DescribeCheck(settings)}";
    }

    private static void RequireEmpty(string directory)
    {
        var entries = Directory.Exists(directory)
            ? Directory.EnumerateFileSystemEntries(directory, "*", new EnumerationOptions { AttributesToSkip = 0 })
            : [];
        if (entries.Any(entry => !IgnoredEntries.Contains(Path.GetFileName(entry))))
        {
            throw new SettingsException($"a restore needs an empty data directory, but '{directory}' is not empty; "
                + "to use the existing data, start the node normally; to restore the backup, move that data away first");
        }
    }

    /// <summary>Checks the silo's own address. A restored node that records it would fence the silo that runs there.</summary>
    private static async Task RequireSiloStoppedAsync(SiloSettings settings, CancellationToken cancellationToken)
    {
        if (settings.Embedded?.Address is { } address
            && await PeerProbe.IsListeningAsync(address, settings.ProbeTimeout, cancellationToken))
        {
            throw new SettingsException($"nothing has changed: the restored node would take the address {address}, where a silo "
                + "is still running. Stop all silos first. To verify a backup beside them, give only -d and an unused -l");
        }
    }

    /// <summary>Asks the operator if no node could be probed.</summary>
    private static async Task RequireConfirmationAsync(
        SiloSettings settings, TextReader? input, CancellationToken cancellationToken)
    {
        if (settings.Membership.Peers.Count > 0 || settings.AreAllStopped)
        {
            return;
        }

        var condition = settings.Embedded is { Address: null }
            ? "all silos stopped, and is the membership table empty"
            : "all nodes stopped";
        if (input is not null && await DirectoryPreparation.ConfirmAsync($"Are {condition}?", input, cancellationToken))
        {
            return;
        }

        throw new SettingsException("nothing has changed: a running cluster would serve beside the restored one, and there is no "
            + "list of nodes (-a, Peers or --silos) to check. Give that list, or stop all nodes and confirm with --all-stopped");
    }

    /// <summary>Checks that the old cluster has stopped. Otherwise this node's peers would belong to another cluster.</summary>
    private static async Task RequireOldClusterStoppedAsync(SiloSettings settings, CancellationToken cancellationToken)
    {
        using var probe = new PeerProbe(settings);
        if (IdentityRules.Restore(await probe.ProbeAllAsync([], cancellationToken)) is { Peer: { } peer } decision)
        {
            var reason = $"a restore creates a new cluster, but a cluster is still running: a node answers at {peer.Address}. "
                + "Start this node without a restore: then it joins that cluster, and nothing is lost. "
                + "To return to the backup, first stop all nodes and move their data directories away";
            throw new SettingsException(
                decision.Outcome == IdentityOutcome.Fence
                    ? await FenceMarkers.WriteAsync(settings.DataDirectory!, reason) : reason);
        }
    }
}
