using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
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

        Response leader = await session.GetAsync(path, cancellationToken);
        if (leader.Rev == DoozerRevision.Missing)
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
        (long, ByteString) last = (-1, ByteString.Empty);
        ChangeFeed? feed = null;
        try
        {
            while (true)
            {
                long revision = await session.GetRevisionAsync(cancellationToken);
                Response leader = await session.GetAsync(path, cancellationToken, revision);
                if ((leader.Rev, leader.Value) != last)
                {
                    bool isVacant = leader.Rev == DoozerRevision.Missing;
                    await PrintAsync(isVacant ? revision : leader.Rev, isVacant ? null : leader.Value);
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

        async Task PrintChangesAsync(IReadOnlyList<FileChange> changes)
        {
            foreach (FileChange change in changes)
            {
                bool leads = change.Kind != (int)DoozerEventKind.Delete;
                await PrintAsync(change.File.Rev, leads ? change.File.Value : null);
            }
        }

        Task PrintAsync(long revision, ByteString? value)
        {
            last = value is null ? (DoozerRevision.Missing, ByteString.Empty) : (revision, value);
            string state = value is null ? "nobody" : $"leads {ServerError.Printable(value.ToStringUtf8())}";
            context.Output.Write(string.Create(CultureInfo.InvariantCulture, $"{revision} {state}\n"));
            return context.Output.FlushAsync(context.HasTimedOut() ? CancellationToken.None : cancellationToken);
        }
    }
}
