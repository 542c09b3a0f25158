using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Protocol.Cluster;

/// <summary>How a cluster stands for those who use it.</summary>
internal enum Standing
{
    /// <summary>All can be written, and there is nothing to do.</summary>
    Good,

    /// <summary>All can be written, and something is to be done before that ends.</summary>
    Warning,

    /// <summary>Nobody can write.</summary>
    Stopped,
}

/// <summary>The cluster's state in one sentence for somebody who was just woken, and the next step. It is concluded from what <see cref="ClusterState.Summary"/> is.
/// </summary>
/// <param name="Standing">What colour it has.</param>
/// <param name="Sentence">Whether one can write, and why not.</param>
/// <param name="Next">What to do; empty when there is nothing.</param>
internal sealed record Verdict(Standing Standing, string Sentence, string Next)
{
    /// <summary>Nobody can write, but all can read and delete.</summary>
    internal bool TakesDeletes { get; init; }

    /// <summary>What programs read.</summary>
    internal string StandingName => Standing switch
    {
        Standing.Good => "good",
        Standing.Warning => "warning",
        _ => "stopped",
    };

    internal static Verdict Of(ClusterState state) =>
        !state.IsHealthy ? OfStopped(state)
        : state.IsStoreFull ? new(Standing.Stopped, "Writes are unavailable: the store is full and accepts only deletes.", "Delete files, or give the nodes more memory.") { TakesDeletes = true }
        : state.Reserve.MayFail == false && (state.Voters.Count > 1 || VotersOf(state).Any(IsIll)) ? OfThin(state)
        : state.Reserve.MayFail is null ? OfUnseen(state)
        : OfGood(state);

    /// <summary>Where a node is: whoever is to do something there needs its address. Machines may all have the same name.</summary>
    internal static string NameOf(ClusterState state, NodeState node) =>
        ServerError.Printable(node.Address.Length > 0 ? node.Address : node.HostName.Length > 0 ? node.HostName : state.Short(node.Id));

    private static Verdict OfGood(ClusterState state)
    {
        string sentence = state.Voters.Count == 1 ? "The cluster can write. It has one voter: writes wait while it restarts."
            : state.Reserve.Zones.Count > 0 ? $"The cluster can write, and one more node may fail, but not all of zone {string.Join(" or ", state.Reserve.Zones)}."
            : "The cluster can write, and one more node may fail.";
        return state.Nodes.FirstOrDefault(node => state.NoticesOf(node).Any()) is { } node
            ? new(Standing.Warning, sentence, NoticeOf(NameOf(state, node), ServerError.Printable(state.NoticesOf(node).First())))
            : new(state.Notices.Any() ? Standing.Warning : Standing.Good, sentence, state.Notices.FirstOrDefault() ?? "");
    }

    private static Verdict OfUnseen(ClusterState state) => VotersOf(state).Where(node => node.IsRefusal).ToList() is { Count: > 0 } refusing
        ? new(Standing.Warning, $"The cluster can write, but {Describe(state, refusing)}.", StepFor(state, refusing))
        : new(Standing.Warning, "The cluster can write, but this node cannot reach all others.", "Check the status from another node, and check the network between the nodes.");

    private static string NoticeOf(string name, string notice) => notice.Contains(name, StringComparison.Ordinal) ? notice : $"{name}: {notice}";

    private static Verdict OfThin(ClusterState state)
    {
        List<NodeState> ill = [.. VotersOf(state).Where(IsIll)];
        return ill.Count > 0 ? new(Standing.Warning, $"The cluster can write, but no other node may fail now: {Describe(state, ill)}.", StepFor(state, ill))
            : state.LastWithRoom is { } roomy ? new(Standing.Warning, $"The cluster can write, but {NameOf(state, roomy)} must not fail: no other voter has enough memory for the store.", "Give the others more memory, or delete files.")
            : state.Voters.Count == 2 ? new(Standing.Warning, "The cluster can write, but no node may fail: there are only 2 voters.", "Add a third node.")
            : new(Standing.Warning, $"The cluster can write, but do not stop a node yet: {state.Reserve.Reason}.", "Wait a few seconds.");
    }

    private static Verdict OfStopped(ClusterState state)
    {
        List<NodeState> ill = [.. VotersOf(state).Where(node => !state.CanVote(node.Id))];
        return state.Voters.Count == 0 && state.Nodes.FirstOrDefault(node => node.Waits) is { } waiting
            ? new(Standing.Stopped, "Writes are unavailable: the running nodes are waiting for other nodes.", $"{NameOf(state, waiting)}: {ServerError.Printable(waiting.Reason)}")
            : state.Voters.Count == 0 ? new(Standing.Stopped, "Writes are unavailable: this node has not found its cluster yet.", "A node needs a few seconds after it starts. If this persists, start the other nodes.")
            : !state.HasQuorum ? new(Standing.Stopped, $"Writes are unavailable: {Describe(state, ill)}.", state.HasLostDisks ? $"{state.WayBack}." : StepFor(state, ill))
            : new(Standing.Stopped, "Writes are unavailable: there is no leader.", "The nodes elect a leader within a second. If this persists, check their logs.");
    }

