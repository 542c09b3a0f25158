using System.Text.Json;

namespace Orleans.Doozer;

/// <summary>A string in a JSON state, with the names of the properties that lead to it.</summary>
internal sealed record StateText(string[] Path, string Value);

/// <summary>Finds the strings in a state that may be its grain's key.</summary>
internal static class StateTexts
{
    /// <summary>Returns the strings that are not empty and not in an array, or none if the state is not JSON.</summary>
    public static List<StateText> Read(ReadOnlyMemory<byte> state)
    {
        try
        {
            using var json = JsonDocument.Parse(state);
            return [.. Find(json.RootElement, [])];
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            // Another serializer has written the state, or its text is not valid Unicode.
            return [];
        }
    }

    private static IEnumerable<StateText> Find(JsonElement element, string[] path) => element.ValueKind switch
    {
        JsonValueKind.Object => element.EnumerateObject().SelectMany(member => Find(member.Value, [.. path, member.Name])),
        JsonValueKind.String when element.GetString() is { Length: > 0 } text => [new(path, text)],
        _ => [],
    };
}
