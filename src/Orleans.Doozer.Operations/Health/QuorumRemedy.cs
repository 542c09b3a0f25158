using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Health;

/// <summary>The procedures that restore a lost quorum.</summary>
/// <remarks>The last line of a procedure can be the last line of <c>doozer status</c>, which must keep its wording.</remarks>
internal static class QuorumRemedy
{
    /// <summary>Returns the whole procedure, or null if the cluster has a quorum or no known voters.</summary>
    internal static string? Of(ClusterState state)
    {
        if (state.HasQuorum || state.Voters.Count == 0)
        {
            return null;
        }

        if (state.Refusals is [var first, ..] refusals)
        {
            return $"The nodes at {string.Join(", ", refusals.Select(answer => answer.Address))} are running but reject the "
                + $"connection: {first.Reason}.\nAsk again with the secret or certificate that they have. If the nodes do not "
                + "all have the same, correct that and restart the others. Nothing is lost: do not run 'doozerd recover'.";
        }

        if (state.VotersReachable - state.CountVoters(NodeProblems.Broken) >= state.Quorum)
        {
            return state.CountVoters(NodeProblems.DiskFull) > 0
                ? "Free space on the disks that are full; writes then go on by themselves."
                : null;
        }

        return state.VotersReachable >= state.Quorum
            ? "Start the broken nodes again; their logs say why they stopped."
            : $"{RestartVoters(state)}\n{DescribeDamagedCopies(state)}{Recover(state)}";
    }

    /// <summary>Returns the remedy if replaced disks leave too few voters for a majority; otherwise null.</summary>
    internal static string? ForLostDisks(ClusterState state) =>
        HasLostDisks(state) ? $"{LostDisks.DescribeRemedy(Replaced(state), AddressesOf(Survivors(state)))}." : null;

    /// <summary>Returns the node that knows the most decided slots, preferring those with a disk; null if none has joined.</summary>
    /// <remarks>The length of the log only breaks a tie, because a deposed leader can have the longest one.</remarks>
    internal static NodeState? BestSurvivor(ClusterState state) => state.Nodes.Where(node => node.Report is { Joined: true })
        .MaxBy(node => (!node.IsInMemory, node.Report!.AppliedSlot, node.Report.BallotRound, node.Report.AcceptedSlot));

    /// <summary>Describes how to bring back nodes that now belong to another cluster.</summary>
    internal static string Rejoin(ClusterState state, IReadOnlyList<string> nodes)
    {
        // Without a quorum, the cluster needs the data that these nodes had.
        string directory = state.HasQuorum
            ? $"another, empty data directory and -a {NodeList(state)}"
            : "the data directory that belongs to this cluster";
        return $"Stop {LostDisks.Join(nodes)}, and start {(nodes.Count == 1 ? "it" : "them")} with {directory}";
    }

    private static string RestartVoters(ClusterState state)
    {
        if (HasLostDisks(state))
        {
            return $"Start the old disks of {LostDisks.Join(Replaced(state))} again if they still exist: then nothing is lost.";
        }

        List<string> foreign = [.. state.VoterNodes.Where(node => node.OtherCluster.Length > 0).Select(AddressOf)];
        return (foreign.Count > 0 ? $"{Rejoin(state, foreign)}. " : "")
            + $"Start the voters that are down. With {state.Quorum - state.VotersReachable} more of them, writes resume and no "
            + "data is lost, so wait while that is possible. A node needs a few seconds after it starts.";
    }

    private static string DescribeDamagedCopies(ClusterState state)
    {
        if (Replaced(state).Count == 0)
        {
            return "";
        }

        return $"Look for damaged-copy in the data directory of {LostDisks.Join(Replaced(state))}. That old journal may have the "
            + "newest writes, so add it to any 'doozerd recover' with --intact-prefix --survivor DIRECTORY/damaged-copy.\n";
    }

    private static string Recover(ClusterState state)
    {
        const string Condition = "Only if too many of their disks are permanently lost";
        NodeState? best = BestSurvivor(state);

        // A node that has not joined this store may have the newest writes of another.
        string merge = Survivors(state).Skip(1).Any() || state.OtherStores.Any()
            ? "Before any recovery, stop the applications. Give the recovery a copy of every other surviving data directory, each "
                + "with --survivor DIRECTORY, because each may have writes that the others lack.\n"
            : "";
        if (state.IsEmbedded)
        {
            return $"{merge}{Condition}: stop all silos, and run 'doozerd recover' on the data "
                + $"directory of the silo at {AddressOf(best)}, which has the newest data.";
        }

        // A recovering node first verifies that no other node with data is running.
        List<string> others = AddressesOf(
            state.Nodes.Where(node => node.IsReachable && node != best && (node.Votes || node.Entry is not null)));
        string stopOthers = others.Count == 0
            ? ""
            : $"first stop the other {(others.Count == 1 ? "node" : "nodes")} at {string.Join(", ", others)}; then ";
        string store = state.OtherStores.Any() ? $" of store {ServerError.Printable(state.Store)}" : "";
        return $"{merge}{Condition}: {stopOthers}stop the node at {AddressOf(best)}, which has the newest data{store}, "
            + "run this command there with its usual options, such as -d, and then start it normally:\n"
            + $"    doozerd recover -l {ShellWord.Of(AddressOf(best))} -a {NodeList(state)}";
    }

    private static bool HasLostDisks(ClusterState state) => Replaced(state).Count > state.Voters.Count - state.Quorum;

    private static List<string> Replaced(ClusterState state) =>
        [.. state.VoterNodes.Where(node => node.IsReplaced).Select(AddressOf)];

    private static IEnumerable<NodeState> Survivors(ClusterState state) =>
        state.Nodes.Where(node => node is { Report.Joined: true, IsInMemory: false });

    // Without a quorum the address of a stopped voter may be unknown, so the addresses that the user named are included.
    private static string NodeList(ClusterState state) => ShellWord.Of(
        string.Join(',', AddressesOf(state.Nodes.Where(node => node.Votes || node.IsReachable || node.Id.Length == 0))));

    private static List<string> AddressesOf(IEnumerable<NodeState> nodes) =>
        [.. nodes.Select(AddressOf).Where(address => address.Length > 0).Distinct().Order(StringComparer.Ordinal)];

    private static string AddressOf(NodeState? node) => ServerError.Printable(node?.Address ?? "");
}
