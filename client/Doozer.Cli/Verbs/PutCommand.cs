using Doozer.Cli.CommandLine;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer put</c></summary>
internal sealed class PutCommand : Verb
{
    internal override string Name => "put";

    internal override string Arguments => "<path> [value]";

    internal override string Summary => "create or replace a file";

    internal override IEnumerable<string> Synonyms => ["write", "update"];

    internal override string Details => $"""
        Writes [value] to the file at <path>, whether or not it exists, and prints the new
        revision. Without [value], it writes the bytes of standard input:

          doozer put /config/shop/Prices/Discount 10
          doozer put /certs/shop.pem < shop.pem

        To write only if the file has not changed since you read it, use 'doozer set'.

        {SetCommand.TextHelp}
        """;

    internal override IEnumerable<VerbOption> OwnOptions => SetCommand.WriteOptions;

    internal override int ArgumentsMax => 2;

    internal override int? FreeTextIndex => 1;

    internal override Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken) =>
        SetCommand.WriteAsync(context, DoozerRevision.Any, context.Arguments.ElementAtOrDefault(1), cancellationToken);
}
