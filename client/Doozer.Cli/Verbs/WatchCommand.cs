using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer watch</c></summary>
internal sealed class WatchCommand : Verb
{
    private const int MaxChangesPerPoll = 1_000;

    private static readonly TimeSpan LongPollTimeout = TimeSpan.FromSeconds(5);

    private static readonly VerbOption<bool> Long = VerbOption.Flag("--long");

    internal override string Name => "watch";

    internal override string Arguments => "<glob>";

    internal override string Summary => "print changes as they happen";

    internal override string Details => $"""
        Prints every change to files that match <glob>, until interrupted. If its node fails,
        it resumes on another node without missing a change. It fails if the cluster was
        bootstrapped again or restored, because the revision history is then different.

        It starts at the current revision, or at the one given with -r, inclusive. With -t,
        it exits after that duration.

        {ChangeRecord.Help}
        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Long];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        session.ReportOutages();
        try
        {
            long revision = await context.GetRevisionAsync(session, cancellationToken);
            if (await context.GetDirectoryHintAsync(session, cancellationToken) is { } hint)
            {
                context.Console.WriteError(hint);
            }

            while (true)
            {
                revision = await FollowAsync(context, session, revision, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // An interrupt is the normal way to stop a watch.
            return ExitCode.Success;
        }
    }

    /// <summary>Prints the changes of one long poll, and returns the revision for the next.</summary>
    private static async Task<long> FollowAsync(
        VerbContext context, Session session, long revision, CancellationToken cancellationToken)
    {
        var call = new FollowCall
        {
            Alone = new() { Glob = context.Path, From = revision },
            WaitMs = (int)LongPollTimeout.TotalMilliseconds,
            Limit = MaxChangesPerPoll,
        };
        var request = new Request { Verb = DoozerVerb.Follow, Rev = revision, Value = call.ToByteString() };
        FollowAnswer answer = FollowAnswer.Parser.ParseFrom((await session.ReadAsync(request, cancellationToken)).Value);
        foreach (FileChange change in answer.Changes)
        {
            // Released versions print a no-op as "set" here. The fallback to WAIT leaves its kind out, as they do there.
            change.Kind = change is { HasKind: true, Kind: (int)DoozerEventKind.Nop } ? (int)DoozerEventKind.Set : change.Kind;
            ChangeRecord.From(change).WriteTo(context.Output, context.Get(Long));
            await context.Output.FlushIfLargeAsync(cancellationToken);
        }

        await context.Output.FlushAsync(cancellationToken);
        if (answer.Changes.Count == 0)
        {
            await session.LeavePartitionedNodeAsync(cancellationToken);
        }

        return answer.Next;
    }
}
