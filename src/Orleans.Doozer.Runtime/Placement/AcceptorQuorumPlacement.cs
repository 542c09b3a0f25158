using System.ComponentModel;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>
/// Places a store's Paxos grains in two steps. The <see cref="IQuorumPlacementPolicy"/> chooses the nodes that form the store's
/// quorum and its preferred leader, and the store's log puts that choice into effect. Each grain is then activated on the silo of
/// the node in its key, <c>store/node</c>, or nowhere: its votes are in that silo's journal, so it cannot run elsewhere.
/// </summary>
[Serializable, GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.AcceptorQuorumPlacement")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AcceptorQuorumPlacement : PlacementStrategy;

/// <summary>Places a grain on the node that its key names.</summary>
[AttributeUsage(AttributeTargets.Class)]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AcceptorQuorumPlacementAttribute() : PlacementAttribute(new AcceptorQuorumPlacement());

/// <summary>Chooses the silo whose journal holds the grain's votes. Orleans caches the choice.</summary>
internal sealed class AcceptorQuorumPlacementDirector(NodeLocator nodes) : IPlacementDirector
{
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
        Task.FromResult(nodes.Locate(target.GrainIdentity));
}
