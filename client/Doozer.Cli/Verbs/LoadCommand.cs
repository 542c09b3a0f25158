using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.Checks;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Dump;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer load</c></summary>
internal sealed class LoadCommand : Verb
{
    private static readonly VerbOption<bool> Overwrite = VerbOption.Flag("--overwrite");

    internal override string Name => "load";

    internal override bool TakesInputFile => true;

    internal override string Summary => "write the files that 'dump' printed";

    internal override string Details => $"""
        Reads files in the format of 'doozer dump' from standard input, and writes them:

          doozer load < config.txt
          wrote 12 files

        Paths and values are checked before the first write, and an error names its line.
        A token's write permissions and a lowered MaxPathLength are not checked in advance.
        If a file has a different value or is ephemeral, nothing is written and the exit code is 1.
        Files that already have their value are skipped, so an interrupted load can be rerun.
        A grain storage's records (%~storage) are written only if the store has none of its own.
        For appsettings.json, .env, Consul and etcd, use 'doozer import'.

          --overwrite  replace existing files
          --force      write states into a storage that has unique keys and other states, and
                       skip the checks of encrypted files, of settings and of renamed members;
                       see 'doozer help put'

        {TreeFile.Help}
        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Overwrite, Mistakes.Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        (List<TreeFile> files, int? spacedLine) = await context.ReadInputAsync(TreeText.Parse, cancellationToken);
        if (spacedLine is not null)
        {
            // Such a space is invisible in an editor, and 'dump' writes it as \x20.
            context.Console.WriteError($"doozer: line {spacedLine} ends in a space, which becomes part of its value");
        }

        if (files.Find(LooksLikeUnescapedWindowsPath) is { } windows)
        {
            context.Console.WriteError(
                $"doozer: {windows.Path} looks like a Windows path, but its escapes are read as a tab or newline; "
                + @"if it is a path, write each backslash as \\");
        }

        using Session session = await context.OpenSessionAsync(cancellationToken);
        int bytesMax = await session.GetBytesMaxAsync(cancellationToken);
        if (files.Find(file => file.Value.Length > bytesMax) is { } large)
        {
            throw TreeText.Reject(large.Line, $"{large.Path}: {Session.DescribeLimit(large.Value.Length, bytesMax)}");
        }

        var mistakes = new Mistakes();
        var checks = new WriteChecks(session, context.Codec, mistakes);
        var records = new KeptRecords(context.Codec, mistakes);
        bool overwrite = context.Get(Overwrite);
        List<TreeFile> missing = await FindAsync(session, checks, records, files, overwrite, cancellationToken);
        await LoadChecks.RequireLengthAsync(session, missing, cancellationToken);
        await LoadChecks.RequireDirectoriesAsync(session, missing, cancellationToken);
        if (!context.Get(Mistakes.Force))
        {
            IEnumerable<PlannedWrite> writes = missing.Select(file => new PlannedWrite(file.Path, file.Value));
            await checks.CheckSettingsAsync(writes, isDeleted: _ => false, cancellationToken);
            (await LoadChecks.ListKeyRisksAsync(session, missing, cancellationToken)).ForEach(mistakes.Add);
            mistakes.Enforce(context);
        }

        var writer = new BatchWriter(session, bytesMax, context.Console);

        // The fences come last, so that the repetition of an interrupted load finds none.
        await writer.WriteAsync([.. missing.OrderBy(file => OrleansFiles.IsFence(file.Path))], overwrite, cancellationToken);
        if (context.Get(Mistakes.Force))
        {
            await RepairFences.WriteAsync(session, context.Console, missing.Select(file => file.Path), cancellationToken);
        }

        int written = missing.Count;
        int same = files.Count - written - records.Count;
        string others = same > 0 ? $"; {same} had the same content already" : "";
        context.Output.Write(string.Create(CultureInfo.InvariantCulture, $"wrote {written} files{others}\n"));
        if (records.Count > 0)
        {
            context.Console.WriteError($"kept {records.Count} of this store's storage records, which differ from the input's");
        }

        return ExitCode.Success;
    }

    private static bool LooksLikeUnescapedWindowsPath(TreeFile file) =>
        file.Value.Span is [>= (byte)'A' and <= (byte)'Z', (byte)':', (byte)'\t' or (byte)'\n' or (byte)'\r', ..];

    private static async Task<DoozerEntry?> ReadAsync(Session session, TreeFile file, CancellationToken cancellationToken)
    {
        try
        {
            return await session.Client.GetAsync(file.Path, default, cancellationToken);
        }
        catch (ServerErrorException error) when (error.Code == ServerError.IsDirectory)
        {
            throw TreeText.Reject(file.Line, error.Message);
        }
    }

    /// <summary>Returns the files that are missing from the store, or are different or ephemeral there.</summary>
    private static async Task<List<TreeFile>> FindAsync(
        Session session, WriteChecks checks, KeptRecords records, List<TreeFile> files, bool overwrite,
        CancellationToken cancellationToken)
    {
        var missing = new List<TreeFile>();
        var others = new List<DoozerEntry>();
        foreach (TreeFile[] page in files.Chunk(BatchWriter.FilesMax))
        {
            DoozerEntry?[] found = await Task.WhenAll(page.Select(file => ReadAsync(session, file, cancellationToken)));
            foreach ((TreeFile file, DoozerEntry? there) in page.Zip(found))
            {
                if (there is null)
                {
                    missing.Add(file);
                    continue;
                }

                if (there.Lease == 0 && DumpedState.AreSame(file.Path, there.Value.Span, file.Value.Span))
                {
                    continue;
                }

                if (OrleansFiles.IsStorageRecord(file.Path))
                {
                    records.Add(file, there);
                    continue;
                }

                missing.Add(file);
                others.Add(there);
                checks.CheckReplacement(new(file.Path, file.Value), UnsafeByteOperations.UnsafeWrap(there.Value));
            }
        }

        if (others.Count == 0 || overwrite)
        {
            return missing;
        }

        string ephemeral = others.Exists(file => file.Lease != 0) ? ", a lease or a TTL" : "";
        throw new ExitException(
            $"{others.Count} of {files.Count} files exist with a different value{ephemeral}, the first is {others[0].Path}; "
            + "nothing was written; --overwrite replaces them",
            ExitCode.RevisionMismatch);
    }
}
