using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer nop</c></summary>
internal sealed class NopCommand : Verb
{
    internal override string Name => "nop";

    internal override string Summary => "check that the cluster accepts writes";

    internal override string Details => """
        Commits a write that changes no file. It needs a quorum, and consumes one revision.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        await session.WriteAsync(new Request { Verb = DoozerVerb.Nop }, cancellationToken);
        return ExitCode.Success;
    }
}
