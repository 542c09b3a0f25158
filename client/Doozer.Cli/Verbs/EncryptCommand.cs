using System.Runtime.CompilerServices;
using Doozer.Cli.Calls;
using Doozer.Cli.Checks;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Doozer.Cli.Secrets;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Writes;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer encrypt</c></summary>
internal sealed class EncryptCommand : Verb
{
    private const int PassesMax = 5;

    private static readonly VerbOption<bool> DryRun = VerbOption.Flag("--dry-run");
    private static readonly VerbOption<bool> Undo = VerbOption.Flag("--undo");
    private static readonly VerbOption<bool> KeepCompression = VerbOption.Flag("--keep-compression");
    private static readonly VerbOption<bool> Force = Mistakes.Force;

    internal override string Name => "encrypt";

    internal override string Arguments => "<glob>";

    internal override string Summary => "encrypt existing settings and grain state";

    internal override IEnumerable<string> Synonyms => ["decrypt", "rekey"];

    internal override string Details => """
        Encrypts the matching values with the first key, unless they already have that key:

          (umask 077; set -C; doozer secret --encryption-key > shop.key)
          export DOOZER_ENCRYPTION_KEY_FILE=$PWD/shop.key
          doozer encrypt '/config/shop/ConnectionStrings/**'

        The file has one key on each line. The first key encrypts, and all keys decrypt.
        Give the application the keys first. Without its key, a value is lost.

        Each write is a compare-and-set, and the command can be repeated. Active grains do not
        notice it if their silos run this version, except after a migration to another silo.
        Files with a lease are skipped, and so are those that Doozer itself must read: /ctl,
        locks, jobs, services, reminders and membership.

        Name one storage at a time, as in '/grain/shop/Default/**', because a storage without the
        key cannot read an encrypted state.

          --dry-run  count the values of each key, and on standard error those of each
                     storage; write nothing
          --undo     remove both encryption and compression
          --keep-compression
                     keep compressed values compressed. Without it, a grain state loses its
                     compression when it is first encrypted. Add it if the storage's
                     Compress, or the silos' CompressState, is true
          --force    required to encrypt outside /config and /grain, because only the
                     configuration source and grain storage decrypt, and IDoozer does not.
                     Also required if the application's other values have an unknown key

        A value that cannot be decoded or would not fit is listed and kept, the others are
        rewritten, and the exit code is 2. It is 1 if files keep changing, and 3 if none matches.
        Values grow, so the command writes nothing if the result would fill the store.

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [DryRun, Undo, KeepCompression, Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string? key = null;
        if (!context.Get(Undo))
        {
            RequireForceForOtherFiles(context);
            key = context.Codec.RequireFirstKey().Id;
        }

        using Session session = await context.OpenSessionAsync(cancellationToken);
        if (await context.GetDirectoryHintAsync(session, cancellationToken) is { } hint)
        {
            throw new CommandException(hint);
        }

        int bytesMax = await session.GetBytesMaxAsync(cancellationToken);
        var plan = new EncryptionPass(context.Codec, key, bytesMax) { KeepsCompression = context.Get(KeepCompression) };

        // One file stands for all the files of its application that the command would write.
        Dictionary<string, string> applications = [];
        await foreach (SnapshotFile file in ReadFilesAsync(context, session, cancellationToken))
        {
            if (plan.Plan(file) is not null && FindApplication(file.Path) is { } application)
            {
                applications.TryAdd(application, file.Path);
            }
        }

        if (context.Get(DryRun))
        {
            await ReportAsync(context, plan, plan.Edits, cancellationToken);
        }

        await RequireRoomAsync(session, plan, cancellationToken);
        if (key is not null)
        {
            var checks = new EncryptChecks(context, session);
            var mistakes = new Mistakes();
            foreach ((string application, string path) in applications)
            {
                mistakes.Add(await checks.FindWrongKeyAsync(application, path, key, cancellationToken));
            }

            mistakes.Enforce(context, context.Get(DryRun));
            await checks.CheckUnmatchedAsync(Glob.Parse(context.Path), cancellationToken);
        }

        WarnOfEarlierPlaintext(context, plan);

        // The last pass cannot tell whether any file matched, because a backlog may have drained by then.
        bool hasMatches = plan.Encodings.Count + plan.Skipped > 0;
        if (context.Get(DryRun))
        {
            RequireComplete(context, plan, modified: 0);
        }
        else if (hasMatches)
        {
            await RewriteAllAsync(context, session, key, bytesMax, cancellationToken);
        }
        else
        {
            await ReportAsync(context, plan, written: 0, cancellationToken);
        }

        if (!hasMatches)
        {
            throw new ExitException($"no file matches {context.Path}; 'doozer find /' lists all files", ExitCode.NoFile);
        }

        return ExitCode.Success;
    }

    /// <summary>Returns the directory with all states of a state's service, or all settings of a setting's application.</summary>
    private static string? FindApplication(string path) =>
        OrleansFiles.FindStorage(path) is { } storage ? DoozerPath.Parent(storage) : SettingSpellings.FindApplication(path);

    private static IAsyncEnumerable<SnapshotFile> ReadFilesAsync(
        VerbContext context, Session session, CancellationToken cancellationToken) =>
        new SnapshotReader(session, context.Path, DoozerRevision.Current).ReadFilesAsync(cancellationToken);

    private static async Task RequireRoomAsync(Session session, EncryptionPass plan, CancellationToken cancellationToken)
    {
        long growthBytes = plan.GrowthBytes;
        if (growthBytes <= 0 || StoreUsage.Of(await session.TryGetReportAsync(cancellationToken)) is not { } usage)
        {
            return;
        }

        if (usage.FindExhaustedBy(growthBytes) is { } capacity)
        {
            string other = plan.EndsCompression ? $"; to keep the states compressed, {EncryptionPass.CompressionRemedy}" : "";
            throw new CommandException(
                $"the values would grow by {(growthBytes + 1023) >> 10} KiB and fill the store, which uses "
                + $"{capacity.Description}; nothing was written; choose fewer files, or {capacity.Enlargement}{other}");
        }
    }

    /// <summary>Rewrites the files, and repeats that for those that were modified meanwhile.</summary>
    private static async Task RewriteAllAsync(
        VerbContext context, Session session, string? key, int bytesMax, CancellationToken cancellationToken)
    {
        // Grain storage recognizes this author, and then repeats a write that these writes have overtaken.
        session.Author = AuthorName.OfEncoder(session.Author);
        var writer = new BatchWriter(session, bytesMax, context.Console);
        EncryptionPass pass;
        int passes = 0;
        int modified;
        do
        {
            passes++;
            pass = new(context.Codec, key, bytesMax) { KeepsCompression = context.Get(KeepCompression) };
            int before = writer.Rewritten;
            await writer.RewriteAsync(PlanEditsAsync(context, session, pass, cancellationToken), cancellationToken);
            modified = pass.Edits - (writer.Rewritten - before);
        }
        while (modified > 0 && passes < PassesMax);

        await ReportAsync(context, pass, writer.Rewritten, cancellationToken);
        RequireComplete(context, pass, modified);
    }

    private static async IAsyncEnumerable<TreeEdit> PlanEditsAsync(
        VerbContext context, Session session, EncryptionPass pass, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (SnapshotFile file in ReadFilesAsync(context, session, cancellationToken))
        {
            if (pass.Plan(file) is { } edit)
            {
                yield return edit;
            }
        }
    }

    /// <summary>Prints the counts of a pass, and the files that it cannot rewrite.</summary>
    private static async Task ReportAsync(
        VerbContext context, EncryptionPass pass, int written, CancellationToken cancellationToken)
    {
        string action = context.Get(Undo) ? "decoded" : "encrypted";
        if (context.Get(DryRun))
        {
            action = context.Get(Undo) ? "would decode" : "would encrypt";
            foreach (string encoding in pass.Encodings.Keys.Order(StringComparer.Ordinal))
            {
                context.Output.Write($"{encoding}: {pass.Encodings[encoding]}\n");
            }
        }

        context.Output.Write($"{action} {written} of {pass.Encodings.Values.Sum()} files");
        if (pass.Skipped > 0)
        {
            context.Output.Write($"; skipped {pass.Skipped} that are ephemeral or that Doozer itself must read");
        }

        context.Output.Write("\n");
        await context.Output.FlushAsync(cancellationToken);
        pass.Problems.ForEach(context.Console.WriteError);
        if (context.Get(DryRun))
        {
            // Scripts parse standard output, so its lines stay as they are.
            foreach (string storage in pass.Storages.Keys.Order(StringComparer.Ordinal))
            {
                context.Console.WriteError($"{storage}: {pass.Storages[storage].Describe(action)}");
            }
        }
    }

    private static void WarnOfEarlierPlaintext(VerbContext context, EncryptionPass pass)
    {
        if (pass.ReplacesPlaintext && !context.Get(DryRun))
        {
            var glob = Glob.Parse(context.Path);
            string scope = glob.IsLiteral ? glob.Pattern : glob.LiteralDirectory;
            context.Console.WriteWarning(
                EncodableFiles.DescribeEarlierPlaintext(context.Options.Program, CommandHint.Quote(scope)));
        }
    }

    private static void RequireComplete(VerbContext context, EncryptionPass pass, int modified)
    {
        if (pass.Failed > 0)
        {
            throw new CommandException(
                $"{pass.Failed} of the files cannot be rewritten; correct them, and run the command again");
        }

        if (modified > 0)
        {
            throw new ExitException(
                $"{modified} of the files keep being written with another encoding; check the application's settings and its "
                    + "first key, and run the command again",
                ExitCode.RevisionMismatch);
        }
    }

    private void RequireForceForOtherFiles(VerbContext context)
    {
        if (EncodableFiles.IsDecrypted(context.Path) || context.Get(Force))
        {
            return;
        }

        string problem = $"{context.Path} {EncodableFiles.NotDecrypted}; to encrypt it anyway, add --force";
        if (!context.Get(DryRun))
        {
            throw new UsageException($"{Name}: {problem}", Name);
        }

        context.Console.WriteError($"the real run would be refused: {problem}");
    }
}
