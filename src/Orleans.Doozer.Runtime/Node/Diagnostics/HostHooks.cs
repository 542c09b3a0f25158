using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>Callbacks through which the host supplies information that the store lacks, for the node's status.</summary>
/// <param name="Notices">Returns notices for the operator.</param>
/// <param name="RegisterAcceptors">Returns the ids of the nodes that host the membership register.</param>
internal sealed record HostHooks(Func<IEnumerable<string>> Notices, Func<IEnumerable<string>> RegisterAcceptors)
{
    /// <summary>Finds the member addresses at which a different node now runs because the disk was replaced.</summary>
    public Func<CancellationToken, Task<IReadOnlyList<string>>> FindReplaced { get; init; } =
        _ => Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>Returns the URL at which the node's web UI listens, or null if it has none.</summary>
    public Func<string?> WebUrl { get; init; } = () => null;

    /// <summary>Returns why the running node at an address rejects this node, or null if that is unknown.</summary>
    public Func<string, string?> GetRejectionReason { get; init; } = _ => null;

    /// <summary>Returns the id of another cluster whose node runs at an address, or null if none is known.</summary>
    public Func<string, string?> OtherClusterAt { get; init; } = _ => null;

    /// <summary>Returns whether a node is unresponsive. Without a majority, the membership declares no node dead.</summary>
    public Func<NodeId, bool> IsUnresponsive { get; init; } = _ => false;
}
