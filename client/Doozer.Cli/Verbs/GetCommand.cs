using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer get</c></summary>
internal sealed class GetCommand : Verb
{
    private static readonly VerbOption<bool> Decode = VerbOption.Flag("--decode");

    internal override string Name => "get";

    internal override string Arguments => "<path>";

    internal override string Summary => "print a file's value";

    internal override IEnumerable<string> Synonyms => ["cat", "read", "show"];

    internal override string Details => """
        Prints the value of the file at <path>, without adding a newline. If the file does
        not exist, it reports that on standard error and the exit code is 3:

          password=$(doozer get /db/password) || exit 1

        With -r, it prints the value at that revision.

          --decode  decrypt and decompress the value, instead of printing the stored bytes

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Decode];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        if (await session.Client.GetAsync(context.Path, context.Read, cancellationToken) is not { } file)
        {
            context.Console.WriteError($"No such file: {context.Path}{PathErrors.GetHint(context.Path)}");
            return ExitCode.NoFile;
        }

        ReadOnlyMemory<byte> value = file.Value;
        if (context.Get(Decode))
        {
            value = context.Codec.Decode(context.Path, value);
        }

        context.Output.Write(value.Span);
        return ExitCode.Success;
    }
}
