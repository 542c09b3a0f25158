using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <content>The node's placement policy and store list.</content>
internal sealed partial class SimNode
{
    /// <summary>The simulated store. It sorts last, so its placement depends on the load of all other stores.</summary>
    public const string StoreName = "simulated";

    /// <summary>Gets or sets whether the node has one store more than the others from its next start on.</summary>
    public bool HasExtraStore { get; set; }

    /// <summary>Gets the placement with which the node last started.</summary>
    public ClusterPlacement? Placement { get; private set; }

    private ClusterPlacement? ConfigurePlacement()
    {
        IQuorumPlacementPolicy policy =
            _world.InjectedBug == InjectedBug.PolicyDiffersByNode ? new SelfAvoidingPolicy(this) : new BalancedPlacementPolicy();
        var others = Enumerable.Range(1, _world.Options.Stores - (HasExtraStore ? 0 : 1)).Select(number => $"other-{number}");
        return Placement = ClusterPlacement.Create(policy, [.. others, StoreName]);
    }

    /// <summary>Has the same name on every node, but never prefers the node that evaluates it as the leader.</summary>
    private sealed class SelfAvoidingPolicy(SimNode node) : IQuorumPlacementPolicy
    {
        public string Name => "self-avoiding";

        public IReadOnlyList<StorePlacement> Place(PlacementRequest request) =>
        [
            .. new BalancedPlacementPolicy().Place(request).Select(placement =>
                placement with { Leader = placement.Acceptors.FirstOrDefault(other => other != node.Id, node.Id) }),
        ];
    }
}
