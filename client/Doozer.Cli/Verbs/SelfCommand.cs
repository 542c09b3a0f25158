using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer self</c></summary>
internal sealed class SelfCommand : Verb
{
    internal override string Name => "self";

    internal override string Summary => "print the node's id";

    internal override string Details => """
        Prints the id of the node that answers, without a trailing newline.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);

        // A node knows its id before it joins. With several addresses, a node that serves is preferred.
        session.Connection.AllowsUnjoinedNode = !session.Connection.CanFailOver;
        Response response = await session.ReadAsync(new Request { Verb = DoozerVerb.Self }, cancellationToken);
        context.Output.Write(response.Value.Span);
        return ExitCode.Success;
    }
}
