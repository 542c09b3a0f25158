using Orleans.Metadata;

namespace Orleans.Doozer.Grains;

/// <summary>
/// The names of Doozer's grain types, which are wire format. A cluster uses all of them either with or without
/// <see cref="Prefix"/>. With it, the bare names belong to the application.
/// </summary>
internal static class GrainNames
{
    public const string Prefix = "doozer.";
    public const string Store = "store";
    public const string Watch = "watch";
    public const string Directory = "directory";
    public const string KeyStore = "keystore";
    public const string Acceptor = "acceptor";

    public const string Remedy = "Call UseDoozerGrainPrefix() on every storage silo. In an existing Doozer cluster, upgrade all "
        + "silos first, and switch during a full stop. Stored data is not affected.";

    private const string ClassNamespace = "Orleans.Doozer.Runtime.Grains.";

    /// <summary>Gets the grain types that Doozer takes in a cluster without the prefix.</summary>
    public static IReadOnlyList<GrainType> Bare { get; } =
        Array.ConvertAll([Store, Watch, Directory, KeyStore, Acceptor], name => TypeOf(name, hasPrefix: false));

    public static GrainType TypeOf(string name, bool hasPrefix) => GrainType.Create(hasPrefix ? Prefix + name : name);

    public static bool HasPrefix(GrainType type) => type.AsSpan().StartsWith("doozer."u8);

    /// <summary>Returns the name of a grain type without the prefix.</summary>
    public static string NameOf(GrainType type) => $"{type}"[(HasPrefix(type) ? Prefix.Length : 0)..];

    /// <summary>Returns the class behind a manifest's entry, or null if that class is unknown or one of Doozer's.</summary>
    public static string? FindApplicationClass(GrainProperties? grain)
    {
        var name = grain?.Properties.GetValueOrDefault(WellKnownGrainTypeProperties.FullTypeName);
        return name?.StartsWith(ClassNamespace, StringComparison.Ordinal) == true ? null : name;
    }

    public static string DescribeCollision(string? applicationClass, GrainType type) =>
        $"The grain class {applicationClass} has the grain type '{type}', which Doozer also uses in this cluster. {Remedy}";
}
