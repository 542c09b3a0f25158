using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Orleans.Doozer.Clustering;

/// <summary>Reads JSON from an untrusted source.</summary>
internal static class JsonText
{
    private const int MaxReasonLength = 300;

    /// <exception cref="InvalidDataException">The JSON is not a valid <typeparamref name="T"/>.</exception>
    public static T Read<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw new InvalidDataException("the message is empty");
        }
        catch (Exception exception) when (exception is JsonException or NotSupportedException)
        {
            // The message quotes the input and is returned to the sender, so its length is limited.
            var reason = exception.Message.Length > MaxReasonLength
                ? exception.Message[..MaxReasonLength] + "..."
                : exception.Message;
            throw new InvalidDataException($"the message cannot be parsed: {reason}", exception);
        }
    }
}
