using System.Collections.Immutable;
using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// The durable state of a register node: its cluster, its promise, its accepted value and the last known acceptors.
/// </summary>
/// <param name="Node">The owner of the votes. A copy under another node id would let one vote count twice.</param>
/// <param name="ClusterId">The cluster id, or an empty string if the node has not joined a cluster.</param>
/// <param name="ClusterName">The cluster's name.</param>
/// <param name="Promised">No ballot below it may be accepted.</param>
/// <param name="AcceptedBallot">The ballot of <paramref name="Accepted"/>; <see cref="Ballot.Zero"/> for none.</param>
/// <param name="Accepted">The value accepted last, or null.</param>
/// <param name="KnownAcceptors">A routing hint, which never affects which votes count.</param>
/// <param name="KnownVersion">The version of <paramref name="KnownAcceptors"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RegisterVotes(
    NodeId Node, string ClusterId, string ClusterName, Ballot Promised, Ballot AcceptedBallot, RegisterState? Accepted,
    ImmutableArray<RegisterPeer> KnownAcceptors, long KnownVersion)
{
    /// <summary>Creates the state of a node that has neither voted nor joined a cluster.</summary>
    public static RegisterVotes Empty(NodeId node) => new(node, "", "", Ballot.Zero, Ballot.Zero, null, [], 0);

    /// <summary>
    /// Creates the votes that bootstrap a cluster. The bootstrap node is the only acceptor, so its value is decided without a
    /// round.
    /// </summary>
    /// <remarks>
    /// A successor starts its table at a higher version. Peers accept that only with as many changes and rounds as it would take.
    /// </remarks>
    public static RegisterVotes Bootstrap(RegisterPeer first, string clusterId, string clusterName, int tableVersion = 0)
    {
        var ballot = (Ballot.Zero with { Round = tableVersion }).NextFor(first.Node);
        var state = RegisterState.Genesis(first) with { Number = tableVersion, TableVersion = tableVersion };
        return new RegisterVotes(
            first.Node, clusterId, clusterName, ballot, ballot, state, state.Acceptors, state.AcceptorsVersion);
    }
}
