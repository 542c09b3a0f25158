using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer backup</c></summary>
internal sealed class BackupCommand : Verb
{
    private const string StandardOutput = "-";

    private static readonly VerbOption<bool> AllStores = VerbOption.Flag("--all");
    private static readonly VerbOption<long?> Keep = VerbOption.Integer("--keep", 1);
    private static readonly VerbOption<bool> Force = VerbOption.Flag("--force");

    internal override string Name => "backup";

    internal override string Arguments => "<file>";

    internal override string Summary => "save a snapshot of every store to a local file";

    internal override IEnumerable<string> Synonyms => ["snapshot"];

    internal override string Details => """
        Saves a consistent snapshot of each store to a local file, and prints its revision.
        With --store or -r, it saves one store. The cluster keeps serving:

          doozer backup /backups/doozer-$(date +%F)
          revision 48213: 1024 files, 3471 KiB

        In a crontab, write \% for %.

        The file is renamed into place once it is complete and flushed to disk; an existing
        file is kept until then. A symbolic link is followed. A pipe or a device is written
        directly, as is standard output if <file> is -; the summary then goes to standard error.

        A backup needs a quorum. Without one, you can still save the data of a surviving
        node by passing its revision, which 'doozer status' prints, to -r:

          doozer -a 'doozer:?ca=10.0.0.2' -r 48213 backup /backups/rescued

        To take single files from a backup, use 'doozerd dump' and 'doozer load'.

        A restore bootstraps a new cluster. Writes made after the backup are lost, and locks,
        access tokens and other files below /ctl are not restored. To restore:

          1. Stop every node of the old cluster, and wait until each has exited. Otherwise
             two clusters may accept writes.
          2. On each node, move the contents of the data directory elsewhere (the systemd
             unit uses /var/lib/doozerd). Keep them until you have verified the restore.
          3. On one node, run 'doozerd restore' with the node's usual options. Always list all
             nodes with -a: the restore uses that list to check that the old cluster has
             stopped, and to fence its nodes.

               doozerd restore /backups/doozer-2026-12-18 -d /var/lib/doozerd \
                 -l 10.0.0.1:8046 -a 10.0.0.1:8046,10.0.0.2:8046,10.0.0.3:8046

             For embedded silos, see 'doozerd restore -h'.
          4. Give the restored files the owner of the data directory.
          5. Start the nodes as usual, and run the 'doozer status' command that the restore
             printed, which checks the cluster's ID.

          --all     write a ZIP archive even if the cluster has only the default store
          --keep N  <file> is a directory: save doozer-DATE-TIME.backup there, and then delete
                    all but the newest N such backups of the same cluster and stores. For one
                    store other than the default, the name is doozer-DATE-TIME-STORE.backup
          --force   replace <file> although it is not a backup of this cluster, or has a
                    store that the new backup lacks

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [AllStores, Keep, Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        if (context.Get(AllStores) && BackupWriter.SelectsOneStore(context.Options))
        {
            throw new UsageException($"{Name}: --store and -r apply to one store; leave them out, or leave out --all", Name);
        }

        if (context.Path.Length == 0 || (context.Get(Keep) is not null && !Directory.Exists(context.Path)))
        {
            throw new UsageException($"{Name}: give a file, or with --keep an existing directory, not \"{context.Path}\"", Name);
        }

        var backup = new BackupWriter(context, await context.FindClusterAsync(cancellationToken), context.Get(AllStores));
        if (context.Path == StandardOutput)
        {
            await WriteToOutputAsync(context, backup, cancellationToken);
        }
        else
        {
            await WriteToPathAsync(context, backup, cancellationToken);
        }

        if (backup.Omitted.Count > 0)
        {
            string names = ServerError.Printable(string.Join(", ", backup.Omitted));
            context.Console.WriteWarning($"this backup omits other stores ({names}); without --store and -r, it has them all");
        }

        return ExitCode.Success;
    }

    private static void ReportOnStandardError(VerbContext context, BackupWriter backup)
    {
        foreach (string line in backup.Summary)
        {
            context.Console.WriteError(line);
        }
    }

    private static async Task WriteToOutputAsync(VerbContext context, BackupWriter backup, CancellationToken cancellationToken)
    {
        await backup.WriteAsync(
            bytes =>
            {
                context.Output.Write(bytes.Span);
                return context.Output.FlushIfLargeAsync(cancellationToken);
            },
            cancellationToken);
        await context.Output.FlushAsync(cancellationToken);
        ReportOnStandardError(context, backup);
    }

    private static async Task WriteToPathAsync(VerbContext context, BackupWriter backup, CancellationToken cancellationToken)
    {
        try
        {
            if (context.Get(Keep) is { } keep)
            {
                await WriteToDirectoryAsync(context, backup, (int)keep, cancellationToken);
            }
            else
            {
                await WriteToFileAsync(context, backup, cancellationToken);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"cannot write {context.Path}: {exception.Message}");
        }
    }

    private static async Task WriteToDirectoryAsync(
        VerbContext context, BackupWriter backup, int keep, CancellationToken cancellationToken)
    {
        // Backups of several stores may run at the same time, so each needs a partial file of its own.
        DateTimeOffset started = context.Console.Time.GetUtcNow();
        using var file = new DurableFile(Path.Combine(context.Path, $"doozer-{Path.GetRandomFileName()}.partial"));
        await backup.WriteAsync(bytes => file.Content.WriteAsync(bytes, cancellationToken).AsTask(), cancellationToken);
        string path = file.Commit(() => BackupDirectory.NameIn(context.Path, started, backup.Contents.Stores));
        context.Output.Write($"{string.Join('\n', backup.Summary)}\nsaved {path}\n");
        BackupDirectory.DeleteOlder(path, backup.Contents, keep, context.Console);
    }

    private static async Task WriteToFileAsync(VerbContext context, BackupWriter backup, CancellationToken cancellationToken)
    {
        // Opening a pipe blocks until it has a reader, and Ctrl-C must still stop the command.
        await using FileStream? stream =
            await Task.Run(() => BackupTarget.TryOpenStream(context.Path)).WaitAsync(cancellationToken);
        if (stream is not null)
        {
            await backup.WriteAsync(bytes => stream.WriteAsync(bytes, cancellationToken).AsTask(), cancellationToken);

            // The stream may be this program's standard output.
            ReportOnStandardError(context, backup);
            return;
        }

        string path = BackupTarget.Resolve(context.Path);
        if (Directory.Exists(path))
        {
            throw new IOException("it is a directory; name a file, or add --keep");
        }

        using var file = new DurableFile(path + ".partial");
        await backup.WriteAsync(bytes => file.Content.WriteAsync(bytes, cancellationToken).AsTask(), cancellationToken);
        bool hasContent = new FileInfo(path) is { Exists: true, Length: > 0 };
        if (hasContent && !context.Get(Force) && backup.Contents.FindLoss(BackupContents.TryRead(path)) is { } loss)
        {
            throw new CommandException(
                $"no backup was saved: {path} {loss}; choose another name, or add --force to replace that file");
        }

        file.Commit(path);
        context.Output.Write(string.Join('\n', backup.Summary) + "\n");
    }
}
