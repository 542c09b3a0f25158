using Doozer.Cli.Calls;
using Doozer.Cli.Checks;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Doozer.Cli.Importing;
using Doozer.Cli.Secrets;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Dump;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer import</c></summary>
internal sealed class ImportCommand : Verb
{
    private const string StandardInput = "-";
    private const int OverwritesMax = DoozerTransaction.MaxParts;

    private static readonly VerbOption<string?> Prefix = VerbOption.Text("--prefix") with { IsPath = true };
    private static readonly VerbOption<string?> Format = VerbOption.Text("--format") with { Choices = ImportFile.Formats.Keys };
    private static readonly VerbOption<string?> Label = VerbOption.Text("--label");
    private static readonly VerbOption<string[]> Encrypt = VerbOption.List("--encrypt");
    private static readonly VerbOption<bool> DryRun = VerbOption.Flag("--dry-run");
    private static readonly VerbOption<bool> Overwrite = VerbOption.Flag("--overwrite");
    private static readonly VerbOption<bool> Prune = VerbOption.Flag("--prune");
    private static readonly VerbOption<bool> PruneAll = VerbOption.Flag("--prune-all");

    internal override string Name => "import";

    internal override string Arguments => "<file>";

    internal override string Summary => "import appsettings.json, .env, or an Azure, Consul or etcd export";

    internal override string Details => $$"""
        Imports the keys of a local file, or of standard input if <file> is -. The format
        is detected from the content:

          doozer import appsettings.json --prefix /config/shop
          doozer import .env --prefix /config/shop
          az appconfig kv list -n NAME --all | doozer import - --prefix /config/shop --label prod
          consul kv export | doozer import -
          etcdctl get --prefix '' -w json | doozer import -

          --prefix PATH  the directory to import into (default /)
          --format NAME  appsettings, env, azure, consul or etcd, instead of detecting it
          --label LIST   the labels of an Azure export in rising priority; \0 means no label
          --encrypt GLOB encrypt the matching files, such as 'ConnectionStrings/**'. GLOB is
                         absolute or relative to --prefix, and may be repeated. It ignores
                         case, and a colon in a setting's key counts as a slash
          --dry-run      print the differences (- old value, + new value); write nothing
          --overwrite    replace files that have a different value or are ephemeral
          --prune        delete the files below --prefix that the input does not have
          --prune-all    like --prune, even if that deletes every stored file
          --force        import although --encrypt misses a setting that it names, or a
                         check of 'doozer help put' fails

        Settings get the keys and values that .NET gives them: Prices:Discount, or
        Prices__Discount in .env, becomes /config/shop/Prices/Discount. An application reads
        them, and sees later changes, with:

          builder.Configuration.AddDoozer("doozer:?ca=127.0.0.1:8046", "/config/shop");

        JSON null and {} create no file, and delete a stored value with --overwrite.
        In .env, ${NAME} expands to an earlier variable of the file, never to the environment's.
        Values from Consul and etcd are imported byte for byte; etcd keys with a lease are skipped.
        Characters that a path cannot contain are percent-encoded: 'My Key' becomes My%20Key.
        A feature flag replaces the whole stored flag with its ID. A skipped key is never pruned.

        An encrypted file stays encrypted, is compared by its plaintext, and is never printed.
        That needs its key ('doozer help encrypt'), unless the input has ciphertext of that key.

        The whole file is checked first, and every problem is listed. Up to {{BatchWriter.FilesMax}} changes that
        total at most the cluster's value limit (1 MiB by default), paths included, are one
        transaction; with --overwrite, {{OverwritesMax}} are, and a deletion counts as two. A larger
        import takes several; if it is interrupted, run it again.

        Limits: {{ImportFile.BytesMax >> 20}} MiB, {{ImportFile.KeysMax}} keys, {{ImportFile.DepthMax}} levels of nesting.

        Exit codes: 0 success, 1 a file has a different value and --overwrite is missing,
        2 any other failure.

        """;

