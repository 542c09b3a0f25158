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

    private static readonly VerbOption<TimeSpan?> OlderThan = VerbOption.Parsed<TimeSpan>(
        "--older-than",
        "a positive duration with a unit, such as 30d or 12h",
        text => GoDuration.TryParse(text, out TimeSpan age) && age > TimeSpan.Zero ? age : null);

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

        --older-than removes abandoned data. The age is that of the last write, not of the
        last use: a file that is only read grows old too. It is measured against this
        machine's clock. Reminders, Orleans membership and PubSubStore are kept. A file that
        has no time or is written meanwhile is kept and counted, and the command continues.

          --older-than AGE  delete only the files last written more than AGE ago, such as 30d
          --dry-run         print the paths and delete nothing
          --force           required for a glob that contains no name, such as '/**'; with
                            --older-than, it also deletes reminders, membership and PubSubStore

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [OlderThan, DryRun, Force];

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
            string also = context.Get(OlderThan) is null ? "" : ", which also deletes old reminders, membership and PubSubStore";
            throw new UsageException(
                $"{Name}: {context.Path} matches every application's files; to delete them all, add --force{also}", Name);
        }

        AgeFilter? age = CreateFilter(context);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        (List<SnapshotFile> files, int ephemeral, long revision) =
            await FindAsync(session, context.Path, age, cancellationToken);
        if (files.Count + ephemeral == 0 && await context.GetDirectoryHintAsync(session, cancellationToken) is { } hint)
        {
            throw new CommandException(hint);
        }

        if (context.Get(DryRun))
        {
            files.ForEach(file => context.Output.Write($"{file.Path}\n"));
            if (age is not null)
            {
                context.Console.WriteError($"would delete {CountFiles(files.Count)}{age.DescribeKept()}");
            }

            return ExitCode.Success;
        }

        int deleted = 0;
        foreach (SnapshotFile[] page in files.Chunk(BatchWriter.FilesMax))
        {
            try
            {
                deleted += await DeleteAsync(session, page, age, cancellationToken);
            }
            catch (CommandException exception) when (exception is not OutcomeUnknownException)
            {
                throw new ExitException(
                    $"{exception.Message}; {deleted} of {files.Count} files were already deleted", ExitCode.Of(exception));
            }
        }

        int missing = files.Count - deleted - (age?.Rewritten ?? 0);
        string gone = missing > 0
            ? $"; {missing} were gone just before, perhaps by an attempt whose answer was lost"
            : "";
        string kept = ephemeral > 0 ? $"; {ephemeral} stay, because they vanish with a lease ('doozer lease')" : "";
        context.Output.Write($"deleted {CountFiles(deleted)}{age?.DescribeKept()}{gone}{kept}\n");
        if (files.Count > 0)
        {
            string program = context.Options.Program;
            string dump = string.Create(
                CultureInfo.InvariantCulture, $"{program} -r {revision} dump {CommandHint.Quote(context.Path)}");

            // Loading the whole dump would fail as soon as one of the kept files has changed.
            context.Console.WriteError(age is null
                ? $"to restore them: {dump} | {program} load"
                : $"to save them, together with the kept files: {dump}");
        }

        return ExitCode.Success;
    }

    private static string CountFiles(int count) => count == 1 ? "1 file" : $"{count} files";

    private static AgeFilter? CreateFilter(VerbContext context)
    {
        if (context.Get(OlderThan) is not { } age)
        {
            return null;
        }

        long cutoffMs = Math.Max(0, context.Console.Time.GetUtcNow().ToUnixTimeMilliseconds() - (long)age.TotalMilliseconds);
        context.Console.WriteError(
            $"selecting the files last written before {DateTimeOffset.FromUnixTimeMilliseconds(cutoffMs):u}; reads do not count");
        return new(cutoffMs, context.Get(Force));
    }

    /// <summary>Returns the files to delete (without values), the number of ephemeral matches, and the revision read.</summary>
    private static async Task<(List<SnapshotFile> Files, int Bound, long Revision)> FindAsync(
        Session session, string glob, AgeFilter? age, CancellationToken cancellationToken)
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

            if (age is null || age.Selects(file))
            {
                file.Value = ByteString.Empty;
                files.Add(file);
            }
        }

        return (files, ephemeral, snapshot.Header.Revision);
    }

    /// <summary>
    /// Deletes the files atomically. A file that is already gone is not an error, because an earlier attempt may have deleted it.
    /// With an age filter, a file that was written meanwhile is no longer old, so it is skipped.
    /// </summary>
    /// <returns>The number of files that were deleted.</returns>
    private static async Task<int> DeleteAsync(
        Session session, SnapshotFile[] files, AgeFilter? age, CancellationToken cancellationToken)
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
            SnapshotFile[] left = [.. pairs.Where(pair => pair.Now.Rev == pair.File.Revision).Select(pair => pair.File)];
            int rewritten = found.Count(now => now.Rev != DoozerRevision.Missing) - left.Length;
            if (left.Length == files.Length || (rewritten > 0 && age is null))
            {
                string changed = pairs
                    .Where(pair => pair.Now.Rev != pair.File.Revision)
                    .Select(pair => pair.File.Path)
                    .FirstOrDefault(files[0].Path);
                throw new ExitException(
                    $"{changed} was modified concurrently; run the command again", ExitCode.RevisionMismatch);
            }

            age?.Rewritten += rewritten;
            files = left;
        }

        return files.Length;
    }
}
