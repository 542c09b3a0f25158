using Newtonsoft.Json;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Writes a collection expression or a query as a list, because no reader can create its class.</summary>
internal sealed class ListConverter : JsonConverter
{
    public static readonly ListConverter Instance = new();

    public override bool CanRead => false;

    public override bool CanConvert(Type objectType)
    {
        var isGenerated = objectType.Name.StartsWith('<');
        var isInternal = !objectType.IsPublic && !objectType.IsArray && objectType.IsDotNet();
        return (isGenerated || isInternal) && CollectionKind.Of(objectType) is { HasComparer: false };
    }

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer) =>
        serializer.Serialize(writer, CollectionKind.Of(value!.GetType())!.ToList(value));

    public override object ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer) =>
        throw new NotSupportedException();
}
