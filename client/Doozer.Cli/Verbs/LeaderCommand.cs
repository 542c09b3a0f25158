using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer leader</c></summary>
internal sealed class LeaderCommand : Verb
{
    private static readonly VerbOption<bool> Watch = VerbOption.Flag("--watch");

    internal override string Name => "leader";

    internal override string Arguments => "<name>";

    internal override string Summary => "print the leader of an election";

    internal override string Details => """
        Prints the value that the leader of the election <name> has published (see 'doozer
        help elect'). If there is no leader, it reports that on standard error and the exit
        code is 3:

          curl "http://$(doozer leader scheduler)/jobs"

          --watch  print the current leader and each change until interrupted, as lines
                   '<rev> leads <value>' or '<rev> nobody'. <rev> increases with each
                   new leader. It leaves a partitioned node, and fails if no node serves
                   for 30s.

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Watch];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        if (context.Arguments[0].Length == 0)
        {
            throw new UsageException("the name must not be empty", Name);
        }

        string path = LockFile.LeaderPathOf(context.Arguments[0]);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        if (context.Get(Watch))
        {
            session.ReportOutages();
            return await WatchAsync(context, session, path, cancellationToken);
        }

        if (await session.Client.GetAsync(path, default, cancellationToken) is not { } leader)
        {
            context.Console.WriteError($"Nobody leads {context.Arguments[0]}");
            return ExitCode.NoFile;
        }

        context.Output.Write(leader.Value.Span);
        context.Output.Write("\n");
        return ExitCode.Success;
    }

    private static async Task<int> WatchAsync(
        VerbContext context, Session session, string path, CancellationToken cancellationToken)
    {
        (long, string?) last = (-1, null);
        ChangeFeed? feed = null;
        try
        {
            while (true)
            {
                long revision = await session.GetRevisionAsync(cancellationToken);
                DoozerEntry? leader = await session.Client.GetAsync(path, Session.At(revision), cancellationToken);
                if ((leader?.Revision.Value ?? DoozerRevision.Missing, leader?.Text) != last)
                {
                    await PrintAsync(leader?.Revision.Value ?? revision, leader?.Text);
                }

                try
                {
                    feed = new(session, path, revision + 1);
                    while (true)
                    {
                        await PrintChangesAsync(await feed.ReadAsync(cancellationToken));
                    }
                }
                catch (ServerErrorException exception) when (exception.Code == ServerError.TooLate)
                {
                    // The connection broke after a wait longer than the history, or the store was replaced. Reread the leader.
                }
            }
        }
        catch (OperationCanceledException) when (context.HasTimedOut() && feed is not null)
        {
            await PrintChangesAsync(await feed.CatchUpAsync(context.Console.Time));
            return ExitCode.Success;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested && !context.HasTimedOut())
        {
            // An interrupt is the normal way to stop a watch.
            return ExitCode.Success;
        }

        async Task PrintChangesAsync(DoozerEvent[] changes)
        {
            foreach (DoozerEvent change in changes)
            {
                await PrintAsync(change.Revision.Value, change.Kind == DoozerEventKind.Delete ? null : change.Text);
            }
        }

        Task PrintAsync(long revision, string? value)
        {
            last = (value is null ? DoozerRevision.Missing : revision, value);
            string state = value is null ? "nobody" : $"leads {ServerError.Printable(value)}";
            context.Output.Write(string.Create(CultureInfo.InvariantCulture, $"{revision} {state}\n"));
            return context.Output.FlushAsync(context.HasTimedOut() ? CancellationToken.None : cancellationToken);
        }
    }
}
