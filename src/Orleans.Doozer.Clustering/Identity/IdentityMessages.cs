using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering;

/// <summary>Explains an <see cref="IdentityDecision"/> of a running or starting node to the operator.</summary>
internal static class IdentityMessages
{
    private const string DataIsKept =
        "This node keeps its data, which may include acknowledged writes that the other cluster lacks.";

    private const string HowToJoin = "To join the other cluster, start this node with a new, empty data directory "
        + "and the list of all nodes (doozerd: -a, embedded: Peers), and without a restore or a recovery.";

    /// <summary>Describes a conflict between two clusters.</summary>
    /// <param name="decision">The decision.</param>
    /// <param name="own">This node's cluster.</param>
    /// <param name="other">The other cluster.</param>
    /// <param name="peer">The other node's address, as the operator knows it.</param>
    public static string Describe(IdentityDecision decision, string own, string other, string peer) => decision.Reason switch
    {
        IdentityReason.Recovered => Fenced(
            $"its cluster was replaced by a recovery, and the node at {peer} belongs to the recovered cluster {other}"),
        IdentityReason.Restored => Fenced(
            $"its cluster was replaced by a restore, and the node at {peer} belongs to the restored cluster {other}"),
        IdentityReason.RestoreAbandoned => Fenced("it restored a backup that a majority of the nodes never joined, "
            + $"and the node at {peer} belongs to cluster {other}, which has a quorum"),
        IdentityReason.RestoredTwice => Fenced(
            $"it restored a backup, and so did the node at {peer}. Restore on one node only"),
        IdentityReason.Displaced => Fenced(
            $"it created a cluster of its own, but cluster {other} expects a member at this address, perhaps on a replaced disk"),
        IdentityReason.RestorePending =>
            $"the node at {peer} serves a restored backup that a majority of the nodes has not joined. "
            + $"To keep this node's cluster, start its other nodes or stop the node at {peer}. "
            + "To keep the backup, restart this node with a new, empty data directory",
        _ when decision.Outcome == IdentityOutcome.Wait =>
            $"the node at {peer} belongs to cluster {other} and is expected to stop. Otherwise this node exits shortly, "
                + "and reports how to keep either cluster",
        _ => $"This node belongs to cluster {own}, but the node at {peer} belongs to cluster {other}. {DataIsKept} "
            + $"To keep this node's cluster, stop the nodes of the other one and start this node again. {HowToJoin}",
    };

    /// <summary>Describes a node that runs twice.</summary>
    public static string DescribeDuplicate(string node, string address) =>
        $"Node {node} is already running at {address} on a copy of this data directory. A data directory must not be copied. "
        + "Stop one of the two permanently, or start this one with an empty directory and the list of all nodes, "
        + "so that it joins as a new node.";

    private static string Fenced(string cause) => $"This node is fenced: {cause}. {DataIsKept} {HowToJoin}";
}
