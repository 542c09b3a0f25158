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
        : state.IsStoreFull ? new(Standing.Stopped, "Nobody can write: the store is full and takes only deletes.", "Delete files, or give the nodes more memory.") { TakesDeletes = true }
        : state.Reserve.MayFail == false && (state.Voters.Count > 1 || VotersOf(state).Any(IsIll)) ? OfThin(state)
        : state.Reserve.MayFail is null ? OfUnseen(state)
        : OfGood(state);

    /// <summary>Where a node is: whoever is to do something there needs its address. Machines may all have the same name.</summary>
    internal static string NameOf(ClusterState state, NodeState node) =>
        ServerError.Printable(node.Address.Length > 0 ? node.Address : node.HostName.Length > 0 ? node.HostName : state.Short(node.Id));

    private static Verdict OfGood(ClusterState state)
    {
        string sentence = state.Voters.Count == 1 ? "The cluster can write. It has one voter: while that one restarts, writes wait."
            : state.Reserve.Zones.Count > 0 ? $"The cluster can write, and one more node may fail, but not all of zone {string.Join(" or ", state.Reserve.Zones)}."
            : "The cluster can write, and one more node may fail.";
        return state.Nodes.FirstOrDefault(node => state.NoticesOf(node).Any()) is { } node
            ? new(Standing.Warning, sentence, NoticeOf(NameOf(state, node), ServerError.Printable(state.NoticesOf(node).First())))
            : new(state.Notices.Any() ? Standing.Warning : Standing.Good, sentence, state.Notices.FirstOrDefault() ?? "");
    }

    private static Verdict OfUnseen(ClusterState state) => VotersOf(state).Where(node => node.IsRefusal).ToList() is { Count: > 0 } refusing
        ? new(Standing.Warning, $"The cluster can write, but {Describe(state, refusing)}.", StepFor(state, refusing))
        : new(Standing.Warning, "The cluster can write, but this node cannot reach all others.", "Look at it from another node too, and at the network between them.");

    private static string NoticeOf(string name, string notice) => notice.Contains(name, StringComparison.Ordinal) ? notice : $"{name}: {notice}";

    private static Verdict OfThin(ClusterState state)
    {
        List<NodeState> ill = [.. VotersOf(state).Where(IsIll)];
        return ill.Count > 0 ? new(Standing.Warning, $"The cluster can write, but no other node may fail now: {Describe(state, ill)}.", StepFor(state, ill))
            : state.LastWithRoom is { } roomy ? new(Standing.Warning, $"The cluster can write, but {NameOf(state, roomy)} must not fail: no other voter has memory enough for the store.", "Give the others more memory, or delete files.")
            : state.Voters.Count == 2 ? new(Standing.Warning, "The cluster can write, but no node may fail: there are only 2 voters.", "Add a third node.")
            : new(Standing.Warning, $"The cluster can write, but do not stop a node yet: {state.Reserve.Reason}.", "Wait some seconds.");
    }

    private static Verdict OfStopped(ClusterState state)
    {
        List<NodeState> ill = [.. VotersOf(state).Where(node => !state.CanVote(node.Id))];
        return state.Voters.Count == 0 && state.Nodes.FirstOrDefault(node => node.Waits) is { } waiting
            ? new(Standing.Stopped, "Nobody can write: no node serves, and those that run wait for others.", $"{NameOf(state, waiting)}: {ServerError.Printable(waiting.Reason)}")
            : state.Voters.Count == 0 ? new(Standing.Stopped, "Nobody can write: this node has not found its cluster yet.", "A node that has just started needs some seconds. If this lasts, start the other nodes.")
            : !state.HasQuorum ? new(Standing.Stopped, $"Nobody can write: {Describe(state, ill)}.", state.HasLostDisks ? $"{state.WayBack}." : StepFor(state, ill))
            : new(Standing.Stopped, "Nobody can write now: no node leads.", "The nodes elect a leader within a second. If this lasts, look at their logs.");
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
            _ when group.Key.IsRefusal => $"{names} {(isOne ? "runs and does" : "run and do")} not let this program in: {ServerError.Printable(group.First().Reason)}",
            _ when group.Key.OtherCluster.Length > 0 => $"{names} {(isOne ? "belongs" : "belong")} to cluster {ServerError.Printable(group.Key.OtherCluster)}",
            NodeHealth.DiskFull => isOne ? $"the disk of {names} is full" : $"the disks of {names} are full",
            NodeHealth.DiskFailing => isOne ? $"the disk of {names} fails" : $"the disks of {names} fail",
            NodeHealth.Broken => $"{names} {(isOne ? "is" : "are")} broken",
            NodeHealth.Stopping => $"{names} {(isOne ? "is" : "are")} stopping",
            NodeHealth.Joining when group.Any(node => node.Waits) => $"{names} {(isOne ? "waits" : "wait")} for others",
            NodeHealth.Joining => $"{names} {(isOne ? "has" : "have")} not copied the data yet",
            NodeHealth.Healthy or NodeHealth.Behind => $"{names} {(isOne ? "is" : "are")} behind",
            _ => $"{names} {(isOne ? "does" : "do")} not answer",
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
            _ when nodes[0].IsRefusal && nodes[0].Reason.Contains(" ended on ", StringComparison.Ordinal) => "Replace the certificate that has ended: the new file is read without a restart. Nothing is lost.",
            _ when nodes[0].IsRefusal => "Give all nodes the same secret, or certificates of one authority. Nothing is lost.",
            _ when nodes[0].OtherCluster.Length > 0 => $"{state.WayHome}.",
            NodeHealth.DiskFull => $"Free space on {names}; {(same.Count == 1 ? "it goes" : "they go")} on without a restart.",
            NodeHealth.DiskFailing => $"Look at the disk of {names}: {ServerError.Printable(nodes[0].Reason)}.",
            NodeHealth.Broken => $"Start {names} again. The log says why it stopped.",
            NodeHealth.Stopping => $"Start {names} again, unless that is under way.",
            NodeHealth.Joining when nodes[0].Waits => $"{NameOf(state, nodes[0])}: {ServerError.Printable(nodes[0].Reason)}",
            NodeHealth.Joining or NodeHealth.Healthy or NodeHealth.Behind => "Wait until it has caught up.",
            _ when same.Count == 1 => $"Start {names}. If it runs, it is cut off or stands still: look at its machine.",
            _ => $"Start {names}. If they run, they are cut off or stand still: look at their machines.",
        };
    }

    private static string Names(ClusterState state, IEnumerable<NodeState> nodes) => LostDisks.Join(nodes.Select(node => NameOf(state, node)));
}
