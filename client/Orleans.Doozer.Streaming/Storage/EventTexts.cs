using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer.Streaming;

/// <summary>Describes events as JSON, because only the application knows the names of their members.</summary>
internal static class EventTexts
{
    /// <summary>The most JSON for one batch. It also ends an event whose properties never do.</summary>
    public const int MaxBytes = 16 << 10;

    private static readonly JsonSerializerOptions Options = new()
    {
        IncludeFields = true,
        MaxDepth = 32,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters = { new JsonStringEnumConverter() },
    };

    /// <summary>Returns null if a class is unknown or has no JSON form. The tools then print the fields by their IDs.</summary>
    public static List<EventText>? TryDescribe(DoozerStreamBatch batch)
    {
        try
        {
            var events = batch.ReadEvents();
            var buffer = new byte[MaxBytes];
            using var json = new MemoryStream(buffer);
            JsonSerializer.Serialize(json, events, Options);
            var values = JsonElement.Parse(buffer.AsSpan(0, (int)json.Position)).EnumerateArray();
            return [.. events.Zip(values, static (item, value) => new EventText(item?.GetType().ToString(), value))];
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // The application's codecs and getters can throw anything, and the batch itself is still stored.
            return null;
        }
    }
}
