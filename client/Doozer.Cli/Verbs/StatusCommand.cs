using System.Text;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer status</c></summary>
internal sealed class StatusCommand : Verb
{
    private static readonly VerbOption<bool> Json = VerbOption.Flag("--json");
    private static readonly VerbOption<bool> Wait = VerbOption.Flag("--wait");
    private static readonly VerbOption<bool> AllVoters = VerbOption.Flag("--all-voters");
    private static readonly VerbOption<bool> AllowFull = VerbOption.Flag("--allow-full");
    private static readonly VerbOption<string[]> Except = VerbOption.List("--except");
    private static readonly VerbOption<string?> ClusterId = VerbOption.Text("--cluster-id");

    internal override string Name => "status";

    internal override string Summary => "show each node's role, health and replication progress";

    internal override bool HandlesTimeout => true;

    internal override IEnumerable<string> Synonyms => ["health", "endpoint", "info"];

    internal override string Details => """
        Queries every node and prints one line for each, then the number of leases and locks
        if there are any, then a summary of the cluster. This works without a quorum. The
        exit code is 0 if a write would succeed, and 2 otherwise.

        One line for each store shows its use, its limit, and whether size, memory or disk
        sets that limit. A warning names the remedy before any write is refused; it counts
        the room that a backlog of stream events reserves. Stream providers, jobs and access
        tokens that need attention get a line each; that changes no exit code.

        The summary also reports whether the cluster tolerates the loss of another voter. Do
        not stop a node while it contains "but". "Without zone a" means that writes stop if
        that entire zone fails.

        With several stores, the nodes are listed for the selected one, followed by one line
        for each store. The notices, the summary, the exit code and --wait cover all stores.
        The exit code is also 2 if two nodes lead separate copies of one store.

        Roles:  leader
                voter
                follower     a non-voting replica (a learner in etcd)
                standby      a follower that 'doozer members remove' excluded from voting
                none         an unreachable non-voter
        States: healthy
                behind       has not applied the latest changes yet
                joining      has not copied the data yet
                waiting      is running but cannot serve yet; the reason is printed below
                stopping     is shutting down
                disk full    does not vote until space is freed
                disk failing still votes, but its disk is slow or reports errors
                disk damaged does not vote, because its journal is damaged
                broken       detected an internal error and serves no requests
                unreachable  does not answer: it is down, still starting, or retired

          --json          print a JSON document, even if no node answers. In it, an
                          unreachable non-voter is "gone", and a waiting node is "joining"
                          with a reason
          --wait          first wait until one more voter may stop, as a rolling restart
                          must; the exit code is 2 if the timeout expires. A full store
                          neither delays nor fails it
          --all-voters    like --wait, but also wait until every voter is reachable. With
                          five voters, --wait alone allows a stop while one is down
          --allow-full    exit with 0 if every store has a quorum, even if one is full
          --except STORE  omit another store, which a rolling restart is adding or
                          removing; may be repeated
          --cluster-id ID fail unless the cluster has this ID, which 'doozerd restore' and
                          'doozerd recover' print. An empty cluster is healthy too
          --timeout TIME  timeout for each node's response (default 2s), or with --wait
                          for the whole wait (default 10m)

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Json, Wait, AllVoters, AllowFull, Except, ClusterId];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string? expectedId = context.Get(ClusterId);
        if (expectedId is "")
        {
            throw new UsageException("status: --cluster-id is empty; give the ID that the restore or the recovery printed", Name);
        }

        TimeSpan timeout = context.Options.Timeout > TimeSpan.Zero ? context.Options.Timeout : ClusterSurvey.AnswerTimeout;
        var omitted = new OmittedStores(context.Get(Except), context.Console);
        bool waits = context.Get(Wait) || context.Get(AllVoters);
        ClusterSurvey? survey = null;
        try
        {
            StoreStates stores;
            if (waits)
            {
                (survey, stores) = await FaultToleranceWait.RunAsync(context, omitted, context.Get(AllVoters), cancellationToken);
            }
            else
            {
                DoozerUri uri = await context.FindClusterAsync(cancellationToken);
                survey = new ClusterSurvey(uri, timeout, context.Console.Time);
                ClusterState state = await survey.SurveyAsync(cancellationToken);
                omitted.Check(state);
                stores = await StoreStates.SurveyAsync(
                    survey, state, omitted.Names, uri, timeout, context.Console.Time, cancellationToken);
            }

            RequireCluster(stores.Selected.ClusterId, expectedId);
            LockCounts? locks = await CountLocksAsync(context, survey, cancellationToken);
            List<StoreInspection> inspections = await InspectAsync(context, survey, stores, cancellationToken);
            context.Output.Write(context.Get(Json)
                ? StatusDocument.Of(stores, locks, inspections)
                : StatusText.Of(stores, locks, DescribeWarnings(context, inspections), context.Console.Address));

            // A full store must not fail the rolling restart that gives it more room.
            bool isUsable = context.Get(AllowFull) ? stores.HasQuorum : stores.TakesWrites;
            return waits || isUsable ? ExitCode.Success : ExitCode.Failure;
        }
        catch (CommandException exception) when (context.Get(Json) && exception is not UsageException)
        {
            context.Output.Write(StatusDocument.OfFailure(ErrorText.Sanitize(exception.Message), survey?.Unanswered ?? []));
            throw;
        }
        finally
        {
            survey?.Dispose();
        }
    }

    private static void RequireCluster(string actual, string? expected)
    {
        if (expected is null || actual == expected)
        {
            return;
        }

        if (actual.Length == 0)
        {
            throw new CommandException("no node that answered has joined a cluster; 'doozer status' shows what they wait for");
        }

        throw new CommandException(
            $"the nodes belong to cluster {ServerError.Printable(actual)}, not to {ServerError.Printable(expected)}. "
            + "If the ID and the URI are right, they did not find the restored or recovered node; stop them, move their data "
            + "aside, and start them with that node on their list");
    }

    private static string DescribeWarnings(VerbContext context, List<StoreInspection> inspections)
    {
        var text = new StringBuilder();
        foreach (StoreInspection store in inspections)
        {
            bool isSelected = store == inspections[0];
            string prefix = isSelected ? "" : $"store {store.Warnings.Store}: ";
            OptionValues options = isSelected ? context.Options : context.Options with { Store = store.Warnings.Store };
            foreach (StoreWarning warning in store.Warnings.Listed)
            {
                string problem = ServerError.Printable(warning.Problem);
                string addressed = JobProblems.QuotesError(problem) ? problem : CommandHint.Address(problem, options);
                text.Append(prefix).Append(warning with { Name = ServerError.Printable(warning.Name), Problem = addressed }).Append('\n');
            }

            if (store.Omission is { } omission)
            {
                text.Append(prefix).Append(CommandHint.Address(ServerError.Printable(omission), options)).Append('\n');
            }
        }

        return text.ToString();
    }

    /// <summary>Inspects each store, beginning with the selected one. A failure does not affect the nodes' health.</summary>
    private static async Task<List<StoreInspection>> InspectAsync(
        VerbContext context, ClusterSurvey survey, StoreStates stores, CancellationToken cancellationToken)
    {
        List<StoreInspection> inspections = [await survey.InspectAsync(stores.All[0].Name, stores.Selected, cancellationToken)];
        foreach (StoreState store in stores.All.Skip(1))
        {
            if (store.State is not null)
            {
                inspections.Add(await survey.InspectOtherAsync(store.Name, store.State, cancellationToken));
                continue;
            }

            var unknown = new StoreInspection(store.Name, context.Console.Time.GetUtcNow());
            unknown.Skip(store.Problem);
            inspections.Add(unknown);
        }

        foreach (string failure in inspections.SelectMany(store => store.Failures))
        {
            context.Console.WriteError($"doozer: {failure}");
        }

        return inspections;
    }

    /// <summary>Counts the locks, or returns null if that fails. The failure does not affect the health of the nodes.</summary>
    private static async Task<LockCounts?> CountLocksAsync(
        VerbContext context, ClusterSurvey survey, CancellationToken cancellationToken)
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
