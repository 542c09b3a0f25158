using Newtonsoft.Json;
using Orleans.Storage;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Finds out which settings one of Orleans' JSON serializers has, which it does not expose.</summary>
[JsonConverter(typeof(Converter))]
internal sealed class SettingsProbe
{
    private JsonSerializer? _serializer;

    public static bool IsUsedBy(IGrainStorageSerializer configured, JsonSerializerSettings settings)
    {
        var probe = new SettingsProbe();
        configured.Serialize(probe);

        // Orleans creates the converters for each instance of the settings. A copy shares them, and may differ in the rest.
        var expected = JsonSerializer.CreateDefault(settings);
        return probe._serializer is { } actual
            && settings.Converters.All(actual.Converters.Contains)
            && Describe(actual).SequenceEqual(Describe(expected));
    }

    private static object?[] Describe(JsonSerializer json) =>
    [
        json.Converters.Count, json.SerializationBinder.GetType(), json.ContractResolver.GetType(), json.TypeNameHandling,
        json.TypeNameAssemblyFormatHandling, json.PreserveReferencesHandling, json.ReferenceLoopHandling,
        json.DefaultValueHandling, json.NullValueHandling, json.MissingMemberHandling, json.ObjectCreationHandling,
        json.ConstructorHandling, json.MetadataPropertyHandling, json.Formatting, json.DateFormatHandling,
        json.DateFormatString, json.DateParseHandling, json.DateTimeZoneHandling, json.FloatFormatHandling,
        json.FloatParseHandling, json.StringEscapeHandling, json.Culture, json.MaxDepth,
    ];

    private sealed class Converter : JsonConverter<SettingsProbe>
    {
        public override void WriteJson(JsonWriter writer, SettingsProbe? value, JsonSerializer serializer)
        {
            value!._serializer = serializer;
            writer.WriteNull();
        }

        public override SettingsProbe ReadJson(
            JsonReader reader, Type objectType, SettingsProbe? existingValue, bool hasExistingValue, JsonSerializer serializer) =>
            throw new NotSupportedException();
    }
}
