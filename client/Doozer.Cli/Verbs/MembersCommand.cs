using Doozer.Cli.Calls;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer members</c></summary>
internal sealed class MembersCommand : Verb
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private static readonly VerbOption<bool> Json = VerbOption.Flag("--json");
    private static readonly VerbOption<bool> Force = VerbOption.Flag("--force");
    private static readonly VerbOption<long?> Slot = VerbOption.Integer("--slot", 0);

    internal override string Name => "members";

    internal override string Arguments => "[add|remove <node>]";

    internal override string Summary => "list, add or remove voters";

    internal override bool HandlesTimeout => true;

    internal override string Details => """
        Without arguments, lists the voters and then the non-voters. Each voter has a slot:
        a file below /ctl/cal that contains the node's id.

        'add' promotes a node to voter. If the cluster already has as many voters as the
        nodes' --voters option specifies, another voter is demoted; with --slot, the number
        of voters grows instead. 'remove' demotes a voter, and the cluster does not promote
        it again automatically; only 'add' does. Both wait until the change takes effect.
        Without --store, 'remove' covers all stores and the membership register.
        <node> is the node's id, a prefix of its id, or its address.

        The command refuses a change that would leave no reachable quorum, and refuses to
        add a node that is unreachable or behind. It never removes the last voter. The exit
        code is 1 if the voters were changed concurrently.

          --slot N        add: use the slot /ctl/cal/N, which must be free
          --force         proceed even if nodes are unreachable or behind
          --timeout TIME  how long to wait for the change to take effect (default 30s)
          --json          print the JSON document of 'doozer status'

        """;

    internal override int ArgumentsMin => 0;

    internal override int ArgumentsMax => 2;

    internal override IEnumerable<VerbOption> OwnOptions => [Json, Force, Slot];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        (string action, string nodeName) = Read(context);
        using var survey = new ClusterSurvey(
            await context.FindClusterAsync(cancellationToken), ClusterSurvey.AnswerTimeout, context.Console.Time);
        ClusterState state = await survey.SurveyAsync(cancellationToken);
        if (action.Length == 0)
        {
            context.Output.Write(context.Get(Json)
                ? StatusDocument.Of(StoreStates.Of(state))
                : context.Console.Address(StatusText.MembersOf(state)));
            return ExitCode.Success;
        }

        TimeSpan timeout = context.Options.Timeout > TimeSpan.Zero ? context.Options.Timeout : WaitTimeout;
        var removal = new NodeRemoval(survey, context.Console, ClusterSurvey.AnswerTimeout, timeout);
        NodeState node = NodeFinder.Find(state, nodeName);
        if (action == "remove")
        {
            ClusterState removed = await removal.RemoveAsync(state, node.Id, context.Get(Force), cancellationToken);
            return Report("is no longer a voter; only 'doozer members add' gives its vote back", removed);
        }

        MemberChange change = MemberChange.Add(state, nodeName, (int?)context.Get(Slot), context.Get(Force));
        if (change.Warning is not null)
        {
            context.Console.WriteError($"Warning: {change.Warning}");
        }

        await removal.UndoAsync(state, node.Id, cancellationToken);
        using var session = new Session(survey.Reachable, context.Console);
        long revision = await new MemberWriter(session).AddAsync(change, cancellationToken);
        var wait = new MemberWait(survey, context.Console, timeout);
        ClusterState added = await wait.UntilAsync(node.Id, votes: true, revision, cancellationToken);
        string place = change.Replaced is { } replaced ? $", in the place of node {state.Short(replaced)}" : "";
        return Report($"is a voter now{place}", added);

        int Report(string outcome, ClusterState after)
        {
            context.Output.Write($"node {state.Short(node.Id)} ({node.Address}) {context.Console.Address(outcome)}\n");
            context.Output.Write($"{after.Summary}\n");
            return ExitCode.Success;
        }
    }

    private (string Action, string Who) Read(VerbContext context)
    {
        IReadOnlyList<string> given = context.Arguments;
        string action = given.Count > 0 ? given[0] : "";
        if (given.Count == 1 || action is not ("" or "add" or "remove"))
        {
            throw new UsageException($"{Name}: wrong arguments, usage: doozer {Usage}", Name);
        }

        if (action != "add" && context.Get(Slot) is not null)
        {
            throw new UsageException($"{Name}: --slot works only with 'add'", Name);
        }

        return (action, given.Count > 1 ? given[1] : "");
    }
}
