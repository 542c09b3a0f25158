using System.Collections.Immutable;
using System.ComponentModel;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Asks a listener for its identity, and needs no cluster id. A hello without a cluster id that is addressed to a specific node
/// also requests that node's bootstrap promise.
/// </summary>
/// <param name="Node">The sender, or none if the sender is not a node.</param>
/// <param name="Address">The sender's current listener address. It lets nodes find each other after all have moved.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HelloRequest(NodeId Node = default, string Address = "") : RegisterRequest
{
    /// <summary>Classifies the hello by the cluster IDs of both sides, and by whether it names the receiver's node ID.</summary>
    internal HelloMeaning Classify(string ownCluster, string senderCluster, bool isAddressed) => ownCluster switch
    {
        _ when Node.Value == RegisterCallers.OrleansClient => HelloMeaning.OrleansClient,
        "" when Address.Length > 0 && senderCluster.Length > 0 => HelloMeaning.Invitation,
        "" when Address.Length > 0 && isAddressed => HelloMeaning.PromiseRequest,
        not "" when senderCluster == ownCluster => HelloMeaning.AddressReport,
        not "" when !Node.IsNone => HelloMeaning.Probe,
        _ => HelloMeaning.Query,
    };
}

/// <summary>The identity of a listener.</summary>
/// <param name="ClusterId">The cluster id, or an empty string if the node has not joined a cluster.</param>
/// <param name="ClusterName">The cluster's name.</param>
/// <param name="Node">The responding node.</param>
/// <param name="KnownVersion">The version of <paramref name="KnownAcceptors"/>.</param>
/// <param name="KnownAcceptors">The acceptors that the node knows, as a routing hint. A node without a cluster lists the
/// candidate that has its bootstrap promise instead.</param>
/// <param name="Instance">A random id of the process, which distinguishes it from one that runs on a copy of its data.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WelcomeReply(
    string ClusterId, string ClusterName, NodeId Node, long KnownVersion, ImmutableArray<RegisterPeer> KnownAcceptors,
    long Instance) : RegisterReply;

/// <summary>
/// Records silo heartbeats or, if it has none, requests all known ones. They are kept in memory, outside the register, on a
/// best-effort basis.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HeartbeatRequest(ImmutableArray<SiloTime> Alive) : RegisterRequest;

/// <summary>The latest known heartbeat of each silo.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AliveReply(ImmutableArray<SiloTime> Alive) : RegisterReply;

/// <summary>Asks a node to read the register on behalf of a client that does not run the quorum protocol.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReadRequest : RegisterRequest;

/// <summary>The decided value.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReadReply(RegisterState State) : RegisterReply;

/// <summary>Asks a node where it can vote. A damaged node sends it before it replaces itself. Older versions reject it.</summary>
internal sealed record VotingRequest : RegisterRequest;

/// <summary>The reply to a <see cref="VotingRequest"/>.</summary>
/// <param name="Report">Where the node can vote.</param>
/// <param name="Addresses">The register addresses of the voters that it knows, which may be on no node list.</param>
internal sealed record VotingReply(VotingReport Report, ImmutableArray<string> Addresses) : RegisterReply;
