using Orleans.Metadata;

namespace Orleans.Doozer.Grains;

/// <summary>Distinguishes storage silos from routing silos by the grain manifests that Orleans distributes.</summary>
internal static class SiloRoles
{
    /// <summary>The property of the store grain that holds the silo's node ID.</summary>
    public const string NodeProperty = "doozer-node";

    /// <summary>The property of the store grain that lists the silo's stores, separated by slashes.</summary>
    public const string StoresProperty = "doozer-stores";

    public static GrainType Store { get; } = GrainType.Create("store");

    public static GrainType Watch { get; } = GrainType.Create("watch");

    public static GrainType Directory { get; } = GrainType.Create("directory");

    /// <summary>Determines whether a silo is known to host no store.</summary>
    public static bool IsRouting(ClusterManifest? cluster, SiloAddress silo) =>
        cluster?.Silos.GetValueOrDefault(silo) is { } manifest && !manifest.Grains.ContainsKey(Store);

    /// <summary>Determines whether this silo uses the stores of its own cluster without hosting them.</summary>
    public static bool IsRouting(IServiceProvider silo) =>
        silo.GetService(typeof(IStoreRouter)) is not null && silo.GetService(typeof(INodeRecords)) is null;
}

/// <summary>Marks a silo that calls <c>AddDoozerClient()</c> without an address.</summary>
internal interface IStoreRouter : GrainDirectory.IGrainDirectory;
