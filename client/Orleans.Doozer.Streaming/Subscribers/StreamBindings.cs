using System.Collections.Immutable;
using Orleans.Metadata;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Reads the bindings of one silo's classes. Orleans' resolver takes each class from an arbitrary silo, which hides a
/// subscription that only the new version of a rolling deployment has.
/// </summary>
internal static class StreamBindings
{
    private const string Prefix = WellKnownGrainTypeProperties.BindingPrefix + ".";

    /// <summary>Returns each class of a silo, also those without bindings.</summary>
    public static IEnumerable<GrainBindings> Of(GrainManifest silo) =>
        silo.Grains.Select(static grain => new GrainBindings(grain.Key, Parse(grain.Value)));

    // The properties are named binding.INDEX.KEY.
    private static ImmutableArray<ImmutableDictionary<string, string>> Parse(GrainProperties grain) =>
    [
        .. grain.Properties
            .Where(static property => property.Key.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(static property => (Names: property.Key[Prefix.Length..].Split('.', 2), property.Value))
            .Where(static property => property.Names.Length == 2)
            .GroupBy(static property => property.Names[0])
            .Select(static binding => binding.ToImmutableDictionary(static each => each.Names[1], static each => each.Value)),
    ];
}
