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
        file's last change is older or was purged, that change is printed too. With -r,
        changes after that revision are omitted.

        The exit code is 3 if there are no changes.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        long newest = await context.GetRevisionAsync(session, cancellationToken);
        var request = new Request { Verb = DoozerVerb.History, Path = context.Path, Offset = PageChanges, Rev = newest };
        HistoryAnswer page = await FetchPageAsync(session, request, cancellationToken);
        Queue<Line> files = await ReadLastChangesAsync(session, context.Path, newest, cancellationToken);
        bool isEmpty = page.Changes.Count == 0 && files.Count == 0;
        while (true)
        {
            foreach (HistoryChange change in page.Changes)
            {
                PrintUnlisted(context.Output, files, change.Rev);
                Print(context.Output, new(change.Rev, KindOf(change), change.Len, change.Path, change.TimeMs, change.Author));
                request.Rev = change.Rev - 1;
            }

            await context.Output.FlushAsync(cancellationToken);
            if (!page.More)
            {
                break;
            }

            page = await FetchPageAsync(session, request, cancellationToken);
        }

        PrintUnlisted(context.Output, files, listed: 0);
        if (isEmpty)
        {
            string? hint = await context.GetDirectoryHintAsync(session, cancellationToken);
            context.Console.WriteError(hint ?? $"No changes to {context.Path} in the history");
            return ExitCode.NoFile;
        }

        return ExitCode.Success;
    }

    /// <summary>Returns each file's last change, newest first. The history lacks it if it is older, or was purged.</summary>
    private static async Task<Queue<Line>> ReadLastChangesAsync(
        Session session, string glob, long newest, CancellationToken cancellationToken)
    {
        List<Line> files = await new SnapshotReader(session, glob, DoozerRevision.Current).ReadFilesAsync(cancellationToken)
            .Where(file => file.Revision <= newest)
            .Select(file => new Line(file.Revision, "set", file.Value.Length, file.Path, file.TimeMs, file.AuthorName))
            .ToListAsync(cancellationToken);
        return new(files.OrderByDescending(file => file.Revision));
    }

    /// <summary>Prints the files' last changes that are newer than the next listed change, and skips that one.</summary>
    private static void PrintUnlisted(OutputWriter output, Queue<Line> files, long listed)
    {
        while (files.TryPeek(out Line? file) && file.Revision >= listed)
        {
            files.Dequeue();
            if (file.Revision > listed)
            {
                Print(output, file);
            }
        }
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