    internal override IEnumerable<VerbOption> OwnOptions =>
        [Prefix, Format, Label, Encrypt, DryRun, Overwrite, Prune, PruneAll, Mistakes.Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string prefix = VerbContext.DirectoryOf(context.Get(Prefix) ?? DoozerPath.Root, Name);
        ImportFormat? format = context.Get(Format) is not { } name ? null
            : ImportFile.Formats.TryGetValue(name, out ImportFormat known) ? known
            : throw new UsageException(
                $"{Name}: unknown format \"{name}\": use one of {string.Join(", ", ImportFile.Formats.Keys)}", Name);
        bool prune = Prunes(context);
        if (prune && prefix == DoozerPath.Root)
        {
            throw new UsageException($"{Name}: --prune would delete every application's files; add --prefix PATH", Name);
        }

        var file = ImportFile.Parse((await ReadInputAsync(context, cancellationToken)).Memory, format, context.Get(Label));
        var secrets = new ImportSecrets(context.Codec, prefix, context.Get(Encrypt)) { HoldsSettings = file.HoldsSettings };

        using Session session = await context.OpenSessionAsync(cancellationToken);
        int bytesMax = await session.GetBytesMaxAsync(cancellationToken);
        string scope = prune ? prefix : ImportPlan.ScopeOf(file, prefix);
        (List<ExistingFile> stored, long revision) = await ReadStoreAsync(session, scope, cancellationToken);
        var plan = new ImportPlan(file, prefix, stored, bytesMax, prune, secrets);
        Check(context, file, plan);
        CheckLosses(context, file, plan, prefix);
        var mistakes = new Mistakes();
        CheckPlaintext(mistakes, context.Console, plan, secrets);
        var checks = new WriteChecks(session, context.Codec, mistakes);
        List<PlannedWrite> writes = plan.Changes.ConvertAll(change => new PlannedWrite(change.Path, change.Value));
        HashSet<string> deleted = [.. plan.Deletions.Select(old => old.Path)];
        await checks.CheckSettingsAsync(writes, deleted.Contains, cancellationToken);
        if (file.HoldsSettings && !EncodableFiles.IsSetting(DoozerPath.Parent(prefix)))
        {
            // The prefix is not within /config/APPLICATION, so only the prefix shows which files belong together.
            KeyCheck keys = checks.CreateKeyCheck(writes);
            stored.ForEach(old => keys.Add(old.Path, old.Value.Span));
            mistakes.Add(keys.FindMistake());
        }

        mistakes.Enforce(context, context.Get(DryRun));
        if (prune && plan.DeletesAll && !context.Get(DryRun))
        {
            // The command is printed before the writes, because it also undoes an import that fails halfway.
            context.Console.WriteError(
                $"to undo the import: {context.Options.Program} rollback {CommandHint.Quote(prefix)} --to {revision} --force");
        }

        int replaced = plan.Changes.Count(change => change.Old is not null);
        string counts = $"{plan.Changes.Count - replaced} new, {replaced} changed, {plan.Unchanged} unchanged";
        if (prune || plan.Deletions.Count > 0)
        {
            counts += $", {plan.Deletions.Count} deleted";
        }

        if (context.Get(DryRun))
        {
            await PrintDifferencesAsync(context.Output, plan, secrets, cancellationToken);
            foreach (ImportChange change in plan.Changes.Where(change => plan.IsEphemeral(change.Path)))
            {
                context.Console.WriteError($"doozer: {change.Path} has a lease or a TTL, and would become persistent");
            }

            string hint = FindConflicts(context, plan).Count > 0 ? "; needs --overwrite" : "";
            context.Output.Write($"dry run for {prefix}: {counts}{hint}\n");
        }
        else
        {
            await new BatchWriter(session, bytesMax, context.Console)
                .WriteAsync(plan.ToEdits(context.Get(Overwrite)), cancellationToken);
            context.Output.Write($"imported into {prefix}: {counts}\n");
            if (plan.Changes.Exists(ReplacesPlaintext))
            {
                context.Console.WriteWarning(
                    EncodableFiles.DescribeEarlierPlaintext(context.Options.Program, CommandHint.Quote(prefix)));
            }
        }

        ReportEncrypted(context, plan);
        ReportKept(context.Console, file, plan);
        return ExitCode.Success;
    }

