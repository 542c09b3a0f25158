using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer del</c></summary>
internal sealed class DelCommand : Verb
{
    internal override string Name => "del";

    internal override string Arguments => "<path> <rev>";

    internal override string Summary => "delete a file if it has the given revision";

    internal override string Details => """
        Deletes the file at <path>. Prints nothing.

        <rev> is the file's expected revision, as 'doozer stat' prints it. If the revision
        differs or the file is missing, nothing is deleted and the exit code is 1. Use -1, or
        'doozer rm', to delete unconditionally. 'doozer delall' deletes many files.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        long revision = Options.ParseRevision(context.Arguments[1], Name);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        await VersionsCommand.ConfirmDeletionAsync(context, context.Path, isForced: false, cancellationToken);
        try
        {
            await new FileWriter(session).DeleteAsync(context.Path, revision, cancellationToken);
            return ExitCode.Success;
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.IsDirectory)
        {
            throw new CommandException(
                $"{context.Path} is a directory; to delete the files in it: "
                + $"{context.Options.Program} delall {CommandHint.Quote(context.Path.TrimEnd('/') + "/**")}");
        }
    }
}
