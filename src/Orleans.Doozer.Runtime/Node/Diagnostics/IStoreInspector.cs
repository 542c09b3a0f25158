using System.ComponentModel;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>
/// Inspects one store on all its nodes, each of which reports its own view. The results are for operators, never for protocol
/// decisions.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreInspector
{
    /// <summary>Gets this node's id.</summary>
    NodeId Self { get; }

    /// <summary>Gets the store's health monitor.</summary>
    internal ClusterHealthMonitor Health { get; }

    /// <summary>Gets the known nodes: those registered below <c>/ctl/node</c>, and those whose silos are active.</summary>
    IReadOnlyList<NodeId> Nodes { get; }

    /// <summary>Determines whether a node's silo is active, according to this node's view of the membership.</summary>
    bool IsActive(NodeId node);

    /// <summary>Queries a node's status, including its disk usage.</summary>
    /// <exception cref="DoozerException">The node is unreachable or rejects the query.</exception>
    Task<NodeStatus> GetStatusAsync(NodeId node, CancellationToken cancellationToken);

    /// <summary>Finds the member addresses at which a different node now runs because the disk was replaced.</summary>
    Task<IReadOnlyList<string>> FindReplacedAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>Returns the id of another cluster whose node runs at a member's address, or null if none is known.</summary>
    string? FindOtherCluster(NodeId node) => null;

    /// <summary>
    /// Queries a node's protocol events after the given event number. The node starts recording at the first call, and continues
    /// while it is queried at least every 5 s.
    /// </summary>
    /// <exception cref="DoozerException">The node is unreachable or rejects the query.</exception>
    Task<ProtocolPage> GetProtocolAsync(NodeId node, long after, int limit, CancellationToken cancellationToken);

    /// <summary>Completes when the store's replica on this node has taken a new input, which shows that it still steps.</summary>
    Task PingAsync(CancellationToken cancellationToken);
}

/// <summary>Provides the inspectors of the stores on this node.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreInspectors
{
    /// <summary>Returns a store's inspector.</summary>
    /// <exception cref="DoozerException">This node does not host the store.</exception>
    IStoreInspector Inspect(string store);
}