    private static bool Prunes(VerbContext context) => context.Get(Prune) || context.Get(PruneAll);

    private static void CheckLosses(VerbContext context, ImportFile file, ImportPlan plan, string prefix)
    {
        if (file.NullKeys.FirstOrDefault() is { } key)
        {
            context.Console.WriteWarning($"'{ServerError.Printable(key)}'{AndMore(file.NullKeys.Count)} is null or {{}} and gets "
                + "no file, so applications get their default or an earlier source's value");
        }

        if (!context.Get(Prune) || context.Get(PruneAll) || !plan.DeletesAll)
        {
            return;
        }

        string loss = $"--prune deletes every stored file below {prefix}, because the input has none of them: "
            + $"{plan.Deletions[0].Path}{AndMore(plan.Deletions.Count)}; check the input and --prefix, or use --prune-all";
        if (!context.Get(DryRun))
        {
            throw new CommandException($"nothing was written: {loss}");
        }

        context.Console.WriteWarning(loss);
    }

    private static void CheckPlaintext(Mistakes mistakes, CliConsole console, ImportPlan plan, ImportSecrets secrets)
    {
        foreach (ImportChange change in plan.Changes)
        {
            if (change.Plaintext is { } plain)
            {
                WriteChecks.CheckSecret(mistakes, change.Path, plain.Span);
            }
        }

        if (secrets.Patterns is not { Count: > 0 } patterns)
        {
            return;
        }

        var check = new PlaintextCheck(patterns, console);
        foreach (string path in plan.PlaintextPaths)
        {
            if (plan.Imports(path))
            {
                mistakes.Add(check.Describe(path));
            }
            else
            {
                check.Add(path);
            }
        }

        check.Complete();
    }

    // Scripts parse the summary on standard output, so this count goes to standard error.
    private static void ReportEncrypted(VerbContext context, ImportPlan plan)
    {
        int count = plan.Changes.Count(change => change.Plaintext is not null);
        if (count > 0)
        {
            string action = context.Get(DryRun) ? "would encrypt" : "encrypted";
            context.Console.WriteError(
                $"doozer: {action} {count} of the {plan.Changes.Count} new or changed values, "
                + $"with key {context.Codec.RequireFirstKey().Id}");
        }
    }

    private static void ReportKept(CliConsole console, ImportFile file, ImportPlan plan)
    {
        foreach (string path in plan.Spared.Take(ImportFile.SkippedKeysShown))
        {
            console.WriteError($"doozer: {path} is skipped and keeps its stored value");
        }

        if (file.HoldsSettings && plan.Leftovers.ToList() is [var first, ..] kept)
        {
            console.WriteError($"doozer: {first} is not in the input and is kept{AndMore(kept.Count)}");
        }
    }

    private static bool ReplacesPlaintext(ImportChange change) =>
        change.Old is not null && !ImportSecrets.IsEncrypted(change.Old) && ImportSecrets.IsEncrypted(change.Value);

    private static string AndMore(int total) => total > 1 ? $" (and {total - 1} more)" : "";

    private static async Task<ByteString> ReadInputAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string name = context.Path == StandardInput ? "standard input" : context.Path;
        return await VerbContext.ReadAllAsync(Open, name, ImportFile.BytesMax, cancellationToken)
            ?? throw new CommandException(
                $"{name} is larger than the limit of {ImportFile.BytesMax >> 20} MiB; import it in parts");

        Stream Open() => context.Path == StandardInput ? context.Console.Input
            : context.Path.Length == 0 ? throw new UsageException("import: the file name is empty", "import")
            : Directory.Exists(context.Path) ? throw new IOException("it is a directory; name a file")
            : new FileStream(context.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
    }

