using Microsoft.Extensions.Logging;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Replication;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Node;

/// <content>
/// The stores that the test cluster gives to single tests. A production node's stores are fixed at startup, because nothing here
/// makes the nodes agree on a store's existence or first state: the caller does that.
/// </content>
internal sealed partial class StoreHosts
{
    /// <summary>
    /// Serves a store from the caller's journal, or joins it if the journal is empty. The caller starts the host's clock, and
    /// detaches the store before the silo stops.
    /// </summary>
    public AttachedStore Attach(string store, IJournal journal, TimeProvider time, ILogger logger)
    {
        var services = new StoreHostServices(
            _identity, _grains, _locator, journal, _options, time, logger, _metrics, NewSeed(), Fault)
        {
            Directories = new DirectoryGrains(_grains, _locator, _address, store, Self),
        };
        var options = CreateReplicaOptions(store);
        options = options with { Voters = options.Voters with { Placement = null } };
        var (persisted, snapshot) = StoreLoader.Load(journal, store, options.State);
        var host = new StoreHost(store, services, options, persisted, snapshot);
        var node = new StoreNode(host, services, _audit);
        _hosts[store] = host;
        _nodes[store] = node;
        _inspectors[store] = new(host, node, services, _hooks);
        host.Start();
        var agent = new NodeAgent(host, node, services);
        if (snapshot is null)
        {
            agent.Start(_disk!);
        }

        return new(host, node, DetachAsync);

        async Task DetachAsync()
        {
            _nodes.TryRemove(store, out _);
            _inspectors.TryRemove(store, out _);
            _hosts.TryRemove(store, out _);
            await agent.DisposeAsync();
            await host.DisposeAsync();
        }
    }
}

/// <summary>A store that <see cref="StoreHosts.Attach"/> serves.</summary>
internal sealed record AttachedStore(StoreHost Host, IStoreNode Node, Func<Task> DetachAsync);
