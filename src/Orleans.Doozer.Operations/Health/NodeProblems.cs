using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Health;

/// <summary>
/// Every problem that a node can have, with its description and remedy. To add a health check, add a row and list it in
/// <see cref="All"/>. Scripts parse the columns and the last line of <c>doozer status</c>, so their existing wording must stay.
/// </summary>
internal static class NodeProblems
{
    public static readonly NodeProblem DiskReplaced = new()
    {
        Affects = node => node.IsReplaced,
        Health = NodeHealth.Unreachable,
        PreventsVoting = true,
        Column = UnreachableColumn,
        Description = nodes => LostDisks.Describe(nodes.Names),
        Brief = node => $"the disk of {node} was replaced",
        Remedy = nodes => $"Wait: {nodes} {nodes.Choose("copies", "copy")} the data, "
            + $"and {nodes.Choose("gets", "get")} a vote after a minute (--timeout).",
    };

    public static readonly NodeProblem RejectsCredentials = new()
    {
        Affects = node => node.IsRefusal,
        Health = NodeHealth.Unreachable,
        PreventsVoting = true,
        Column = UnreachableColumn,
        Description = nodes =>
            $"{nodes} {nodes.Are} running but {nodes.Choose("rejects", "reject")} the connection: {nodes.Reason}",
        Brief = UnreachableBrief,
        Remedy = _ => "Give all nodes the same secret, or unexpired certificates from one CA. "
            + "A replaced certificate reloads automatically. No data is lost.",
    };

    public static readonly NodeProblem InOtherCluster = new()
    {
        Affects = node => node.OtherCluster.Length > 0,
        Health = NodeHealth.Unreachable,
        PreventsVoting = true,
        Column = UnreachableColumn,
        Description = nodes =>
            $"{nodes} {nodes.Choose("belongs", "belong")} to cluster {ServerError.Printable(nodes.First.OtherCluster)}",
        Brief = UnreachableBrief,
        Remedy = nodes => $"{QuorumRemedy.Rejoin(nodes.Cluster, nodes.Names)}.",
    };

    public static readonly NodeProblem Unreachable = new()
    {
        Affects = node => !node.IsReachable,
        Health = NodeHealth.Unreachable,
        PreventsVoting = true,
        Column = UnreachableColumn,
        Description = nodes => $"{nodes} {nodes.Are} not responding",
        Brief = UnreachableBrief,
        Remedy = nodes => $"Start {nodes}. If {nodes.Choose("it is", "they are")} running, "
            + $"check {nodes.Choose("its host", "their hosts")} for a network partition or a hang.",
    };

    public static readonly NodeProblem Broken = new()
    {
        Affects = node => node.Report is { Broken.Length: > 0 },
        Health = NodeHealth.Broken,
        PreventsVoting = true,
        Column = _ => "broken",
        Description = nodes => $"{nodes} {nodes.Are} broken",
        Remedy = nodes => $"Restart {nodes}. The log shows why it stopped.",
    };

    public static readonly NodeProblem DiskFull = new()
    {
        Affects = node => node.Report is { DiskFull: true },
        Health = NodeHealth.DiskFull,
        PreventsVoting = true,
        Column = _ => "disk full: gives no votes until there is room",
        Description = nodes => $"the {nodes.Choose("disk", "disks")} of {nodes} {nodes.Are} full",
        Remedy = nodes => $"Free space on {nodes}; {nodes.Choose("it resumes", "they resume")} without a restart.",
    };

    public static readonly NodeProblem DiskFailing = new()
    {
        Affects = node => node.Report is { DiskProblem.Length: > 0 },
        Health = NodeHealth.DiskFailing,
        Column = _ => "disk failing",
        Description = nodes => $"the {nodes.Choose("disk", "disks")} of {nodes} {nodes.Are} failing",
        Remedy = nodes => $"Check the disk of {nodes}: {nodes.Reason}.",
        RemedyQuotesReason = true,
    };

    public static readonly NodeProblem Stopping = new()
    {
        Affects = node => node.Report is { Stopping: true },
        Health = NodeHealth.Stopping,
        Column = _ => "stopping",
        Description = nodes => $"{nodes} {nodes.Are} stopping",
        Remedy = nodes => $"Restart {nodes}, unless a restart is in progress.",
    };

    public static readonly NodeProblem Waiting = new()
    {
        Affects = node => node.Report is { Joined: false, Waits.Length: > 0 },
        Health = NodeHealth.Joining,
        PreventsVoting = true,
        Column = _ => "waiting",
        Description = nodes => $"{nodes} {nodes.Are} waiting for other nodes",
        Brief = node => $"{node} still waits for others",
        Remedy = nodes => $"{nodes.Names[0]}: {nodes.Reason}",
        RemedyQuotesReason = true,
    };

    public static readonly NodeProblem Joining = new()
    {
        Affects = node => node.Report is { Joined: false },
        Health = NodeHealth.Joining,
        Column = _ => "joining: has not copied the data yet",
        Description = nodes => $"{nodes} {nodes.Choose("has", "have")} not copied the data yet",
        Remedy = _ => WaitForCatchUp,
    };

    public static readonly NodeProblem Lagging = new()
    {
        Affects = node => node.Lag > MaxLag,
        Health = NodeHealth.Behind,
        Column = BehindColumn,
        Description = nodes => $"{nodes} {nodes.Are} behind",
        Brief = node => $"{node} is {node.First.Lag} revisions behind",
        Remedy = _ => WaitForCatchUp,
    };

    /// <summary>All rows in order of precedence. A node's problem is the first one that affects it.</summary>
    private static readonly NodeProblem[] All =
    [
        DiskReplaced, RejectsCredentials, InOtherCluster, Unreachable,
        Broken, DiskFull, DiskFailing, Stopping, Waiting, Joining, Lagging,
    ];

    /// <summary>A voter that lacks more revisions than this would delay writes if the quorum depended on it.</summary>
    private const long MaxLag = 100;

    private const string WaitForCatchUp = "Wait until it has caught up.";

    /// <summary>Returns the node's problem, or null if it has none.</summary>
    public static NodeProblem? Find(NodeState node) => Array.Find(All, problem => problem.Affects(node));

    /// <summary>Returns the node's STATE column.</summary>
    public static string ColumnOf(NodeState node) =>
        node.Problem?.Column(node) ?? (node.Lag > 0 ? BehindColumn(node) : "healthy");

    /// <summary>Explains the first of the given problems that a node reports about itself. Returns null if it has none.</summary>
    public static string? ExplainOwn(StatusReport report, params NodeProblem[] problems)
    {
        var cluster = ClusterState.From(MemberFiles.None, [new(default, report, "")], reference: 0);
        NodeState self = cluster.Nodes.First(node => node.IsReachable);
        return Array.Find(problems, problem => problem.Affects(self))?.Explain(new(cluster, self, ["this node"]));
    }

    private static string BehindColumn(NodeState node) => $"behind by {node.Lag} revision{(node.Lag == 1 ? "" : "s")}";

    private static string UnreachableColumn(NodeState node) => $"unreachable: {node.Reason}";

    private static string UnreachableBrief(AffectedNodes node) => $"{node} is unreachable";
}