    /// <summary>
    /// Reads the files below a directory, or else the file that stands where the directory or an ancestor would be.
    /// </summary>
    private static async Task<(List<ExistingFile> Files, long Revision)> ReadStoreAsync(
        Session session, string directory, CancellationToken cancellationToken)
    {
        var files = new List<ExistingFile>();
        var snapshot = new SnapshotReader(session, DoozerPath.Combine(directory, "**"), DoozerRevision.Current);
        await foreach (SnapshotFile file in snapshot.ReadFilesAsync(cancellationToken))
        {
            files.Add(new(file.Path, file.Value, file.Revision, IsDeletable: !TreeFile.IsClusterLocal(file))
            {
                IsEphemeral = file.Lease != 0,
            });
        }

        foreach (string path in files.Count > 0 ? [] : TreeFile.AncestorsOf(directory).Prepend(directory))
        {
            // An access token may not cover an ancestor. If that one is a file, the first transaction fails instead.
            if (await session.TryStatAsync(path, cancellationToken) is { IsFile: true } found)
            {
                files.Add(new(path, ByteString.Empty, found.Revision.Value, IsDeletable: false));
            }
        }

        return (files, snapshot.Header.Revision);
    }

    /// <summary>Prints the warnings, and throws if the plan must not be applied.</summary>
    private static void Check(VerbContext context, ImportFile file, ImportPlan plan)
    {
        IReadOnlyList<string> problems = plan.Problems;
        foreach (string line in file.Warnings.Select(warning => $"doozer: {warning}").Concat(problems))
        {
            context.Console.WriteError(line);
        }

        if (problems.Count > 0)
        {
            throw new CommandException(
                $"the input has {problems.Count} problem{(problems.Count == 1 ? "" : "s")}; nothing was written");
        }

        if (Prunes(context) && file.Entries.Count == 0)
        {
            throw new CommandException(
                "the input has no keys, so --prune would delete every file; nothing was written; "
                + "check the input, or use 'doozer rm --recursive'");
        }

        if (!context.Get(DryRun) && FindConflicts(context, plan) is [var first, ..] all)
        {
            string difference = plan.IsEphemeral(first) ? "a lease or a TTL" : "a different value";
            throw new ExitException(
                $"{first} exists with {difference}{AndMore(all.Count)}; nothing was written; "
                + "--dry-run shows the differences, and --overwrite applies them",
                ExitCode.RevisionMismatch);
        }
    }

    /// <summary>Returns the files whose value the plan replaces, with another one or with null, although no option allows it.</summary>
    private static List<string> FindConflicts(VerbContext context, ImportPlan plan)
    {
        IEnumerable<string> replaced =
            plan.Changes.Where(change => change is { Old: not null, EncryptsRevision: null }).Select(change => change.Path);
        IEnumerable<string> nulled = Prunes(context) ? [] : plan.Deletions.Select(old => old.Path);
        return context.Get(Overwrite) ? [] : [.. replaced, .. nulled];
    }

    private static async Task PrintDifferencesAsync(
        OutputWriter output, ImportPlan plan, ImportSecrets secrets, CancellationToken cancellationToken)
    {
        foreach (ImportChange change in plan.Changes)
        {
            bool isSecret = ImportSecrets.IsEncrypted(change.Value) || secrets.IsNamed(change.Path);
            if (change.Old is not null)
            {
                DumpFormat.Write(output, $"- {change.Path}", Mask(change.Old, isSecret));
            }

            DumpFormat.Write(output, $"+ {change.Path}", Mask(change.Value, isSecret));
            await output.FlushIfLargeAsync(cancellationToken);
        }

        foreach (ExistingFile old in plan.Deletions)
        {
            bool isSecret = secrets.IsSecret(old.Path, old.Value) || secrets.IsNamed(old.Path);
            DumpFormat.Write(output, $"- {old.Path}", Mask(old.Value, isSecret));
            await output.FlushIfLargeAsync(cancellationToken);
        }
    }

    private static ReadOnlySpan<byte> Mask(ByteString value, bool isSecret)
    {
        if (ImportSecrets.IsEncrypted(value))
        {
            return "(encrypted)"u8;
        }

        return isSecret ? "(plaintext, not shown)"u8 : value.Span;
    }
}
