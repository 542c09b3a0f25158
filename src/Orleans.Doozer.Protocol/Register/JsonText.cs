using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Orleans.Doozer.Clustering;

/// <summary>Reads JSON of which nobody knows who wrote it.</summary>
internal static class JsonText
{
    private const int Shown = 300;

    /// <exception cref="InvalidDataException">It is no <typeparamref name="T"/>.</exception>
    public static T Read<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw new InvalidDataException("the message is empty");
        }
        catch (Exception exception) when (exception is JsonException or NotSupportedException)
        {
            // The reason repeats what was sent, and travels back to the sender.
            var reason = exception.Message;
            throw new InvalidDataException($"it cannot be read: {(reason.Length > Shown ? reason[..Shown] + "..." : reason)}", exception);
        }
    }
}
