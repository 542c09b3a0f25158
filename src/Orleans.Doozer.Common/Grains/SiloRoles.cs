using Orleans.Metadata;

namespace Orleans.Doozer.Grains;

/// <summary>Distinguishes storage silos from routing silos by the grain manifests that Orleans distributes.</summary>
internal static class SiloRoles
{
    /// <summary>The property of the store grain that holds the silo's node ID.</summary>
    public const string NodeProperty = "doozer-node";

    /// <summary>The property of the store grain that lists the silo's stores, separated by slashes.</summary>
    public const string StoresProperty = "doozer-stores";

    private static readonly GrainType BareStore = GrainNames.TypeOf(GrainNames.Store, hasPrefix: false);
    private static readonly GrainType PrefixedStore = GrainNames.TypeOf(GrainNames.Store, hasPrefix: true);

    /// <summary>Returns the type of a silo's store grain, or null if the silo has none.</summary>
    public static GrainType? FindStoreType(GrainManifest silo)
    {
        if (silo.Grains.ContainsKey(PrefixedStore))
        {
            return PrefixedStore;
        }

        return silo.Grains.TryGetValue(BareStore, out var grain) && GrainNames.FindApplicationClass(grain) is null
            ? BareStore
            : null;
    }

    /// <summary>Determines whether a silo is known to host no store.</summary>
    public static bool IsRouting(ClusterManifest? cluster, SiloAddress silo) =>
        cluster?.Silos.GetValueOrDefault(silo) is { } manifest && FindStoreType(manifest) is null;

    /// <summary>Determines whether this silo uses the stores of its own cluster without hosting them.</summary>
    public static bool IsRouting(IServiceProvider silo) =>
        silo.GetService(typeof(IStoreRouter)) is not null && silo.GetService(typeof(INodeRecords)) is null;
}

/// <summary>Marks a silo that calls <c>AddDoozerClient()</c> without an address.</summary>
internal interface IStoreRouter : GrainDirectory.IGrainDirectory;
