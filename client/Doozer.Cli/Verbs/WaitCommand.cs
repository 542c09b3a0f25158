using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer wait</c></summary>
internal sealed class WaitCommand : Verb
{
    private static readonly VerbOption<bool> Long = VerbOption.Flag("--long");

    internal override string Name => "wait";

    internal override string Arguments => "<glob>";

    internal override string Summary => "print the next change";

    internal override bool HandlesTimeout => true;

    internal override string Details => $"""
        Waits for a change to a file that matches <glob>, prints it, and exits. Like
        'doozer watch', it leaves a partitioned node, and fails if no node serves for 30s.

        It starts at the current revision, or at the one given with -r, inclusive. Without
        -r, it therefore also prints a change that has just been made.
        With -t, the exit code is 2 after that duration. Write a duration as numbers with
        units, such as 1m30s or 250ms; the units are ns, us, ms, s, m and h.

        {ChangeRecord.Help}
        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Long];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        await session.ConnectAsync(cancellationToken);
        long revision = await context.GetRevisionAsync(session, cancellationToken);

        // The timeout covers only the wait, so that an unreachable cluster is reported as such.
        TimeSpan timeout = context.Options.Timeout > TimeSpan.Zero ? context.Options.Timeout : Timeout.InfiniteTimeSpan;
        using var deadline = new CancellationTokenSource(timeout, context.Console.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        var feed = new ChangeFeed(session, context.Path, revision);
        DoozerEvent[] changes;
        try
        {
            if (await context.GetDirectoryHintAsync(session, limit.Token) is { } hint)
            {
                context.Console.WriteError(hint);
            }

            changes = await feed.ReadAsync(limit.Token, limit: 1);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            changes = await feed.CatchUpAsync(context.Console.Time, limit: 1);
        }

        if (changes.Length == 0)
        {
            throw new CommandException("no change within the timeout (-t)");
        }

        ChangeRecord.Write(context.Output, changes[0], context.Get(Long));
        return ExitCode.Success;
    }
}
