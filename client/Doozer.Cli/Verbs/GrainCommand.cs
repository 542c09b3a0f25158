using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Dump;
using Orleans.Doozer.Operations.Search;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer grain</c></summary>
internal sealed class GrainCommand : Verb
{
    internal override string Name => "grain";

    internal override string Arguments => "<id>";

    internal override string Summary => "print a grain's states and reminders";

    internal override IEnumerable<string> Synonyms => ["reminder", "reminders"];

    internal override string Details => $"""
        Prints each state and reminder of an Orleans grain:

          <state|reminder> <path>
            revision <rev>, changed <time> by <author>
            <value>

        <id> is TYPE/KEY, as exceptions and logs show it, such as cart/k7 for a CartGrain. An
        integer key is hexadecimal there: the key 42 has the ID cart/2A.

        <value> is escaped as in 'doozer dump'. A recently cleared state is '(cleared)'.
        A compressed or encrypted state is decoded, and a note follows <author>. If it is
        damaged or its key is missing, the other files are printed, and the exit code is 2.

        {StampText.Help}
        It searches all services, storages and stores. With --store, -r or an access token,
        it searches one store. The exit code is 3 if the grain has no files.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        GrainQuery grain = GrainQuery.Parse(context.Arguments[0]) ?? throw new UsageException(
            $"{Name}: write the ID as TYPE/KEY, such as cart/k7; 'doozer du /grain' lists the types", Name);
        DoozerUri cluster = await context.FindClusterAsync(cancellationToken);
        using var session = new Session(cluster, context.Console, context.Options.Timeout);
        List<string> errors = [];
        int count = await PrintAsync(context, session, grain, "", errors, cancellationToken);
        foreach (string store in await ListOtherStoresAsync(context, cluster, session, cancellationToken))
        {
            using var other = new Session(cluster with { Store = store }, context.Console, context.Options.Timeout);
            string note = $" (--store {ServerError.Printable(store)})";
            count += await PrintAsync(context, other, grain, note, errors, cancellationToken);
        }

        if (errors.Count > 0)
        {
            errors.ForEach(error => context.Console.WriteError($"Error: {error}"));
            return ExitCode.Failure;
        }

        if (count > 0)
        {
            return ExitCode.Success;
        }

        context.Console.WriteError($"No state or reminder of {grain.Id} was found; 'doozer du /grain' lists the grain types.");
        foreach (string glob in grain.Globs.Where(IsState))
        {
            context.Console.WriteError(
                $"To find a deleted state, run: {context.Options.Program} log {CommandHint.Quote(glob)}");
        }

        return ExitCode.NoFile;
    }

    private static bool IsState(string path) => DoozerPath.IsAtOrBelow(path, OrleansFiles.States);

    private static async Task<IEnumerable<string>> ListOtherStoresAsync(
        VerbContext context, DoozerUri cluster, Session session, CancellationToken cancellationToken)
    {
        // A revision and an access token each belong to one store.
        if (cluster.Store is not null || cluster.Identity is { IsToken: true }
            || context.Options.Revision != DoozerRevision.Current)
        {
            return [];
        }

        StatusReport? node = await session.TryGetReportAsync(cancellationToken);
        return node?.Stores.Where(store => store != node.Store) ?? [];
    }

    /// <summary>Prints the grain's files in one store, and returns their number.</summary>
    private static async Task<int> PrintAsync(
        VerbContext context, Session session, GrainQuery grain, string storeNote, List<string> errors,
        CancellationToken cancellationToken)
    {
        var search = new PermittedSearch(session, await context.GetRevisionAsync(session, cancellationToken));
        List<SnapshotFile> files = await search.FindAsync(grain.Globs, cancellationToken);

        // A name record is printed only if its state is gone, so that an operator can remove it.
        HashSet<string?> records = [.. files.Select(file => OrleansFiles.FindNameRecord(file.Path))];
        files.RemoveAll(file => records.Contains(file.Path));
        foreach (SnapshotFile file in files)
        {
            context.Output.Write($"{(IsState(file.Path) ? "state" : "reminder")} {file.Path}{storeNote}\n");
            context.Output.Write(
                $"  revision {file.Revision}, changed {StampText.Time(file.TimeMs)} by {StampText.Author(file.AuthorName)}");
            try
            {
                PrintValue(context, file);
            }
            catch (ValueCodecException exception)
            {
                context.Output.Write("\n  (cannot be decoded)\n");
                errors.Add(exception.Message);
            }

            await context.Output.FlushIfLargeAsync(cancellationToken);
        }

        await context.Output.FlushAsync(cancellationToken);
        if (search.IsPartial)
        {
            context.Console.WriteError("doozer: only the files that the access token may read were searched");
        }

        if (grain.AsInteger is { } other && (await search.FindAsync(other.Globs, cancellationToken)).Count > 0)
        {
            context.Console.WriteWarning(grain.IntegerWarning);
        }

        return files.Count;
    }

    private static void PrintValue(VerbContext context, SnapshotFile file)
    {
        if (ValueCodec.FindKeyId(file.Path, file.Value.Span) is { } key)
        {
            context.Output.Write($" (encrypted with key {key})");
        }
        else if (ValueCodec.IsCompressed(file.Value.Span))
        {
            context.Output.Write(" (compressed)");
        }

        ReadOnlyMemory<byte> value = context.Codec.Decode(file.Path, file.Value.Memory);
        context.Output.Write("\n  ");
        DumpFormat.WriteValue(context.Output, value.Span);
    }
}
