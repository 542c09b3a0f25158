using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>The base of grains that are pinned to a node. It finds the store's host and rejects other clusters' nodes.</summary>
internal abstract class NodeGrain(OpenStores stores) : Grain
{
    private OpenStore? _store;

    protected OpenStores Stores => stores;

    protected ReplicaHost Host => Store.Host;

    protected OpenStore Store => _store ?? throw new InvalidOperationException("the grain is not active");

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _store = stores.GetStore(RequireOwnKey());
        return Task.CompletedTask;
    }

    /// <summary>Returns the store in this grain's key, or throws if the key names another node.</summary>
    protected string RequireOwnKey()
    {
        // The grain directory already rejects the wrong silo; this check is defense in depth.
        if (!NodeGrainKeys.TryParse(this.GetPrimaryKeyString(), out var store, out var node) || node != stores.Self.Value)
        {
            throw new DoozerException(
                DoozerErrorCode.Other, $"the grain '{this.GetPrimaryKeyString()}' does not belong on node {stores.Self}");
        }

        return store;
    }

    /// <summary>Returns the sender, or throws if it does not belong to this node's cluster.</summary>
    protected NodeId RequireMember(Envelope envelope)
    {
        if (stores.ClusterId is not { } own || envelope.ClusterId != own)
        {
            throw new DoozerException(
                DoozerErrorCode.Other,
                $"node {envelope.From} of cluster '{envelope.ClusterId}' contacted node {stores.Self} of cluster "
                    + $"'{stores.ClusterId}'");
        }

        return RequireValidSender(envelope);
    }

    /// <summary>Returns the sender, or throws if it belongs to another cluster. A joining node has no cluster yet.</summary>
    protected NodeId RequireMemberOrJoining(Envelope envelope) => envelope.ClusterId is null ? RequireValidSender(envelope) : RequireMember(envelope);

    // The sender's id is retained in several places, so its length is bounded. No valid id is longer.
    private static NodeId RequireValidSender(Envelope envelope) => envelope.From.Value.Length <= NodeId.MostCharacters
        ? envelope.From
        : throw new DoozerException(DoozerErrorCode.Other, "the node id is too long");
}
