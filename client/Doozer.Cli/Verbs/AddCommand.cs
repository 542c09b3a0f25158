using Doozer.Cli.CommandLine;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer add</c></summary>
internal sealed class AddCommand : Verb
{
    internal override string Name => "add";

    internal override string Arguments => "<path> [value]";

    internal override string Summary => "create a file if it does not exist";

    internal override string Details => $"""
        Creates the file at <path> with [value], or with the bytes of standard input, and
        prints its revision. If the file exists, it is not changed and the exit code is 1.

        Equivalent to: set <path> 0 [value]

        {SetCommand.TextHelp}
        """;

    internal override IEnumerable<VerbOption> OwnOptions => SetCommand.WriteOptions;

    internal override int ArgumentsMax => 2;

    internal override int? FreeTextIndex => 1;

    internal override Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken) =>
        SetCommand.WriteAsync(context, DoozerRevision.Missing, context.Arguments.ElementAtOrDefault(1), cancellationToken);
}
