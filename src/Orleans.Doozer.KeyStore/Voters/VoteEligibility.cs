using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>Decides which node may get a vote automatically, in a store and in the membership register.</summary>
/// <remarks>
/// An in-memory node returns as a new node, so its vote does not survive a power failure. A durable vote therefore never
/// moves into memory, and durable voters that form a quorum continue to do so. Only an operator overrides this.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class VoteEligibility
{
    /// <summary>Determines whether a node may get a vote now. The caller checks that it runs and has caught up.</summary>
    /// <param name="view">The state of the store.</param>
    /// <param name="node">The node that would vote.</param>
    /// <param name="predecessor">The failed or stopping voter that the node would replace, or none.</param>
    public static bool MayTake(StoreView view, NodeId node, NodeId predecessor = default) =>
        Qualifies(view, node, predecessor) && IsAvailable(view, node);

    /// <summary>Determines whether a member of a store is known to have a disk.</summary>
    public static bool HasDisks(StoreView view) => PlacementFiles.Members(view).Any(node => IsKnownDurable(view, node));

    /// <summary>Determines whether a node is a standby, or was one when the store deregistered it.</summary>
    public static bool IsExcluded(StoreView view, NodeId node) =>
        ControlFiles.IsStandby(view, node) || !view.Get($"{ControlPaths.Removed}/{node}").Value.IsEmpty;

    /// <summary>Determines whether nodes may together take new slots, which never held a durable vote.</summary>
    internal static bool MayJoin(StoreView view, IReadOnlyList<NodeId> nodes) =>
        nodes.All(node => IsCandidate(view, node) && IsAvailable(view, node))
        && new VotingConfiguration(ControlFiles.Voters(view).Concat(nodes)).IsQuorum(node => !IsInMemory(view, node));

    /// <summary>Determines whether a node is a member that no operator has excluded from voting.</summary>
    internal static bool IsCandidate(StoreView view, NodeId node) =>
        ControlFiles.Address(view, node) is not null && !ControlFiles.IsStandby(view, node);

    /// <summary>Applies the part of <see cref="MayTake"/> that neither a restart nor a disk's recovery changes.</summary>
    internal static bool Qualifies(StoreView view, NodeId node, NodeId predecessor = default)
    {
        if (!IsCandidate(view, node))
        {
            return false;
        }

        if (!IsInMemory(view, node))
        {
            return true;
        }

        return predecessor.IsNone
            ? ControlFiles.Voters(view).All(voter => IsInMemory(view, voter))
            : IsInMemory(view, predecessor) || SeemsInMemory(view, predecessor, node);
    }

    /// <summary>Determines whether a node is not stopping and can persist a vote.</summary>
    internal static bool IsAvailable(StoreView view, NodeId node) =>
        !Departures.IsLeaving(view, node) && !ControlFiles.IsDiskBad(view, node);

    /// <summary>Determines whether a vote may leave a node because it stops, which only anticipates the voter timeout.</summary>
    internal static bool MayHandOver(StoreView view, NodeId voter, bool hasVoterTimeout) =>
        hasVoterTimeout || IsInMemory(view, voter);

    /// <summary>Determines whether a vote may be removed without a successor, which gives the others more weight.</summary>
    internal static bool MayDrop(StoreView view, NodeId voter) =>
        !IsKnownDurable(view, voter) || !ControlFiles.Voters(view).Any(other => IsInMemory(view, other));

    /// <summary>Omits the in-memory nodes if the others can hold all votes.</summary>
    internal static List<NodeId> PreferDurable(StoreView view, List<NodeId> nodes, int votes)
    {
        var durable = nodes.FindAll(node => !IsInMemory(view, node));
        return durable.Count >= votes ? durable : nodes;
    }

    internal static bool IsInMemory(StoreView view, NodeId node) =>
        view.Get(ControlFiles.NodeFile(node, NodeFileNames.InMemory)).Revision.IsFile;

    // The records of older versions do not show the storage, but their in-memory voters must be replaced after an upgrade.
    private static bool SeemsInMemory(StoreView view, NodeId voter, NodeId successor) => !IsKnownDurable(view, voter)
        && (ControlFiles.Address(view, voter) == ControlFiles.Address(view, successor)
            || !ControlFiles.Voters(view).Any(other => IsKnownDurable(view, other)));

    private static bool IsKnownDurable(StoreView view, NodeId node) =>
        !IsInMemory(view, node) && StoreFormat.Of(view, node) >= StoreFormat.KnownStorage;
}
