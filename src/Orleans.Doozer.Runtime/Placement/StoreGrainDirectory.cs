using Orleans.Doozer.Grains;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>
/// An empty directory for the store grain. Orleans looks up even a stateless worker, and in its own directory that lookup may
/// wait for a routing silo that was killed. An attribute would also apply to older silos, which lack this directory.
/// </summary>
internal sealed class StoreGrainDirectory : IGrainDirectoryResolver, IGrainDirectory
{
    public bool TryResolveGrainDirectory(GrainType grainType, GrainProperties? properties, out IGrainDirectory grainDirectory)
    {
        grainDirectory = this;
        return grainType == SiloRoles.Store;
    }

    public Task<GrainAddress?> Lookup(GrainId grainId) => Task.FromResult<GrainAddress?>(null);

    public Task<GrainAddress?> Register(GrainAddress address) => Task.FromResult<GrainAddress?>(address);

    public Task Unregister(GrainAddress address) => Task.CompletedTask;

    public Task UnregisterSilos(List<SiloAddress> siloAddresses) => Task.CompletedTask;
}
