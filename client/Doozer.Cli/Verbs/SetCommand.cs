using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Doozer.Cli.Secrets;
using Google.Protobuf;
using Orleans.Doozer;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer set</c></summary>
internal sealed class SetCommand : Verb
{
    internal const string TextHelp = $"""
        A value may look like an option. In scripts, write -- before the value: without it,
        a value such as "-a=x" is ambiguous and is rejected.

        {EncodingOptions.Help}
        """;

    internal override string Name => "set";

    internal override string Arguments => "<path> <rev> [value]";

    internal override string Summary => "write a file if it has the given revision";

    internal override string Details => $"""
        Writes [value] to the file at <path> and prints the file's new revision. Without
        [value], it writes the bytes of standard input.

        <rev> is the file's expected revision, as 'doozer stat' prints it. If the revision
        differs or the file was deleted, nothing is written and the exit code is 1. Use 0 to
        write only if the file does not exist. Use -1, or 'doozer put', to write
        unconditionally.

        {TextHelp}
        """;

    internal override IEnumerable<VerbOption> OwnOptions => EncodingOptions.All;

    internal override int ArgumentsMax => 3;

    internal override int? FreeTextIndex => 2;

    // If the user omitted the revision, this argument is the value, so the error does not echo it.
    internal override Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken) =>
        long.TryParse(context.Arguments[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long revision)
            ? WriteAsync(context, revision, context.Arguments.ElementAtOrDefault(2), cancellationToken)
            : throw new UsageException("bad revision: give a whole number after the path", Name);

    // The value is read completely before connecting, so that no connection stays open while the user types.
    internal static async Task<int> WriteAsync(
        VerbContext context, long revision, string? value, CancellationToken cancellationToken)
    {
        ByteString body = await EncodingOptions.ReadValueAsync(context, value, cancellationToken);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        if (KeyCheck.FindKeyId(context.Path, body.Span) is { } key && DoozerPath.IsValid(context.Path))
        {
            var keys = new Dictionary<string, string> { [context.Path] = key };
            string? application = EncodableFiles.FindApplication(context.Path);
            await new SecretWarnings(context, session).CheckKeysAsync(application, context.Path, keys, cancellationToken);
        }

        long written = await new FileWriter(session).SetAsync(context.Path, body, revision, cancellationToken);
        context.Output.Write(written.ToString(CultureInfo.InvariantCulture) + "\n");
        return ExitCode.Success;
    }
}
