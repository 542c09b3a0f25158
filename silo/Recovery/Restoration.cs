using System.Globalization;
using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;

namespace Doozer.Silo;

/// <summary>Bootstraps a cluster with the files of a backup.</summary>
internal static class Restoration
{
    private const string LostAndFound = "lost+found";

    /// <summary>Restores a backup into an empty data directory.</summary>
    /// <returns>The message for the operator.</returns>
    /// <exception cref="SettingsException">
    /// The directory is not empty or the backup is incomplete. Nothing was written.
    /// </exception>
    public static async Task<string> RunAsync(
        string file, SiloSettings settings, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var directory = Path.GetFullPath(settings.DataDirectory!);
        if (Directory.Exists(directory)
            && Directory.EnumerateFileSystemEntries(directory, "*", new EnumerationOptions { AttributesToSkip = 0 })
                .Any(entry => Path.GetFileName(entry) is not (LostAndFound or SuccessorCluster.StagingDirectory)))
        {
            // A service passes the same options at every start.
            if (JournalFile.Exists(directory)
                && IdentityRules.IsLeftoverRestore(await FindBackupAsync(directory, loggers), Path.GetFullPath(file)))
            {
                return "--restore has no effect, because this node has restored that backup already and continues with its "
                    + "data; remove the option from its start command";
            }

            throw new SettingsException($"--restore needs an empty data directory, and there is something in '{directory}'; "
                + "to use the existing data, leave out --restore; to restore the backup, give another directory with -d");
        }

        var backup = Read(file);
        await RequireOldClusterStoppedAsync(settings, cancellationToken);
        var (files, revision) = await SuccessorCluster.RunAsync(backup.View, null, null, settings, loggers, cancellationToken);
        return string.Create(CultureInfo.InvariantCulture,
            $"restored {files} files as they were at revision {backup.Revision} "
            + $"(/ctl is not restored: create the access tokens again); the new cluster continues at revision {revision}");
    }

    /// <summary>Finds the path of the backup from which a data directory was restored, or null.</summary>
    private static async Task<string?> FindBackupAsync(string directory, ILoggerFactory loggers)
    {
        using var metrics = DoozerMetrics.CreateUnpublished();
        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = directory });
        await using var journal = new NodeJournal(identity, new NodeFault(() => { }), metrics, loggers);
        return journal.Journal.GetRecord(SuccessorCluster.BackupRecord) is { } name ? Encoding.UTF8.GetString(name) : null;
    }

    /// <summary>Checks that the old cluster has stopped. Otherwise this node's peers would belong to another cluster.</summary>
    private static async Task RequireOldClusterStoppedAsync(SiloSettings settings, CancellationToken cancellationToken)
    {
        using var probe = new PeerProbe(settings);
        if (IdentityRules.Restore(await probe.ProbeAllAsync([], cancellationToken)) is { Peer: { } peer } decision)
        {
            var reason = $"--restore creates a new cluster, but a cluster is still running: a node answers at {peer.Address}. "
                + "Leave out --restore: then this node joins it, and nothing is lost. "
                + "To return to the backup, first stop all nodes and move their data directories away";
            throw new SettingsException(
                decision.Outcome == IdentityOutcome.Fence
                    ? await FenceMarkers.WriteAsync(settings.DataDirectory!, reason) : reason);
        }
    }

    private static StoreSnapshot Read(string file)
    {
        try
        {
            using var stream = File.OpenRead(file);
            return SnapshotCodec.Decode(ReadChunks(stream));
        }
        catch (InvariantViolationException exception)
        {
            throw new SettingsException(
                $"--restore: '{file}' is not a complete backup, and nothing was restored; use another one: {exception.Message}. "
                + "A backup is what 'doozer backup' writes; "
                + "to load the output of 'doozer dump' into a running cluster, use 'doozer load'");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new SettingsException($"--restore: the backup cannot be read: {exception.Message}");
        }
    }

    private static IEnumerable<byte[]> ReadChunks(FileStream stream)
    {
        while (true)
        {
            var chunk = new byte[Backup.ChunkBytes];
            var length = stream.ReadAtLeast(chunk, chunk.Length, throwOnEndOfStream: false);
            if (length == 0)
            {
                yield break;
            }

            yield return chunk[..length];
        }
    }
}
