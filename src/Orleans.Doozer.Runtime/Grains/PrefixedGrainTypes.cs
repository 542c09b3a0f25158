using Orleans.Doozer.Grains;
using Orleans.Metadata;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>Gives Doozer's grain types their prefix. The heartbeat grain always has it.</summary>
internal sealed class PrefixedGrainTypes : IGrainTypeProvider
{
    private static readonly Dictionary<Type, string> Names = new()
    {
        [typeof(StoreGrain)] = GrainNames.Store,
        [typeof(WatchGrain)] = GrainNames.Watch,
        [typeof(DirectoryGrain)] = GrainNames.Directory,
        [typeof(KeyStoreGrain)] = GrainNames.KeyStore,
        [typeof(AcceptorGrain)] = GrainNames.Acceptor,
    };

    public bool TryGetGrainType(Type type, out GrainType grainType)
    {
        grainType = Names.TryGetValue(type, out var name) ? GrainNames.TypeOf(name, hasPrefix: true) : default;
        return !grainType.IsDefault;
    }
}
