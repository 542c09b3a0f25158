using System.CommandLine;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Sessions;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer watch</c></summary>
internal sealed class WatchCommand : Verb
{
    private const int AnswerMax = 1_000;

    /// <summary>As <c>calls.proto</c> has it.</summary>
    private const int Deleted = 2;

    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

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

    internal override IEnumerable<Option> OptionsOf(Options options) => [options.Long];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        session.Notice = context.Console.WriteError;
        try
        {
            long revision = await context.GetRevisionAsync(session, cancellationToken);
            if (await context.FindDirectoryAsync(session, cancellationToken) is { } hint)
            {
                context.Console.WriteError(hint);
            }

            if (await FollowAsync(context, session, revision, cancellationToken) is { } next)
            {
                await WaitAsync(context, session, next, cancellationToken);
            }

            return ExitCode.Success;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // An interrupt is how a watch ends, not how it fails.
            return ExitCode.Success;
        }
    }

    /// <summary>Prints each change, until it is interrupted.</summary>
    /// <returns>Where to go on with a node that is too old for this.</returns>
    private static async Task<long?> FollowAsync(VerbContext context, Session session, long revision, CancellationToken cancellationToken)
    {
        while (true)
        {
            var call = new FollowCall { Alone = new() { Glob = context.Path, From = revision }, WaitMs = (int)LongestWait.TotalMilliseconds, Limit = AnswerMax };
            var request = new Request { Verb = DoozerVerb.Follow, Rev = revision, Value = call.ToByteString() };
            Response response = await session.ReadAsync(request, cancellationToken, ServerError.UnknownVerb);
            if (response.HasErrCode)
            {
                return revision;
            }

            FollowAnswer answer = FollowAnswer.Parser.ParseFrom(response.Value);
            foreach (FileChange change in answer.Changes)
            {
                int flags = change.Kind == Deleted ? DoozerFlag.Delete : DoozerFlag.Set;
                new ChangeRecord(change.File.Path, change.File.Rev, flags, change.File.Value, change.File.TimeMs, change.File.Author).WriteTo(context.Output, context.Options.Long);
                await context.Output.FlushIfLargeAsync(cancellationToken);
            }

            await context.Output.FlushAsync(cancellationToken);
            revision = answer.Next;
        }
    }

    /// <summary>The same with the protocol of 2011, which has one change for each request.</summary>
    private static async Task WaitAsync(VerbContext context, Session session, long revision, CancellationToken cancellationToken)
    {
        while (true)
        {
            ChangeRecord change = await ChangeRecord.NextAsync(session, context.Path, revision, cancellationToken);
            change.WriteTo(context.Output, context.Options.Long);
            await context.Output.FlushAsync(cancellationToken);
            revision = change.Revision + 1;
        }
    }
}
