namespace Orleans.Doozer.Operations.Health;

/// <summary>A reachable node that can test the quorum for an observer that cannot reach all voters.</summary>
internal interface INodeProbe
{
    /// <summary>Returns whether a linearizable read on the node succeeds in time.</summary>
    Task<bool> ReachesQuorumAsync(CancellationToken cancellationToken);
}