    private static IEnumerable<NodeState> VotersOf(ClusterState state) => state.Voters.Select(state.Find).OfType<NodeState>();

    private static bool IsIll(NodeState node) => node.Health is not (NodeHealth.Healthy or NodeHealth.Behind) || node.IsLate;

    /// <summary>"db2 and db3 do not answer, the disk of db4 is full".</summary>
    private static string Describe(ClusterState state, IEnumerable<NodeState> nodes) => string.Join(", ", nodes.GroupBy(node => (node.Health, node.IsReplaced, node.IsRefusal, node.OtherCluster)).Select(group =>
    {
        (string names, bool isOne) = (Names(state, group), group.Count() == 1);
        return group.Key.Health switch
        {
            _ when group.Key.IsReplaced => LostDisks.Describe([.. group.Select(node => NameOf(state, node))]),
            _ when group.Key.IsRefusal => $"{names} {(isOne ? "is running but rejects" : "are running but reject")} the connection: {ServerError.Printable(group.First().Reason)}",
            _ when group.Key.OtherCluster.Length > 0 => $"{names} {(isOne ? "belongs" : "belong")} to cluster {ServerError.Printable(group.Key.OtherCluster)}",
            NodeHealth.DiskFull => isOne ? $"the disk of {names} is full" : $"the disks of {names} are full",
            NodeHealth.DiskFailing => isOne ? $"the disk of {names} is failing" : $"the disks of {names} are failing",
            NodeHealth.Broken => $"{names} {(isOne ? "is" : "are")} broken",
            NodeHealth.Stopping => $"{names} {(isOne ? "is" : "are")} stopping",
            NodeHealth.Joining when group.Any(node => node.Waits) => $"{names} {(isOne ? "is" : "are")} waiting for other nodes",
            NodeHealth.Joining => $"{names} {(isOne ? "has" : "have")} not copied the data yet",
            NodeHealth.Healthy or NodeHealth.Behind => $"{names} {(isOne ? "is" : "are")} behind",
            _ => $"{names} {(isOne ? "is" : "are")} not responding",
        };
    }));

    /// <summary>For the first kind of trouble: one step at a time.</summary>
    private static string StepFor(ClusterState state, List<NodeState> all)
    {
        // A new disk is filled, and gets a vote, by itself.
        List<NodeState> nodes = [.. all.OrderBy(node => node.IsReplaced)];
        List<NodeState> same = [.. nodes.Where(node => node.Health == nodes[0].Health && node.IsReplaced == nodes[0].IsReplaced && node.IsRefusal == nodes[0].IsRefusal
            && node.OtherCluster == nodes[0].OtherCluster)];
        string names = Names(state, same);
        return nodes[0].Health switch
        {
            _ when nodes[0].IsReplaced => $"Wait: {names} {(same.Count == 1 ? "copies" : "copy")} the data, and {(same.Count == 1 ? "gets" : "get")} a vote after a minute (--timeout).",
            _ when nodes[0].IsRefusal => "Give all nodes the same secret, or unexpired certificates from one CA. "
                + "A replaced certificate reloads automatically. No data is lost.",
            _ when nodes[0].OtherCluster.Length > 0 => $"{state.WayHome}.",
            NodeHealth.DiskFull => $"Free space on {names}; {(same.Count == 1 ? "it resumes" : "they resume")} without a restart.",
            NodeHealth.DiskFailing => $"Check the disk of {names}: {ServerError.Printable(nodes[0].Reason)}.",
            NodeHealth.Broken => $"Restart {names}. The log shows why it stopped.",
            NodeHealth.Stopping => $"Restart {names}, unless a restart is in progress.",
            NodeHealth.Joining when nodes[0].Waits => $"{NameOf(state, nodes[0])}: {ServerError.Printable(nodes[0].Reason)}",
            NodeHealth.Joining or NodeHealth.Healthy or NodeHealth.Behind => "Wait until it has caught up.",
            _ when same.Count == 1 => $"Start {names}. If it is running, check its host for a network partition or a hang.",
            _ => $"Start {names}. If they are running, check their hosts for a network partition or a hang.",
        };
    }

    private static string Names(ClusterState state, IEnumerable<NodeState> nodes) => LostDisks.Join(nodes.Select(node => NameOf(state, node)));
}
