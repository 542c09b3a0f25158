using System.Text.Json.Serialization;
using Orleans.Providers;

namespace Orleans.Doozer;

/// <summary>Locates the state in which a migration records its progress. Silos without that package read it too.</summary>
internal static class MarkerFormat
{
    public const string Name = "doozer-copy";

    public static GrainId Grain { get; } = GrainId.Create(Name, "marker");

    public static bool IsMarker(GrainId grain, string state) => grain == Grain && state == Name;

    /// <summary>Sorts storages so that the first one has the marker.</summary>
    public static IEnumerable<string> OrderStorages(IEnumerable<string> storages) => storages
        .OrderBy(name => name != ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME).ThenBy(name => name, StringComparer.Ordinal);
}

/// <summary>The stored form of the marker. The silos are those that the target's table had when the marker was written.</summary>
internal sealed record MarkerRecord(bool IsSealed, string ClusterId, IReadOnlyList<string> Silos);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(MarkerRecord))]
internal sealed partial class MarkerJson : JsonSerializerContext;
