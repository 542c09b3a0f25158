using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer watch</c></summary>
internal sealed class WatchCommand : Verb
{
    private static readonly VerbOption<bool> Long = VerbOption.Flag("--long");

    internal override string Name => "watch";

    internal override string Arguments => "<glob>";

    internal override string Summary => "print changes as they happen";

    internal override string Details => $"""
        Prints every change to files that match <glob>, until interrupted. If its node fails
        or is partitioned, it resumes on another node without missing a change. It fails if
        no node serves for 30s, or if the cluster was bootstrapped again or restored, because
        the revision history is then different.

        It starts at the current revision, or at the one given with -r, inclusive. With -t,
        it exits after that duration.

        {ChangeRecord.Help}
        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Long];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        session.ReportOutages();
        ChangeFeed? feed = null;
        try
        {
            feed = new(session, context.Path, await context.GetRevisionAsync(session, cancellationToken));
            if (await context.GetDirectoryHintAsync(session, cancellationToken) is { } hint)
            {
                context.Console.WriteError(hint);
            }

            while (true)
            {
                await PrintAsync(context, session, await feed.ReadAsync(cancellationToken), cancellationToken);
            }
        }
        catch (OperationCanceledException) when (context.HasTimedOut() && feed is not null)
        {
            await PrintAsync(context, session, await feed.CatchUpAsync(context.Console.Time), CancellationToken.None);
            return ExitCode.Success;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested && !context.HasTimedOut())
        {
            // An interrupt is the normal way to stop a watch.
            return ExitCode.Success;
        }
    }

    private static async Task PrintAsync(
        VerbContext context, Session session, DoozerEvent[] changes, CancellationToken cancellationToken)
    {
        foreach (DoozerEvent change in changes)
        {
            // Released versions print a no-op as "set" here, except with the original doozerd.
            bool isShownAsSet = change.Kind == DoozerEventKind.Nop && !session.Connection.IsOriginalServer;
            DoozerEvent shown = isShownAsSet ? change with { Kind = DoozerEventKind.Set } : change;
            ChangeRecord.Write(context.Output, shown, context.Get(Long));
            await context.Output.FlushIfLargeAsync(cancellationToken);
        }

        await context.Output.FlushAsync(cancellationToken);
    }
}
