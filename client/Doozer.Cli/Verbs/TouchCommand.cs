using Doozer.Cli.Calls;
using Doozer.Cli.Checks;
using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer touch</c></summary>
internal sealed class TouchCommand : Verb
{
    internal override string Name => "touch";

    internal override string Arguments => "<path>";

    internal override string Summary => "give a file a new revision";

    internal override string Details => """
        Rewrites the file at <path> with the same value, lease and deadline, so that it gets a
        new revision. Creates an empty file if none exists. The exit code is 1 if the file was
        modified concurrently.

          --force  create a setting although it is stored under another spelling

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Mistakes.Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        var writer = new FileWriter(session);
        if (await session.Client.GetAsync(context.Path, default, cancellationToken) is { } seen)
        {
            await writer.RewriteAsync(seen, cancellationToken);
            return ExitCode.Success;
        }

        if (!context.Get(Mistakes.Force))
        {
            var mistakes = new Mistakes();
            var checks = new WriteChecks(session, context.Codec, mistakes);
            await checks.CheckSettingsAsync([new(context.Path, ByteString.Empty)], isDeleted: _ => false, cancellationToken);
            mistakes.Enforce(context);
        }

        await writer.SetAsync(context.Path, default, DoozerRevision.Missing, cancellationToken);
        return ExitCode.Success;
    }
}
