namespace Orleans.Doozer.Operations.Health;

/// <summary>The health of a cluster as its clients experience it.</summary>
internal enum ClusterHealth
{
    /// <summary>Writes succeed and no action is needed.</summary>
    Good,

    /// <summary>Writes succeed, but an operator should act.</summary>
    Warning,

    /// <summary>Writes are unavailable.</summary>
    Stopped,
}

/// <summary>The cluster's health in one sentence, with the operator's next step.</summary>
/// <param name="Status">The health status.</param>
/// <param name="Description">Whether writes succeed, and if not, why.</param>
/// <param name="Remedy">The next step, or an empty string if there is none.</param>
internal sealed record HealthSummary(ClusterHealth Status, string Description, string Remedy)
{
    /// <summary>Gets whether only a full store stops the writes, so that reads and coordination succeed.</summary>
    internal bool IsStoreFull { get; init; }

    /// <summary>Gets whether the cluster has a quorum, and lacks only a leader.</summary>
    internal bool IsElecting { get; init; }

    /// <summary>Gets the value of the JSON property <c>standing</c>.</summary>
    internal string StatusName => Status switch
    {
        ClusterHealth.Good => "good",
        ClusterHealth.Warning => "warning",
        _ => "stopped",
    };

    internal static HealthSummary Of(ClusterState state)
    {
        // Each copy accepts writes, and the nodes of the right one must stay ready.
        if (state.Split is { } split)
        {
            return Warning(split, StoreCopies.Remedy);
        }

        if (!state.IsHealthy)
        {
            return OfOutage(state);
        }

        if (state.IsStoreFull)
        {
            var full = Stopped(
                "the store is full and rejects whatever enlarges it",
                state.DiskSpaceRemedy ?? state.Capacity?.Remedy ?? "Delete files, or give the nodes more memory.");
            return full with { IsStoreFull = true };
        }

        return state.Reserve.MayFail switch
        {
            false when state.Voters.Count > 1 || VotersWithProblems(state).Count > 0 => OfNoReserve(state),
            null => OfPartialView(state),
            _ => OfWorkingCluster(state),
        };
    }

    private static HealthSummary OfWorkingCluster(ClusterState state)
    {
        IReadOnlyList<string> zones = state.Reserve.Zones;
        string exception = zones.Count > 0 ? $", but not all of zone {string.Join(" or ", zones)}" : "";
        string description = state.Voters.Count == 1
            ? "The cluster can write. It has one voter: writes wait while it restarts."
            : $"The cluster can write, and one more node may fail{exception}.";
        return ClusterNotices.First(state) is { } notice
            ? new(ClusterHealth.Warning, description, notice)
            : new(ClusterHealth.Good, description, "");
    }

    private static HealthSummary OfPartialView(ClusterState state) =>
        VotersWithProblems(state).FindAll(node => node.RejectsCredentials) is { Count: > 0 } rejecting
            ? Warning(Describe(state, rejecting), FirstRemedy(state, rejecting))
            : Warning(
                "this node cannot reach all others",
                "Check the status from another node, and check the network between the nodes.");

    private static HealthSummary OfNoReserve(ClusterState state)
    {
        if (VotersWithProblems(state) is { Count: > 0 } voters)
        {
            return Warning($"no other node may fail now: {Describe(state, voters)}", FirstRemedy(state, voters));
        }

        if (CutLink.Among(state.VoterNodes).FirstOrDefault() is { } cut)
        {
            return Warning($"no other node may fail now: {cut.Describe(state.NameOf)}", CutLink.Remedy);
        }

        if (state.LastWithRoom is { } last)
        {
            return Warning(
                $"{state.NameOf(last)} must not fail: no other voter has enough {state.LackingResource} for the store",
                state.DiskSpaceRemedy ?? $"Give the others more {state.LackingResource}, or delete files.");
        }

        if (state.Reserve.LacksOnlyRoom)
        {
            return Warning(
                $"no other node may fail now: {state.Reserve.Reason}",
                state.DiskSpaceRemedy ?? ClusterNotices.First(state) ?? $"Give the voters more {state.LackingResource}.");
        }

        return state.Voters.Count == 2
            ? Warning("no node may fail: there are only 2 voters", "Add a third node.")
            : Warning($"do not stop a node yet: {state.Reserve.Reason}", "Wait a few seconds.");
    }

    private static HealthSummary OfOutage(ClusterState state)
    {
        if (state.Voters.Count == 0)
        {
            return state.Nodes.FirstOrDefault(node => node.IsWaiting) is { } waiting
                ? Stopped("the running nodes are waiting for other nodes", FirstRemedy(state, [waiting]))
                : Stopped(
                    "this node has not found its cluster yet",
                    "A node needs a few seconds after it starts. If this persists, start the other nodes.");
        }

        if (state.HasQuorum)
        {
            var leaderless = Stopped(
                "there is no leader", "The nodes elect a leader within a second. If this persists, check their logs.");
            return leaderless with { IsElecting = true };
        }

        List<NodeState> unable = VotersWithProblems(state).FindAll(node => !state.CanVote(node.Id));
        return Stopped(Describe(state, unable), QuorumRemedy.ForLostDisks(state) ?? FirstRemedy(state, unable));
    }

    private static HealthSummary Warning(string limitation, string remedy) =>
        new(ClusterHealth.Warning, $"The cluster can write, but {limitation}.", remedy);

    private static HealthSummary Stopped(string cause, string remedy) =>
        new(ClusterHealth.Stopped, $"Writes are unavailable: {cause}.", remedy);

    private static List<NodeState> VotersWithProblems(ClusterState state) =>
        [.. state.VoterNodes.Where(node => node.Problem is not null)];

    /// <summary>Returns a text such as "db2 and db3 are not responding, the disk of db4 is full".</summary>
    private static string Describe(ClusterState state, List<NodeState> nodes) =>
        string.Join(", ", GroupByProblem(state, nodes).Select(group => group.Problem.Description(group.Nodes)));

    /// <summary>Returns the remedy for one problem only. Replaced disks come last, because they recover automatically.</summary>
    private static string FirstRemedy(ClusterState state, List<NodeState> nodes)
    {
        var (problem, affected) = GroupByProblem(state, nodes.OrderBy(node => node.IsReplaced)).First();
        return problem.Remedy(affected);
    }

    private static IEnumerable<(NodeProblem Problem, AffectedNodes Nodes)> GroupByProblem(
        ClusterState state, IEnumerable<NodeState> nodes) =>
        nodes.GroupBy(node => (node.Problem, node.OtherCluster))
            .Select(group => (group.Key.Problem!, AffectedNodes.ByAddress(state, group)));
}
