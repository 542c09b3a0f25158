using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer find</c></summary>
internal sealed class FindCommand : Verb
{
    internal override string Name => "find";

    internal override string Arguments => "<path>";

    internal override string Summary => "list a directory recursively";

    internal override string Details => """
        Prints <path> and the path of every file and directory below it, one per line.
        Each directory precedes its entries, which are sorted. The list is a consistent
        snapshot of the current revision, or of the one given with -r.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        long revision = await context.GetRevisionAsync(session, cancellationToken);
        var walk = new TreeWalk(session, revision);
        TreeEntry? root = await walk.StatAsync(context.Path, cancellationToken);
        if (root is null)
        {
            string hint = context.Path.Contains('*', StringComparison.Ordinal)
                ? "; 'find' takes the path of a directory, and lists all below it"
                : PathErrors.GetHint(context.Path);
            context.Console.WriteError($"No such file or directory: {context.Path}{hint}");
            return ExitCode.Failure;
        }

        await walk.VisitAsync(root, PrintAsync, cancellationToken);
        return ExitCode.Success;

        Task PrintAsync(string path)
        {
            context.Output.Write(path);
            context.Output.Write("\n");
            return context.Output.FlushIfLargeAsync(cancellationToken);
        }
    }
}
