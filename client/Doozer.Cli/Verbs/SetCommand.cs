using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.Checks;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer set</c></summary>
internal sealed class SetCommand : Verb
{
    internal const string TextHelp = $"""
        A value may look like an option. In scripts, write -- before the value: without it,
        a value such as "-a=x" is ambiguous and is rejected.

        With --ttl <time>, such as 30s or 7d, the store deletes the file after that time. A
        later write replaces the time, or removes it if it has no --ttl.

        {EncodingOptions.Help}
        """;

    private static readonly VerbOption<TimeSpan?> Ttl = VerbOption.Parsed<TimeSpan>(
        "--ttl",
        $"a duration {Expiry.Range} with a unit, such as 30s or 7d",
        text => GoDuration.TryParse(text, out TimeSpan ttl) && Expiry.IsValid(ttl) ? ttl : null);

    /// <summary>Gets the options of every command that calls <see cref="WriteAsync"/>.</summary>
    internal static IEnumerable<VerbOption> WriteOptions => [Ttl, .. EncodingOptions.All];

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

    internal override IEnumerable<VerbOption> OwnOptions => WriteOptions;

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
        var mistakes = new Mistakes();
        ByteString body = await EncodingOptions.ReadValueAsync(context, value, mistakes, cancellationToken);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        var writer = new FileWriter(session);
        var checks = new WriteChecks(session, context.Codec, mistakes);
        if (!context.Get(Mistakes.Force))
        {
            PlannedWrite[] writes = [new(context.Path, body)];
            if (revision != DoozerRevision.Missing)
            {
                await checks.CheckReplacementsAsync(writes, cancellationToken);
            }

            await checks.CheckSettingsAsync(writes, isDeleted: _ => false, cancellationToken);
            if (!mistakes.IsEmpty)
            {
                // A script that creates a file only if it is missing relies on the exit code of a conflict.
                await writer.RequireRevisionAsync(context.Path, revision, cancellationToken);
            }

            mistakes.Enforce(context);
        }

        long written = context.Get(Ttl) is { } ttl
            ? await writer.SetExpiringAsync(context.Path, body.Memory, revision, ttl, cancellationToken)
            : await writer.SetAsync(context.Path, body.Memory, revision, cancellationToken);
        context.Output.Write(written.ToString(CultureInfo.InvariantCulture) + "\n");
        if (checks.ReplacesPlaintext)
        {
            context.Console.WriteWarning(
                EncodableFiles.DescribeEarlierPlaintext(context.Options.Program, CommandHint.Quote(context.Path)));
        }

        return ExitCode.Success;
    }
}
