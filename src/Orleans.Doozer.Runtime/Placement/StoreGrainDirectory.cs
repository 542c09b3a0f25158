using Orleans.Doozer.Grains;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>
/// A stateless directory for the store grain. Orleans looks up even a stateless worker, and in its own directory that lookup may
/// wait for a routing silo that was killed. An attribute would also apply to older silos, which lack this directory.
/// </summary>
internal sealed class StoreGrainDirectory(GrainType store, NodeLocator nodes) : IGrainDirectoryResolver, IGrainDirectory
{
    public bool TryResolveGrainDirectory(GrainType grainType, GrainProperties? properties, out IGrainDirectory grainDirectory)
    {
        grainDirectory = this;
        return grainType == store;
    }

    /// <summary>Locates a key that names a node. A silo whose own replica cannot serve reaches the others that way.</summary>
    public Task<GrainAddress?> Lookup(GrainId grainId)
    {
        if (RelayKeys.NodeOf(grainId) is not { } node)
        {
            return Task.FromResult<GrainAddress?>(null);
        }

        var silo = nodes.Find(node) ?? throw GrainOwner.NotActive(grainId, node);
        return Task.FromResult<GrainAddress?>(new() { GrainId = grainId, SiloAddress = silo });
    }

    public Task<GrainAddress?> Register(GrainAddress address) => Task.FromResult<GrainAddress?>(address);

    public Task Unregister(GrainAddress address) => Task.CompletedTask;

    public Task UnregisterSilos(List<SiloAddress> siloAddresses) => Task.CompletedTask;
}
