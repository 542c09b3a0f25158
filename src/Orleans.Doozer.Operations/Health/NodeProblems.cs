using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using static Orleans.Doozer.Operations.Health.HealthCheck;

namespace Orleans.Doozer.Operations.Health;

/// <summary>
/// Every problem that a node can have. To add a health check, add one row here. A <see cref="NodeProblem"/> appears in
/// <c>doozer status</c> and the web UI, and also in <c>/readyz</c> or <c>/livez</c> if its <c>Fails</c> names a check, which may
/// be a new one. A <see cref="LocalProblem"/> needs facts that only the node itself has, so it appears only in those routes.
/// Scripts parse the columns and the last line of <c>doozer status</c>, so their existing wording must stay.
/// </summary>
/// <remarks>
/// To report a new fact, add it to the runtime's <c>Common/NodeStatus.cs</c> and <c>Requests/StatusReader.cs</c>, and to
/// <c>Protocol/status.proto</c>; copy it in <c>Node/Diagnostics/StatusReports.cs</c>. Rows then read it from <c>node.Report</c>.
/// <c>NodeStateBuilder.cs</c> derives facts that compare nodes. A local fact goes into <see cref="ILocalNode"/>.
/// </remarks>
internal static class NodeProblems
{
    // Can the cluster rely on this voter? One that trails the newest node by more revisions would delay a quorum's writes.
    private const long MaxRevisionLag = 100;

    // Should clients use this node? Every follower trails by a few slots. This larger limit also disqualifies a candidate.
    private const long MaxUnappliedSlots = 1024;

    private const string WaitForCatchUp = "Wait until it has caught up.";
    private const string NotReady = "the node is not ready";

    // The rows below add themselves in order of precedence. A node's problem is the first one that affects it.
    private static readonly List<NodeProblem> All = [];

    public static readonly NodeProblem DiskReplaced = Add(new()
    {
        Affects = node => node.IsReplaced,
        Health = NodeHealth.Unreachable,
        PreventsVoting = true,
        Column = UnreachableColumn,
        Description = nodes => LostDisks.Describe(nodes.Names),
        Brief = node => $"the disk of {node} was replaced",
        Remedy = nodes => $"Wait: {nodes} {nodes.Choose("copies", "copy")} the data, "
            + $"and {nodes.Choose("gets", "get")} a vote after a minute (--timeout).",
    });

    public static readonly NodeProblem RejectsCredentials = Add(new()
    {
        Affects = node => node.RejectsCredentials,
        Health = NodeHealth.Unreachable,
        PreventsVoting = true,
        Column = UnreachableColumn,
        Description = nodes =>
            $"{nodes} {nodes.Are} running but {nodes.Choose("rejects", "reject")} the connection: {nodes.Reason}",
        Brief = UnreachableBrief,
        Remedy = _ => "Give all nodes the same secret, or unexpired certificates from one CA. "
            + "A replaced certificate reloads automatically. No data is lost.",
    });

    public static readonly NodeProblem InOtherCluster = Add(new()
    {
        Affects = node => node.OtherCluster.Length > 0,
        Health = NodeHealth.Unreachable,
        PreventsVoting = true,
        Column = UnreachableColumn,
        Description = nodes =>
            $"{nodes} {nodes.Choose("belongs", "belong")} to cluster {ServerError.Printable(nodes.First.OtherCluster)}",
        Brief = UnreachableBrief,
        Remedy = nodes => $"{QuorumRemedy.Rejoin(nodes.Cluster, nodes.Names)}.",
    });

    public static readonly NodeProblem Unreachable = Add(new()
    {
        Affects = node => !node.IsReachable,
        Health = NodeHealth.Unreachable,
        PreventsVoting = true,
        Column = UnreachableColumn,
        Description = nodes => $"{nodes} {nodes.Are} not responding",
        Brief = UnreachableBrief,
        Remedy = nodes => $"Start {nodes}. If {nodes.Choose("it is", "they are")} running, "
            + $"check {nodes.Choose("its host", "their hosts")} for a network partition or a hang.",
    });

    public static readonly NodeProblem Broken = Add(new()
    {
        Affects = node => node.Report is { Broken.Length: > 0 },
        Health = NodeHealth.Broken,
        Fails = [Ready("silo")],
        PreventsVoting = true,
        Column = _ => "broken",
        Description = nodes => $"{nodes} {nodes.Are} broken",
        Remedy = nodes => $"Restart {nodes}. The log shows why it stopped.",
    });

