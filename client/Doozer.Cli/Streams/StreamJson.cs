using System.Text.Json;
using System.Text.Json.Serialization;
using Orleans.Doozer.Operations.Streams;

namespace Doozer.Cli.Streams;

/// <summary>The document of <c>doozer streams --json</c>.</summary>
internal sealed record StreamList(IReadOnlyList<StreamReport> Streams);

/// <summary>The document of <c>doozer streams show STREAM --json</c>.</summary>
internal sealed record StreamBatches(StreamReport Stream, IReadOnlyList<BatchReport> Batches);

/// <summary>The document of <c>retry</c> and <c>discard</c>.</summary>
/// <param name="Action">The command.</param>
/// <param name="DryRun">Whether nothing was changed.</param>
/// <param name="Batches">The batches that were taken, as they were before.</param>
/// <param name="Gone">The number of selected batches that were delivered or removed meanwhile.</param>
internal sealed record StreamChange(string Action, bool DryRun, IReadOnlyList<BatchReport> Batches, int Gone);

/// <summary>The source-generated serializer, which Native AOT requires.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, NewLine = "\n", UseStringEnumConverter = true)]
[JsonSerializable(typeof(StreamList))]
[JsonSerializable(typeof(StreamBatches))]
[JsonSerializable(typeof(StreamChange))]
[JsonSerializable(typeof(BatchDetails))]
internal sealed partial class StreamJson : JsonSerializerContext
{
    internal static string Format(object document) => JsonSerializer.Serialize(document, document.GetType(), Default) + "\n";
}
