using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer rev</c></summary>
internal sealed class RevCommand : Verb
{
    internal override string Name => "rev";

    internal override string Summary => "print the current revision";

    internal override string Details => """
        Prints the current revision: the number of the latest change in the cluster.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        long revision = await session.GetRevisionAsync(cancellationToken);
        context.Output.Write(revision.ToString(CultureInfo.InvariantCulture) + "\n");
        return ExitCode.Success;
    }
}
