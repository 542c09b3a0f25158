using Newtonsoft.Json;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Lets one of Orleans' converters read a null in a collection, and a grain's key that looks like a date.</summary>
internal sealed class TolerantConverter(JsonConverter inner) : JsonConverter
{
    public static void WrapOrleans(IList<JsonConverter> converters)
    {
        for (var i = 0; i < converters.Count; i++)
        {
            if (converters[i].GetType().IsOrleans())
            {
                converters[i] = new TolerantConverter(converters[i]);
            }
        }
    }

    public override bool CanConvert(Type objectType) => inner.CanConvert(objectType);

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer) =>
        inner.WriteJson(writer, value, serializer);

    public override object? ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer)
    {
        if (reader.TokenType == JsonToken.Null && !objectType.IsValueType)
        {
            return null;
        }

        var dates = reader.DateParseHandling;
        reader.DateParseHandling = DateParseHandling.None;
        try
        {
            return inner.ReadJson(reader, objectType, existingValue, serializer);
        }
        finally
        {
            reader.DateParseHandling = dates;
        }
    }
}
