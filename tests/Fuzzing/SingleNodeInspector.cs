using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Fuzzing;

/// <summary>Inspects a single-node store, which runs no consensus protocol.</summary>
internal sealed class SingleNodeInspector(SingleNodeStore store) : IStoreInspector, IStoreInspectors
{
    public NodeId Self => store.Self;

    public ClusterHealthMonitor Health => field ??= new(store, this, TimeProvider.System, NullLogger.Instance);

    public IReadOnlyList<NodeId> Nodes => [store.Self];

    public IStoreInspector Inspect(string store) => this;

    public bool IsActive(NodeId node) => true;

    public Task<NodeStatus> GetStatusAsync(NodeId node, CancellationToken cancellationToken) => Task.FromResult(store.Status);

    public Task<ProtocolPage> GetProtocolAsync(NodeId node, long after, int limit, CancellationToken cancellationToken) =>
        Task.FromResult(new ProtocolPage(store.Status, [], [], 0));

    public Task PingAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
