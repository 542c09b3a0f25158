using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer rm</c></summary>
internal sealed class RmCommand : Verb
{
    private static readonly VerbOption<bool> Recursive = VerbOption.Flag("--recursive");
    private static readonly VerbOption<bool> Force = VerbOption.Flag("--force");

    internal override string Name => "rm";

    // The usage names the option because 'rm -r' is a habit, and -r means a revision here.
    internal override string Arguments => "[--recursive] <path>";

    internal override string Summary => "delete a file or a directory";

    internal override IEnumerable<string> Synonyms => ["delete", "remove", "rmdir", "unset"];

    internal override string Details => """
        Deletes the file at <path>, whatever its revision. The exit code is 3 if it does not
        exist. To delete only if the file has not changed since you read it, use 'doozer del'.

          --recursive  delete a directory, as 'doozer delall <path>/**' does
          --force      succeed also if <path> does not exist, and do not ask at a terminal
                       before erasing all versions

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Recursive, Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string path = VerbContext.DirectoryOf(context.Path, Name);
        if (path == DoozerPath.Root)
        {
            throw new CommandException(
                $"refusing to delete /; to delete every file, run: {context.Options.Program} delall --force '/**'");
        }

        using Session session = await context.OpenSessionAsync(cancellationToken);
        switch ((await session.Client.StatAsync(path, default, cancellationToken)).Revision.Value)
        {
            case DoozerRevision.Missing when context.Get(Force):
                return ExitCode.Success;
            case DoozerRevision.Missing:
                context.Console.WriteError($"No such file or directory: {path}");
                return ExitCode.NoFile;
            case DoozerRevision.Directory when context.Get(Recursive):
                return await new DelAllCommand().RunAsync(context with { Arguments = [$"{path}/**"] }, cancellationToken);
            case DoozerRevision.Directory:
                throw new CommandException($"{path} is a directory; add --recursive to delete it with everything below it");
            default:
                await VersionsCommand.ConfirmDeletionAsync(context, path, context.Get(Force), cancellationToken);
                await new FileWriter(session).DeleteAsync(path, DoozerRevision.Any, cancellationToken);
                return ExitCode.Success;
        }
    }
}
