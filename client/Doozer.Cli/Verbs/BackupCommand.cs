using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer backup</c></summary>
internal sealed class BackupCommand : Verb
{
    private const string StandardOutput = "-";
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    internal override string Name => "backup";

    internal override string Arguments => "<file>";

    internal override string Summary => "save a snapshot of the store to a local file";

    internal override IEnumerable<string> Synonyms => ["snapshot", "restore"];

    internal override string Details => """
        Saves a consistent snapshot of all files to a local file, and prints its revision.
        The cluster keeps serving, and any node can provide the snapshot:

          doozer backup /backups/doozer-$(date +%F)
          revision 48213: 1024 files, 3471 KiB

        In a crontab, write \% for %.

        The file is renamed into place once it is complete and flushed to disk; an existing
        file is kept until then. If <file> is -, the backup goes to standard output.

        A backup needs a quorum. Without one, you can still save the data of a surviving
        node by passing its revision, which 'doozer status' prints, to -r:

          doozer -a 'doozer:?ca=10.0.0.2' -r 48213 backup /backups/rescued

        A restore bootstraps a new cluster. Writes made after the backup are lost, and locks,
        access tokens and other files below /ctl are not restored. To restore:

          1. Stop every node of the old cluster, and wait until each has exited. Otherwise
             two clusters may accept writes.
          2. On each node, move the contents of the data directory elsewhere (the systemd
             unit uses /var/lib/doozerd). Keep them until you have verified the restore.
          3. Start one node with its usual options and --restore. Always list all nodes with
             -a: the restore uses that list to check that the old cluster has stopped, and to
             fence its nodes.

               doozerd -l 10.0.0.1:8046 -a 10.0.0.1:8046,10.0.0.2:8046,10.0.0.3:8046 \
                 -d /var/lib/doozerd --restore /backups/doozer-2026-12-18

          4. With systemd, stop that process once it is serving, and give the restored files
             the owner of the data directory.
          5. Start the nodes as usual, without --restore, and check 'doozer status'.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        session.ReportOutages();
        var copy = new SnapshotReader(session, "/**", context.Options.Revision);
        if (context.Path == StandardOutput)
        {
            await CopyAsync(context, copy, bytes =>
            {
                context.Output.Write(bytes.Span);
                return context.Output.FlushIfLargeAsync(cancellationToken);
            }, cancellationToken);
            await context.Output.FlushAsync(cancellationToken);
            context.Console.WriteError(Describe(copy));
            return ExitCode.Success;
        }

        try
        {
            using var file = new AtomicLocalFile(context.Path);
            await CopyAsync(context, copy, bytes => file.WriteAsync(bytes.Memory, cancellationToken).AsTask(), cancellationToken);
            file.Complete();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"cannot write {context.Path}: {exception.Message}");
        }

        context.Output.Write(Describe(copy) + "\n");
        return ExitCode.Success;
    }

    private static async Task CopyAsync(
        VerbContext context, SnapshotReader copy, Func<ByteString, Task> writeAsync, CancellationToken cancellationToken)
    {
        long shown = context.Console.Time.GetTimestamp();
        long bytes = 0;
        await foreach (ByteString chunk in copy.ReadChunksAsync(cancellationToken))
        {
            await writeAsync(chunk);
            bytes += chunk.Length;
            if (bytes >> 20 > 0 && context.Console.Time.GetElapsedTime(shown) >= ProgressInterval)
            {
                shown = context.Console.Time.GetTimestamp();
                context.Console.WriteError(
                    string.Create(CultureInfo.InvariantCulture, $"{bytes >> 20} of about {copy.Header.SizeBytes >> 20} MiB"));
            }
        }
    }

    private static string Describe(SnapshotReader copy) => string.Create(
        CultureInfo.InvariantCulture,
        $"revision {copy.Header.Revision}: {copy.Header.Files} files, {(copy.Header.SizeBytes + 1023) >> 10} KiB");
}
