using Microsoft.Extensions.Options;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Metadata;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>Publishes this silo's node and stores to the routing silos; see <see cref="SiloRoles"/>.</summary>
internal sealed class StorageSiloProperties(GrainType store, NodeIdentity identity, IOptions<DoozerOptions> options)
    : IGrainPropertiesProvider
{
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        // Orleans' own error would recommend renaming the application's grain type, which changes the IDs of its stored state.
        if (!GrainNames.HasPrefix(store) && GrainNames.Bare.Contains(grainType) && grainClass.Assembly != GetType().Assembly)
        {
            throw new OrleansConfigurationException(GrainNames.DescribeCollision(grainClass.FullName, grainType));
        }

        if (grainType == store)
        {
            properties[SiloRoles.NodeProperty] = identity.Self.Value;
            properties[SiloRoles.StoresProperty] = string.Join('/', options.Value.Stores);
        }
    }
}
