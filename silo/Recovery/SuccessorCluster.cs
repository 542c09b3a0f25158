using System.Text;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;

namespace Doozer.Silo;

/// <summary>
/// Creates the cluster of a restore or a recovery. Its journal is written beside the node's data and replaces that in one step,
/// so an interrupted attempt changes nothing. The result is the data directory of a stopped bootstrap node.
/// </summary>
internal static class SuccessorCluster
{
    /// <summary>The subdirectory for the new journal. Leftovers of an interrupted attempt are discarded.</summary>
    public const string StagingDirectory = "new-cluster";

    /// <summary>The record that names the backup from which a cluster was restored.</summary>
    public const string BackupRecord = "backup";

    /// <summary>Creates the cluster.</summary>
    /// <param name="files">The initial files.</param>
    /// <param name="replaced">The replaced cluster and the file name under which its journal is kept, or null.</param>
    /// <param name="kept">The directory under <c>/ctl</c> to keep, or null.</param>
    /// <returns>The number of files copied, and the revision at which the cluster continues.</returns>
    public static async Task<(long Files, Revision Revision)> RunAsync(
        StoreView files, (string ClusterId, string File)? replaced, string? kept, SiloSettings settings,
        ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var staging = Path.Combine(settings.DataDirectory!, StagingDirectory);
        if (Directory.Exists(staging))
        {
            Directory.Delete(staging, recursive: true);
        }

        DataDirectory.EnsureCreated(settings.DataDirectory!);
        var written = await WriteAsync(staging, files, replaced?.ClusterId, kept, settings, loggers, cancellationToken);
        JournalFile.Move(staging, settings.DataDirectory!, replaced?.File);
        return written;
    }

    private static async Task<(long Files, Revision Revision)> WriteAsync(
        string staging, StoreView files, string? replaced, string? kept, SiloSettings settings,
        ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        using var metrics = DoozerMetrics.CreateUnpublished();
        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = staging });
        await using var journal = new NodeJournal(identity, new NodeFault(() => { }), metrics, loggers);
        IReadOnlyList<Command> genesis =
        [
            .. ControlFiles.Genesis(settings.ClusterName, identity.Self, settings.Name.ToString(), Environment.MachineName, ""),
            ControlFiles.RecordFormat(identity.Self),
        ];
        var microseconds = (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        var state = Backup.CreateSuccessor(files, microseconds, genesis, kept);
        var epoch = state.Revision.Value;
        var clusterId = (replaced is null
            ? ClusterIncarnation.Restore(DataDirectory.NewClusterId(), epoch, settings.Attach.Select(address =>
                address.ToString()))
            : ClusterIncarnation.Parse(replaced).Recover(epoch)).Text;

        // A node with stored votes does not ask its peers whether a cluster exists.
        var votes = RegisterVotes.Bootstrap(new(identity.Self, settings.RegisterAddress), clusterId, settings.ClusterName);
        await new RecordedVotes(journal).SaveAsync(votes, cancellationToken);
        if (settings.Restore is { } backup)
        {
            var path = Encoding.UTF8.GetBytes(Path.GetFullPath(backup));
            await journal.Journal.PutRecordAsync(BackupRecord, path, cancellationToken);
        }

        await journal.BootstrapFromStateAsync(clusterId, "default", state, cancellationToken);
        if (replaced is not null)
        {
            // A restored cluster must still claim its name in the boot cluster (-b). A recovered cluster already has it.
            await journal.BootstrapAsync(join: true, cancellationToken);
        }

        return (state.View.FileCount - genesis.Count, state.Revision);
    }
}
