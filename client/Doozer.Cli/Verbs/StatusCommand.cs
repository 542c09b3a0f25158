using System.CommandLine;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer status</c></summary>
internal sealed class StatusCommand : Verb
{
    /// <summary>How long one node may take to answer.</summary>
    internal static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    internal override string Name => "status";

    internal override string Summary => "show every node: who leads, who votes, who is behind";

    internal override bool HasOwnLimit => true;

    internal override IEnumerable<string> Synonyms => ["health", "endpoint", "info"];

    internal override string Details => """
        Asks every node and prints one line for each, then how many leases and locks there
        are, if there are any, and one line about the cluster.
        This works even when the cluster has no quorum. The exit code is 0 when the
        leader and a quorum of the voters answer, otherwise 2.

        The last line also says whether one more voter may fail or be stopped: while it
        says "but", wait. "Without zone a" means that writes stop if all of it fails.

        Roles:  leader
                voter
                follower     has all the data, but no vote
                standby      a follower that 'doozer members remove' keeps from voting
                none         it does not answer, and has no vote
        States: healthy
                behind       has not applied the newest changes yet
                joining      has not copied the data yet
                waiting      runs, and cannot serve yet: a line below says what it waits for
                stopping     was told to stop
                disk full    gives no votes until there is room
                disk failing still votes, but its disk is slow or reports errors
                broken       found an error in itself, and answers nobody
                unreachable  does not answer: it is down, still starting, or retired

          --json          print a JSON document; there an unreachable node without a vote
                          is "gone", and one that waits "joining" with a reason
          --timeout TIME  time limit for the answer of each node (default 2s)

        """;

    internal override IEnumerable<Option> OptionsOf(Options options) => [options.Json];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        TimeSpan timeout = context.Options.Timeout > TimeSpan.Zero ? context.Options.Timeout : AnswerTimeout;
        ClusterSurvey? survey = null;
        try
        {
            survey = new ClusterSurvey(await context.FindClusterAsync(cancellationToken), timeout);
            ClusterState state = await survey.LookAsync(cancellationToken);
            LockCounts? locks = await CountLocksAsync(context, survey, cancellationToken);
            context.Output.Write(context.Options.Json ? StatusDocument.Of(state, locks) : StatusText.Of(state, locks));
            return state.TakesWrites ? ExitCode.Success : ExitCode.Failure;
        }
        catch (CommandException exception) when (context.Options.Json && exception is not UsageException)
        {
            context.Output.Write(StatusDocument.OfFailure(exception.Message, survey?.Unanswered ?? []));
            throw;
        }
        finally
        {
            survey?.Dispose();
        }
    }

    /// <summary>Null when they cannot be counted: that says nothing about the nodes.</summary>
    private static async Task<LockCounts?> CountLocksAsync(VerbContext context, ClusterSurvey survey, CancellationToken cancellationToken)
    {
        try
        {
            return await survey.CountLocksAsync(cancellationToken);
        }
        catch (CommandException exception)
        {
            context.Console.WriteError($"doozer: cannot count the locks: {exception.Message}");
            return null;
        }
    }
}
