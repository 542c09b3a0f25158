using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer delall</c></summary>
internal sealed class DelAllCommand : Verb
{
    private static readonly VerbOption<bool> DryRun = VerbOption.Flag("--dry-run");
    private static readonly VerbOption<bool> Force = VerbOption.Flag("--force");

    internal override string Name => "delall";

    internal override string Arguments => "<glob>";

    internal override string Summary => "delete all files that match a glob";

    internal override string Details => """
        Deletes the files that 'doozer dump <glob>' would print, and reports their number:

          doozer dump '/config/**' > config.txt
          doozer delall '/config/**'
          deleted 12 files

        It also prints a command that restores them, which works while their revision is
        still in the history.

        Files below /ctl and ephemeral files, such as locks, are kept. If a file is modified
        concurrently, it is kept, the command stops, and the exit code is 1.

          --dry-run  print the paths and delete nothing
          --force    required for a glob that contains no name, such as '/**'

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [DryRun, Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        if (ControlPaths.Contains(context.Path))
        {
            throw new CommandException("files below /ctl are reserved for the cluster; 'doozer del' deletes one of them");
        }

        if (!context.Get(Force) && !context.Get(DryRun)
            && context.Path.Contains('*', StringComparison.Ordinal)
            && !context.Path.Any(char.IsAsciiLetterOrDigit))
        {
            throw new UsageException(
                $"{Name}: {context.Path} matches every application's files; to delete them all, add --force", Name);
        }

        using Session session = await context.OpenSessionAsync(cancellationToken);
        (List<SnapshotFile> files, int ephemeral, long revision) = await FindAsync(session, context.Path, cancellationToken);
        if (files.Count + ephemeral == 0 && await context.GetDirectoryHintAsync(session, cancellationToken) is { } hint)
        {
            throw new CommandException(hint);
        }

        if (context.Get(DryRun))
        {
            files.ForEach(file => context.Output.Write($"{file.Path}\n"));
            return ExitCode.Success;
        }

        int deleted = 0;
        foreach (SnapshotFile[] page in files.Chunk(BatchWriter.FilesMax))
        {
            try
            {
                deleted += await DeleteAsync(session, page, cancellationToken);
            }
            catch (CommandException exception) when (exception is not OutcomeUnknownException)
            {
                throw new ExitException(
                    $"{exception.Message}; {deleted} of {files.Count} files were already deleted", ExitCode.Of(exception));
            }
        }

        string gone = deleted < files.Count
            ? $"; {files.Count - deleted} were gone just before, perhaps by an attempt whose answer was lost"
            : "";
        string kept = ephemeral > 0 ? $"; {ephemeral} stay, because they vanish with a lease ('doozer lease')" : "";
        string plural = deleted == 1 ? "" : "s";
        context.Output.Write(string.Create(CultureInfo.InvariantCulture, $"deleted {deleted} file{plural}{gone}{kept}\n"));
        if (files.Count > 0)
        {
            string program = context.Options.Program;
            context.Console.WriteError(string.Create(
                CultureInfo.InvariantCulture,
                $"to restore them: {program} -r {revision} dump {CommandHint.Quote(context.Path)} | {program} load"));
        }

        return ExitCode.Success;
    }

    /// <summary>Returns the files to delete (without values), the number of ephemeral matches, and the revision read.</summary>
    private static async Task<(List<SnapshotFile> Files, int Bound, long Revision)> FindAsync(
        Session session, string glob, CancellationToken cancellationToken)
    {
        var files = new List<SnapshotFile>();
        int ephemeral = 0;
        var snapshot = new SnapshotReader(session, glob, DoozerRevision.Current);
        await foreach (SnapshotFile file in snapshot.ReadFilesAsync(cancellationToken))
        {
            if (TreeFile.IsClusterLocal(file))
            {
                ephemeral += file.Lease != 0 ? 1 : 0;
                continue;
            }

            file.Value = ByteString.Empty;
            files.Add(file);
        }

        return (files, ephemeral, snapshot.Header.Revision);
    }

    /// <summary>
    /// Deletes the files atomically. A file that is already gone is not an error, because an earlier attempt may have deleted it.
    /// </summary>
    /// <returns>The number of files that still existed.</returns>
    private static async Task<int> DeleteAsync(Session session, SnapshotFile[] files, CancellationToken cancellationToken)
    {
        while (files.Length > 0)
        {
            var call = new TransactionCall
            {
                Compares =
                {
                    files.Select(file =>
                        new TransactionCompare { Path = file.Path, Kind = (int)CompareKind.At, Revision = file.Revision }),
                },
                Then = { files.Select(file => new TransactionWrite { Path = file.Path, Kind = (int)WriteKind.Delete }) },
            };
            TransactionAnswer answer = await session.CommitAsync(call, null, cancellationToken);
            if (answer.Succeeded)
            {
                break;
            }

            Response[] found = await Task.WhenAll(files.Select(file => session.ReadAsync(
                new Request { Verb = DoozerVerb.Stat, Path = file.Path, Rev = answer.Revision }, cancellationToken)));
            IEnumerable<(SnapshotFile File, Response Now)> pairs = files.Zip(found);
            SnapshotFile[] left = [.. pairs.Where(pair => pair.Now.Rev != DoozerRevision.Missing).Select(pair => pair.File)];
            if (left.Length == files.Length
                || pairs.Any(pair => pair.Now.Rev != DoozerRevision.Missing && pair.Now.Rev != pair.File.Revision))
            {
                string changed = pairs
                    .Where(pair => pair.Now.Rev != pair.File.Revision)
                    .Select(pair => pair.File.Path)
                    .FirstOrDefault(files[0].Path);
                throw new ExitException(
                    $"{changed} was modified concurrently; run the command again", ExitCode.RevisionMismatch);
            }

            files = left;
        }

        return files.Length;
    }
}
