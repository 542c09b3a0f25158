namespace Orleans.Doozer.Benchmarks.Placement;

/// <summary>The baseline of the placement benchmark: the same silos vote in every store, and one of them leads all stores. This is
/// the result when each store chooses its voters independently.</summary>
internal sealed class ConcentratedPolicy : IQuorumPlacementPolicy
{
    public string Name => "concentrated";

    public IReadOnlyList<StorePlacement> Place(PlacementRequest request)
    {
        var acceptors = request.Nodes.Take(request.AcceptorCount).Select(node => node.Id).ToList();
        return [.. request.Stores.Select(_ => new StorePlacement(acceptors, acceptors[0]))];
    }
}
