using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Dump;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer delall</c></summary>
internal sealed class DelAllCommand : Verb
{
    private static readonly VerbOption<bool> DryRun = VerbOption.Flag("--dry-run");
    private static readonly VerbOption<bool> Force = VerbOption.Flag("--force");

    private static readonly VerbOption<TimeSpan?> OlderThan = VerbOption.Parsed<TimeSpan>(
        "--older-than",
        "a positive duration with a unit, such as 30d or 12h (write months and years in days; m means minutes)",
        text => GoDuration.TryParse(text, out TimeSpan age) && age > TimeSpan.Zero ? age : null);

    internal override string Name => "delall";

    internal override string Arguments => "<glob>";

    internal override string Summary => "delete all files that match a glob";

    internal override string Details => """
        Deletes the files that match <glob>, and reports their number:

          doozer dump '/config/**' > config.txt
          doozer delall '/config/**'
          deleted 12 files

        If their revision is still in the history, it also prints a command that restores
        them, which works for as long as it stays there.

        Files below /ctl and files with a lease, such as locks, are kept. Expiring files are
        deleted, and no dump has them. If a file is modified concurrently, it is kept, the
        command stops, and the exit code is 1. A grain state with a shortened path is deleted
        together with the record of its full name.

        --older-than removes abandoned data. The age is that of the last write, not of the
        last use: a file that is only read grows old too. It is measured against this
        machine's clock. Long-lived files are kept: reminders, Orleans membership, PubSubStore,
        /keys, a storage's records, and all files of streams except failed batches. A file that
        has no time or is written meanwhile is kept and counted, and the command continues.
        A grain is as old as its newest state in its service, even one outside the glob.

          --older-than AGE  delete only the files last written more than AGE ago, such as 30d
          --dry-run         print the paths and delete nothing
          --force           required for a glob that contains no name, such as '/**'; with
                            --older-than, it also deletes the long-lived files

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [OlderThan, DryRun, Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        if (ControlPaths.Contains(context.Path))
        {
            throw new CommandException("files below /ctl are reserved for the cluster; 'doozer del' deletes one of them");
        }

        RequireForceForAllFiles(context);
        AgeFilter? age = CreateFilter(context);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        (List<SnapshotFile> files, int ephemeral, long revision) =
            await FindAsync(session, context.Path, age, cancellationToken);
        if (files.Count + ephemeral == 0 && await context.GetDirectoryHintAsync(session, cancellationToken) is { } hint)
        {
            throw new CommandException(hint);
        }

        files.AddRange(await GrainDeletions.FindNameRecordsAsync(session, files, cancellationToken));
        IEnumerable<Deletion> deletions = files.GroupBy(file => OrleansFiles.FindNameRecord(file.Path) ?? file.Path)
            .Select(together => new Deletion([.. together], []));
        if (age is not null)
        {
            deletions = (await new GrainDeletions(context, session).GroupAsync(files, cancellationToken)).FindAll(age.Selects);
            HashSet<string> paths = [.. deletions.SelectMany(deletion => deletion.Files).Select(file => file.Path)];
            files.RemoveAll(file => !paths.Contains(file.Path));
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
        foreach (List<Deletion> batch in Deletion.Batch(deletions))
        {
            try
            {
                deleted += await DeleteAsync(session, batch, age, cancellationToken);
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
        context.Output.Write(context.Console.Address($"deleted {CountFiles(deleted)}{age?.DescribeKept()}{gone}{kept}\n"));
        var omitted = new OmittedFiles();
        files.ForEach(file => omitted.Add(file.Path, file.Value.Span, file.Lease));
        if (files.Count > omitted.Count)
        {
            context.Console.WriteError(await DescribeUndoAsync(context, revision, cancellationToken));
        }

        if (omitted.Count > 0)
        {
            context.Console.WriteWarning($"a dump omits the {omitted} among them, so that part cannot be undone");
        }

        return ExitCode.Success;
    }

    private void RequireForceForAllFiles(VerbContext context)
    {
        bool matchesAll = context.Path.Contains('*', StringComparison.Ordinal) && !context.Path.Any(char.IsAsciiLetterOrDigit);
        if (!matchesAll || context.Get(Force))
        {
            return;
        }

        string problem = $"{context.Path} matches every application's files; to delete them all, add --force";
        if (context.Get(OlderThan) is not null)
        {
            problem += ", which also deletes old reminders, membership, PubSubStore, stream events and keys; to keep those, name "
                + "a directory instead";
        }

        if (!context.Get(DryRun))
        {
            throw new UsageException($"{Name}: {problem}", Name);
        }

        context.Console.WriteError($"the real run would be refused: {problem}");
    }

    /// <summary>Describes how to restore the files. Many deletes can push their own revision out of the history.</summary>
    private static async Task<string> DescribeUndoAsync(VerbContext context, long revision, CancellationToken cancellationToken)
    {
        string glob = CommandHint.Quote(context.Path);
        try
        {
            // A node retains the last snapshot of a connection, so only a new one shows what the undo command would get.
            using Session session = await context.OpenSessionAsync(cancellationToken);
            await new SnapshotReader(session, context.Path, revision).ReadChunksAsync(cancellationToken)
                .FirstAsync(cancellationToken);
        }
        catch (CommandException exception)
        {
            string option = context.Options.Store is { } store ? $" --store {ShellWord.Of(store)}" : "";
            return $"revision {revision}, which had them, cannot be read now ({exception.Message}); "
                + $"to restore them from a backup, start with: doozerd dump BACKUP {glob}{option}";
        }

        string program = context.Options.Program;
        string dump = string.Create(CultureInfo.InvariantCulture, $"{program} -r {revision} dump {glob}");

        // Loading the whole dump would fail as soon as one of the kept files has changed.
        return context.Get(OlderThan) is null
            ? $"to restore them: {dump} | {program} load"
            : $"to save them, together with the kept files: {dump}";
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
            if (TreeFile.HasOwner(file) || TreeFile.IsControl(file.Path))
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
    /// With an age filter, a file that was written meanwhile is no longer old, so its whole deletion is skipped.
    /// </summary>
    /// <returns>The number of files that were deleted.</returns>
    private static async Task<int> DeleteAsync(
        Session session, List<Deletion> batch, AgeFilter? age, CancellationToken cancellationToken)
    {
        while (batch.Count > 0)
        {
            SnapshotFile[] files = [.. batch.SelectMany(deletion => deletion.Files)];
            SnapshotFile[] compared = [.. batch.SelectMany(deletion => deletion.Compared)];
            var transaction = new DoozerTransaction(
                Array.ConvertAll(compared, file => new DoozerCompare(file.Path, CompareKind.At, new(file.Revision))),
                Array.ConvertAll(files, file => new DoozerWrite(WriteKind.Delete, file.Path)),
                []);
            TransactionResult answer = await session.Client.CommitAsync(transaction, null, cancellationToken);
            if (answer.Succeeded)
            {
                return files.Length;
            }

            DoozerStat[] found = await Task.WhenAll(
                compared.Select(file => session.Client.StatAsync(file.Path, DoozerRead.At(answer.Revision), cancellationToken)));
            var changed = compared.Zip(found).Where(pair => pair.Second.Revision.Value != pair.First.Revision)
                .ToDictionary(pair => pair.First.Path, pair => pair.Second);
            if (changed.Count == 0 || (age is null && compared.Any(IsRewritten)))
            {
                string path = compared.FirstOrDefault(IsRewritten, files[0]).Path;
                throw new ExitException($"{path} was modified concurrently; run the command again", ExitCode.RevisionMismatch);
            }

            var revived = batch.FindAll(deletion => deletion.Compared.Any(IsRewritten));
            age?.Rewritten += revived.Sum(deletion => deletion.Files.Length);
            batch = [.. batch.Except(revived).Select(WithoutMissing).Where(deletion => deletion.Files.Length > 0)];

            bool IsRewritten(SnapshotFile file) => changed.TryGetValue(file.Path, out DoozerStat now) && now.Exists;

            Deletion WithoutMissing(Deletion deletion) => new(
                Array.FindAll(deletion.Files, file => !changed.ContainsKey(file.Path)),
                Array.FindAll(deletion.Guards, file => !changed.ContainsKey(file.Path)));
        }

        return 0;
    }
}
