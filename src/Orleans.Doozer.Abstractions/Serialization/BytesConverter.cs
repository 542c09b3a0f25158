using Newtonsoft.Json;

namespace Orleans.Doozer;

/// <summary>
/// Writes a value as Base64. Orleans stores grain state with Json.NET, which does not support <see cref="ReadOnlyMemory{T}"/>.
/// </summary>
internal sealed class BytesConverter : JsonConverter<ReadOnlyMemory<byte>>
{
    public override void WriteJson(JsonWriter writer, ReadOnlyMemory<byte> value, JsonSerializer serializer) =>
        writer.WriteValue(Convert.ToBase64String(value.Span));

    public override ReadOnlyMemory<byte> ReadJson(
        JsonReader reader, Type objectType, ReadOnlyMemory<byte> existingValue, bool hasExistingValue,
        JsonSerializer serializer) =>
        reader.Value is string text
            ? Convert.FromBase64String(text)
            : throw new JsonSerializationException($"The value at '{reader.Path}' is not a Base64 string.");
}
