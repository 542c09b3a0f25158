using System.Text.Json;
using Orleans.Storage;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>An application's own serializer. With another naming policy, it reads an empty state without an error.</summary>
internal sealed class NamingSerializer(JsonNamingPolicy? policy) : IGrainStorageSerializer
{
    private readonly JsonSerializerOptions _options = new() { PropertyNamingPolicy = policy };

    public BinaryData Serialize<T>(T? input) => BinaryData.FromObjectAsJson(input, _options);

    public T? Deserialize<T>(BinaryData input) => input.ToObjectFromJson<T>(_options);
}
