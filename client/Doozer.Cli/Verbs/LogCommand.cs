using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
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
        file's last change is older, that change is printed at the end. With -r,
        changes after that revision are omitted.

        The exit code is 3 if there are no changes.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        long newest = await context.GetRevisionAsync(session, cancellationToken);
        var request = new Request { Verb = DoozerVerb.History, Path = context.Path, Offset = PageChanges, Rev = newest };
        HashSet<long> listed = [];
        HistoryAnswer page;
        do
        {
            page = await FetchPageAsync(session, request, cancellationToken);
            foreach (HistoryChange change in page.Changes)
            {
                Print(context.Output, new(change.Rev, KindOf(change), change.Len, change.Path, change.TimeMs, change.Author));
                listed.Add(change.Rev);
                request.Rev = change.Rev - 1;
            }

            await context.Output.FlushAsync(cancellationToken);
        }
        while (page.More);

        // This transfers all values, so it comes last.
        List<Line> older = await new SnapshotReader(session, context.Path, DoozerRevision.Current).ReadFilesAsync(cancellationToken)
            .Where(file => file.Revision <= newest && !listed.Contains(file.Revision))
            .Select(file => new Line(file.Revision, "set", file.Value.Length, file.Path, file.TimeMs, file.AuthorName))
            .OrderByDescending(line => line.Revision)
            .ToListAsync(cancellationToken);
        older.ForEach(line => Print(context.Output, line));
        if (listed.Count + older.Count == 0)
        {
            string? hint = await context.GetDirectoryHintAsync(session, cancellationToken);
            context.Console.WriteError(hint ?? $"No changes to {context.Path} in the history");
            return ExitCode.NoFile;
        }

        return ExitCode.Success;
    }

    private static string KindOf(HistoryChange change)
    {
        if ((change.Flags & DoozerFlag.Delete) != 0)
        {
            return "del";
        }

        return (change.Flags & DoozerFlag.Set) != 0 ? "set" : "nop";
    }

    private static async Task<HistoryAnswer> FetchPageAsync(Session session, Request request, CancellationToken cancellationToken)
    {
        Response response = await session.ReadAsync(request, cancellationToken, ServerError.UnknownVerb);
        return response.HasErrCode
            ? throw new CommandException("the node is too old to report its history; update doozerd")
            : HistoryAnswer.Parser.ParseFrom(response.Value);
    }

    private static void Print(OutputWriter output, Line line) => output.Write(string.Create(
        CultureInfo.InvariantCulture,
        $"{StampText.Time(line.TimeMs)} {line.Revision} {line.Kind} {line.Length} {line.Path} "
        + $"{StampText.Author(line.Author)}\n"));

    private sealed record Line(long Revision, string Kind, int Length, string Path, long TimeMs, string Author);
}