    public static readonly NodeProblem DiskFull = Add(new()
    {
        Affects = node => node.Report is { DiskFull: true },
        Health = NodeHealth.DiskFull,
        Fails = [Ready("disk")],
        PreventsVoting = true,
        Column = _ => "disk full: gives no votes until there is room",
        Description = nodes => $"the {nodes.Choose("disk", "disks")} of {nodes} {nodes.Are} full",
        Remedy = nodes => $"Free space on {nodes}; {nodes.Choose("it resumes", "they resume")} without a restart.",
    });

    public static readonly NodeProblem DiskDamaged = Add(new()
    {
        Affects = node => node.Report is { DiskDamaged: true },
        Health = NodeHealth.DiskFailing,
        Fails = [Ready("disk")],
        PreventsVoting = true,
        Column = _ => "disk damaged: does not vote",
        Description = nodes => $"the {nodes.Choose("journal", "journals")} of {nodes} {nodes.Are} damaged or unreadable",
        Remedy = nodes => $"{nodes.Names[0]}: {nodes.Reason}",
        RemedyQuotesReason = true,
    });

    public static readonly NodeProblem DiskHung = Add(new()
    {
        Affects = node => node.Report is { DiskHung: true },
        Health = NodeHealth.DiskFailing,
        Fails = [Ready("disk")],
        PreventsVoting = true,
        Column = _ => "disk failing",
        Description = FailingDescription,
        Remedy = FailingRemedy,
        RemedyQuotesReason = true,
    });

    public static readonly NodeProblem DiskFailing = Add(new()
    {
        Affects = node => node.Report is { DiskProblem.Length: > 0 },
        Health = NodeHealth.DiskFailing,
        Fails = [Ready("disk")],
        Column = _ => "disk failing",
        Description = FailingDescription,
        Remedy = FailingRemedy,
        RemedyQuotesReason = true,
    });

    public static readonly NodeProblem Stopping = Add(new()
    {
        Affects = node => node.Report is { Stopping: true },
        Health = NodeHealth.Stopping,
        Column = _ => "stopping",
        Description = nodes => $"{nodes} {nodes.Are} stopping",
        Remedy = nodes => $"Restart {nodes}, unless a restart is in progress.",
    });

    public static readonly NodeProblem Waiting = Add(new()
    {
        Affects = node => node.Report is { Joined: false, Waits.Length: > 0 },
        Health = NodeHealth.Joining,
        PreventsVoting = true,
        Column = _ => "waiting",
        Description = nodes => $"{nodes} {nodes.Are} waiting for other nodes",
        Brief = node => $"{node} still waits for others",
        Remedy = nodes => $"{nodes.Names[0]}: {nodes.Reason}",
        RemedyQuotesReason = true,
    });

    public static readonly NodeProblem Joining = Add(new()
    {
        Affects = node => node.Report is { Joined: false },
        Health = NodeHealth.Joining,
        Fails = [Ready("joined"), Ready("caught-up")],
        Column = _ => "joining: has not copied the data yet",
        Description = nodes => $"{nodes} {nodes.Choose("has", "have")} not copied the data yet",
        Remedy = _ => WaitForCatchUp,
    });

    public static readonly NodeProblem Lagging = Add(new()
    {
        Affects = node => node.Lag > MaxRevisionLag,
        Health = NodeHealth.Behind,
        Column = BehindColumn,
        Description = nodes => $"{nodes} {nodes.Are} behind",
        Brief = node => $"{node} is {node.First.Lag} revisions behind",
        Remedy = _ => WaitForCatchUp,
    });

