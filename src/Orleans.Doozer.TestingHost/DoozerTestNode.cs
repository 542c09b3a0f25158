using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Node;
using Orleans.TestingHost;

namespace Orleans.Doozer.TestingHost;

/// <summary>A running node of a <see cref="DoozerTestCluster"/>. A restart creates a new instance.</summary>
public sealed class DoozerTestNode
{
    private readonly OpenStores _stores;

    internal DoozerTestNode(int index, InProcessSiloHandle silo)
    {
        Index = index;
        Silo = silo;
        _stores = silo.ServiceProvider.GetRequiredService<OpenStores>();
    }

    /// <summary>Gets the node's zero-based index in the cluster.</summary>
    public int Index { get; }

    /// <summary>Gets the node's id.</summary>
    public NodeId Id => _stores.Self;

    /// <summary>Gets the node's silo.</summary>
    public InProcessSiloHandle Silo { get; }

    /// <summary>Gets the silo's services.</summary>
    public IServiceProvider Services => Silo.ServiceProvider;

    /// <summary>Gets the default store on this node.</summary>
    public IStoreNode Store => GetStore("default");

    /// <summary>Gets whether the node considers itself the leader of the default store.</summary>
    public bool IsLeader => Leader == Id;

    /// <summary>Gets whether the node considers itself a voter for the default store's next slot.</summary>
    public bool IsVoter => _stores.GetHost("default").Status.IsVoter;

    /// <summary>Gets the leader of the default store as this node knows it, or <see cref="NodeId.None"/>.</summary>
    public NodeId Leader => _stores.GetHost("default").Leader.Node;

    /// <summary>Gets a store on this node by name.</summary>
    public IStoreNode GetStore(string store) => _stores.Get(store);

    internal OpenStores Stores => _stores;

    /// <summary>
    /// Returns whether this node has applied the last writes of a voter's registration, in each configured store in which
    /// that node votes. They would otherwise appear among a test's own revisions and events.
    /// </summary>
    internal bool SeesRegistrationOf(DoozerTestNode voter)
    {
        var options = voter.Services.GetRequiredService<IOptions<DoozerOptions>>().Value;
        var writable = ControlFiles.NodeFile(voter.Id, NodeFileNames.Writable);
        var address = ControlPaths.AddressOf(options.ClusterName, voter.Id.Value);
        return options.Stores.Intersect(Services.GetRequiredService<IOptions<DoozerOptions>>().Value.Stores)
            .Select(GetStore)
            .Where(store => store.HasJoined)
            .Select(store => store.Current)
            .Where(view => ControlFiles.Voters(view).Contains(voter.Id))
            .All(view => view.Get(writable).Revision.IsFile && view.Get(address).Revision.IsFile);
    }

    internal string Describe() =>
        $"node {Index} ({Id}): "
        + (Store.HasJoined ? $"applied slot {Store.Current.Position}, revision {Store.Current.Revision}, " : "not joined, ")
        + $"{(IsVoter ? "votes" : "does not vote")}, leader {(Leader.IsNone ? "unknown" : Leader.Value)}";
}
