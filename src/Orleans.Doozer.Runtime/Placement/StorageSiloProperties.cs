using Microsoft.Extensions.Options;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Metadata;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>Publishes this silo's node and stores to the routing silos; see <see cref="SiloRoles"/>.</summary>
internal sealed class StorageSiloProperties(NodeIdentity identity, IOptions<DoozerOptions> options) : IGrainPropertiesProvider
{
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainType == SiloRoles.Store)
        {
            properties[SiloRoles.NodeProperty] = identity.Self.Value;
            properties[SiloRoles.StoresProperty] = string.Join('/', options.Value.Stores);
        }
    }
}
