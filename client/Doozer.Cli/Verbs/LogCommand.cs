using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer log</c></summary>
internal sealed class LogCommand : Verb
{
    private const int PageChanges = 1000;

    internal override string Name => "log";

    internal override string Arguments => "<path|glob>";

    internal override string Summary => "print the change history, with times and authors";

    internal override IEnumerable<string> Synonyms => ["history"];

    internal override string Details => $"""
        Prints the changes to a file, or to all files that match <glob>, newest first:

          <time> <rev> <set|del> <len> <path> <author>

        {StampText.Help}
        The log covers the node's retained history and the versioned directories. If a
        file's last change is older, that change is printed. With -r, changes after that
        revision are omitted.

        The exit code is 3 if there are no changes.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        long newest = await context.GetRevisionAsync(session, cancellationToken);
        var printed = new HashSet<string>(StringComparer.Ordinal);
        var request = new Request { Verb = DoozerVerb.History, Path = context.Path, Offset = PageChanges, Rev = newest };
        for (bool more = true; more;)
        {
            HistoryAnswer answer = await FetchPageAsync(session, request, cancellationToken);
            foreach (HistoryChange change in answer.Changes)
            {
                string kind = (change.Flags & DoozerFlag.Delete) != 0 ? "del"
                    : (change.Flags & DoozerFlag.Set) != 0 ? "set"
                    : "nop";
                Print(context.Output, change.Rev, kind, change.Len, change.Path, change.TimeMs, change.Author);
                printed.Add(change.Path);
                request.Rev = change.Rev - 1;
            }

            await context.Output.FlushAsync(cancellationToken);
            more = answer.More;
        }

        await PrintOlderAsync(context, session, newest, printed, cancellationToken);
        if (printed.Count == 0)
        {
            string? hint = await context.GetDirectoryHintAsync(session, cancellationToken);
            context.Console.WriteError(hint ?? $"No changes to {context.Path} in the history");
            return ExitCode.NoFile;
        }

        return ExitCode.Success;
    }

    /// <summary>Prints each file's last change if it is older than the history, using the file's metadata.</summary>
    private static async Task PrintOlderAsync(
        VerbContext context, Session session, long newest, HashSet<string> printed, CancellationToken cancellationToken)
    {
        var older = new List<(long Revision, int Length, string Path, long TimeMs, string Author)>();
        var snapshot = new SnapshotReader(session, context.Path, DoozerRevision.Current);
        await foreach (SnapshotFile file in snapshot.ReadFilesAsync(cancellationToken))
        {
            if (file.Revision <= newest && printed.Add(file.Path))
            {
                older.Add((file.Revision, file.Value.Length, file.Path, file.TimeMs, file.AuthorName));
            }
        }

        foreach (var (revision, length, path, timeMs, author) in older.OrderByDescending(file => file.Revision))
        {
            Print(context.Output, revision, "set", length, path, timeMs, author);
        }
    }

    private static async Task<HistoryAnswer> FetchPageAsync(Session session, Request request, CancellationToken cancellationToken)
    {
        Response response = await session.ReadAsync(request, cancellationToken, ServerError.UnknownVerb);
        return response.HasErrCode
            ? throw new CommandException("the node is too old to report its history; update doozerd")
            : HistoryAnswer.Parser.ParseFrom(response.Value);
    }

    private static void Print(
        OutputWriter output, long revision, string kind, int length, string path, long timeMs, string author) =>
        output.Write(string.Create(
            CultureInfo.InvariantCulture,
            $"{StampText.Time(timeMs)} {revision} {kind} {length} {path} {StampText.Author(author)}\n"));
}
