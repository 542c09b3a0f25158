using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer ls</c></summary>
internal sealed class LsCommand : Verb
{
    internal override string Name => "ls";

    internal override string Arguments => "[path]";

    internal override string Summary => "list a directory";

    internal override IEnumerable<string> Synonyms => ["list", "dir", "keys"];

    internal override string Details => """
        Prints the names in the directory [path] (default /), sorted, one per line. The name
        of a directory ends with a slash. For a file, it prints the path. The exit code is 3
        if [path] does not exist.

        With -r, it lists the directory at that revision. 'doozer find' lists recursively.

        """;

    internal override int ArgumentsMax => 1;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string path = VerbContext.DirectoryOf(context.Arguments.ElementAtOrDefault(0) ?? DoozerPath.Root, Name);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        var walk = new TreeWalk(session, await context.GetRevisionAsync(session, cancellationToken));
        if (await walk.StatAsync(path, cancellationToken) is not { } found)
        {
            context.Console.WriteError($"No such file or directory: {path}");
            return ExitCode.NoFile;
        }

        foreach (TreeEntry entry in found.IsDirectory ? await walk.ListAsync(path, cancellationToken) : [found])
        {
            context.Output.Write(entry == found ? path : entry.Path[(entry.Path.LastIndexOf('/') + 1)..]);
            context.Output.Write(entry.IsDirectory ? "/\n" : "\n");
        }

        return ExitCode.Success;
    }
}
