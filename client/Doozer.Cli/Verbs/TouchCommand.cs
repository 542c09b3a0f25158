using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer touch</c></summary>
internal sealed class TouchCommand : Verb
{
    internal override string Name => "touch";

    internal override string Arguments => "<path>";

    internal override string Summary => "give a file a new revision";

    internal override string Details => """
        Rewrites the file at <path> with the same value, so that it gets a new revision.
        Creates an empty file if none exists. The exit code is 1 if the file was modified
        concurrently.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        Response seen = await session.ReadAsync(new Request { Verb = DoozerVerb.Get, Path = context.Path }, cancellationToken);
        await new FileWriter(session).SetAsync(context.Path, seen.Value, seen.Rev, cancellationToken);
        return ExitCode.Success;
    }
}