    private static readonly LocalProblem[] Local =
    [
        // A process without a silo has no replica, and must not be killed for that.
        new([Live("loop")], async node => await node.IsReplicaStalledAsync().ConfigureAwait(false)
            ? $"the replica has not responded for {node.Timeout.TotalSeconds:0.#} s"
            : null),
        new([Ready("silo")], node => node.IsServing ? null : node.Reason ?? NotReady),
        new([Ready("joined"), Ready("quorum"), Ready("writes"), Ready("caught-up")], node => node.IsServing ? null : NotReady),
        new([Ready("leader")], async node => await HasLeaderAsync(node).ConfigureAwait(false)
            ? null
            : "this node knows no leader"),
        new([Ready("quorum")], async node => await node.ReadQuorumAsync().ConfigureAwait(false) switch
        {
            { TimedOut: true } => $"no majority of the voters answered within {node.Timeout.TotalSeconds:0.#} s",
            var read => read.Error,
        }),
        new([Ready("writes")], async node => node.Cluster switch
        {
            // An election usually ends long before the summary is refreshed.
            { IsElecting: true } when await HasLeaderAsync(node).ConfigureAwait(false) => null,
            { Status: ClusterHealth.Stopped, IsStoreFull: false } cluster => $"{cluster.Description} {cluster.Remedy}",
            _ => null,
        }),

        // A full store is only a warning: if no node were ready, no client could use its locks or delete files.
        new([Ready("writes")], node => node switch
        {
            { Cluster: { IsStoreFull: true } cluster } => $"{cluster.Description} {cluster.Remedy}",
            { Report: { StoreFull: true } report } => ClusterNotices.DescribeLackOfRoom(report),
            _ => null,
        })
        { IsWarning = true },
        new([Ready("caught-up")], node => node.UnappliedSlots is > MaxUnappliedSlots and var lag
            ? $"this node is {lag} slots behind"
            : null),
        new([Ready("certificate")], node => node.CertificateExpiry is { } expiry && expiry <= node.Now
            ? $"this node's certificate expired on {expiry:yyyy-MM-dd}; connections fail. "
                + "Replace the file; it reloads automatically"
            : null),
    ];

    // The documented order of the checks in a response. A check that is not listed follows these.
    private static readonly string[] CheckOrder =
        ["loop", "silo", "joined", "leader", "quorum", "writes", "disk", "caught-up", "certificate"];

    /// <summary>Gets every check that a row names, in the order of the response.</summary>
    public static IEnumerable<HealthCheck> Checks => All.SelectMany(row => row.Fails)
        .Concat(Local.SelectMany(row => row.Fails))
        .Distinct()
        .OrderBy(check => CheckOrder.TakeWhile(name => name != check.Name).Count());

    /// <summary>Returns the node's problem, or null if it has none.</summary>
    public static NodeProblem? Find(NodeState node) => All.Find(problem => problem.Affects(node));

    /// <summary>Returns the node's STATE column.</summary>
    public static string ColumnOf(NodeState node) =>
        node.Problem?.Column(node) ?? (node.Lag > 0 ? BehindColumn(node) : "healthy");

    /// <summary>Runs a check on this node. Returns the first problem that names the check and applies, or null.</summary>
    public static async Task<HealthFinding?> CheckAsync(HealthCheck check, ILocalNode node)
    {
        List<NodeProblem> rows = All.FindAll(row => row.Fails.Contains(check));
        if (rows.Count > 0 && node.Report is { } report && DescribeLocalProblem(report, rows) is { } explanation)
        {
            return new(explanation);
        }

        foreach (LocalProblem row in Local.Where(row => row.Fails.Contains(check)))
        {
            if (await row.DetectAsync(node).ConfigureAwait(false) is { } message)
            {
                return new(message, row.IsWarning);
            }
        }

        return null;
    }

    // During a leadership transfer, no node knows a leader. Requests wait for the new one, so the probe waits like a request.
    private static async Task<bool> HasLeaderAsync(ILocalNode node)
    {
        if (node.KnowsLeader)
        {
            return true;
        }

        return node.IsServing && await node.ReadQuorumAsync().ConfigureAwait(false) is { TimedOut: false, Error: null };
    }

    private static string? DescribeLocalProblem(StatusReport report, List<NodeProblem> problems)
    {
        var cluster = ClusterState.From(MemberFiles.None, [new(default, report, "")], reference: 0);
        NodeState self = cluster.Nodes.First(node => node.IsReachable);
        return problems.Find(problem => problem.Affects(self))?.Explain(new(cluster, self, ["this node"]));
    }

    private static NodeProblem Add(NodeProblem row)
    {
        All.Add(row);
        return row;
    }

    private static string FailingDescription(AffectedNodes nodes) =>
        $"the {nodes.Choose("disk", "disks")} of {nodes} {nodes.Are} failing";

    private static string FailingRemedy(AffectedNodes nodes) => $"Check the disk of {nodes}: {nodes.Reason.TrimEnd('.')}.";

    private static string BehindColumn(NodeState node) => $"behind by {node.Lag} revision{(node.Lag == 1 ? "" : "s")}";

    private static string UnreachableColumn(NodeState node) => $"unreachable: {node.Reason}";

    private static string UnreachableBrief(AffectedNodes node) => $"{node} is unreachable";
}
