using System.Collections.Concurrent;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>The table of the stores that are open on this node. A lookup never creates one.</summary>
internal sealed class OpenStores(NodeIdentity identity, IOptions<DoozerOptions> options) : IStoreNodes, IStoreInspectors
{
    private readonly ConcurrentDictionary<string, OpenStore> _stores = new(StringComparer.Ordinal);
    private readonly DoozerOptions _options = options.Value;

    public NodeId Self => identity.Self;

    public string? ClusterId => identity.ClusterId;

    public ICollection<OpenStore> All => _stores.Values;

    public OpenStore? Find(string store) => _stores.TryGetValue(store, out var open) ? open : null;

    public OpenStore GetStore(string store) => Find(store) ?? throw NoSuchStore(store);

    public ReplicaHost GetHost(string store) => GetStore(store).Host;

    public IStoreNode Get(string store) => GetStore(store).Node;

    public StoreInspector GetInspector(string store) => GetStore(store).Inspector;

    IStoreInspector IStoreInspectors.Inspect(string store) => GetInspector(store);

    public void Add(OpenStore store) =>
        Invariant.Require(_stores.TryAdd(store.Host.Store, store), $"store '{store.Host.Store}' is already open");

    /// <summary>Removes a store, and completes when it no longer uses its journal.</summary>
    public async Task CloseAsync(OpenStore store)
    {
        await store.DisposeAsync();
        _stores.TryRemove(KeyValuePair.Create(store.Host.Store, store));
    }

    private DoozerException NoSuchStore(string store)
    {
        if (_options.Stores.Contains(store, StringComparer.Ordinal))
        {
            return new DoozerUnavailableException($"node {Self} is starting or stopping; try another node");
        }

        return new(
            DoozerErrorCode.Other,
            $"there is no store '{(store.Length <= 64 ? store : store[..64])}' on node {Self}; "
            + $"it has: {string.Join(", ", _options.Stores)}");
    }
}
