using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Finds the current activations of the grains that are pinned to a node, without calling them.</summary>
/// <remarks>A call filter would miss a slow activation, because Orleans drops the call that has expired meanwhile.</remarks>
internal sealed class SeenActivations : IActivationWorkingSetObserver
{
    private readonly ConcurrentDictionary<GrainId, IGrainContext> _latest = [];

    public ICollection<IGrainContext> All => _latest.Values;

    public void AddTo(ISiloBuilder silo) => silo.Services.AddSingleton<IActivationWorkingSetObserver>(this);

    public void OnAdded(IActivationWorkingSetMember member)
    {
        if (member is IGrainContext { GrainInstance: NodeGrain } context)
        {
            _latest[context.GrainId] = context;
        }
    }

    /// <summary>Waits until a store's <see cref="KeyStoreGrain"/> is active on a node, and deactivates it.</summary>
    public async Task DeactivateAsync(
        DoozerTestCluster cluster, int node, string store = "default",
        DeactivationReasonCode reason = DeactivationReasonCode.ApplicationRequested)
    {
        var id = GrainId.Create("keystore", $"{store}/{cluster.Node(node).Id}");
        await cluster.UntilAsync(() => _latest.ContainsKey(id), $"{id} is not active");
        var activation = _latest[id];
        activation.Deactivate(new(reason, "A test requested it."));
        await activation.Deactivated.WaitAsync(TestTimes.Hang);
        _latest.TryRemove(KeyValuePair.Create(id, activation));
    }
}
