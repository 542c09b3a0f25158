using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Orleans.Doozer;

/// <summary>
/// The file beside a state whose path is shortened. It has the full names as <c>{"grain":ID,"state":NAME}</c>, and is encrypted
/// if the state is.
/// </summary>
internal sealed record NameRecord(string Path, ReadOnlyMemory<byte> Value)
{
    private const string GrainProperty = "grain";
    private const string StateProperty = "state";

    // Operators search dumps for the ID, so letters are not escaped.
    private static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the record of a state, or null if its path has both names in full.</summary>
    public static NameRecord? Create(StoredState state, ValueCodec codec, bool encrypt)
    {
        if (OrleansFiles.FindNameRecord(state.Path) is not { } path)
        {
            return null;
        }

        return new(path, codec.Encode(path, Format(state.Grain!.Value, state.Name!), compress: false, encrypt));
    }

    /// <summary>Determines whether a write may succeed without its record. A listing then reports the gap.</summary>
    /// <remarks>The state may fit only without the record, or an access token may cover only its path.</remarks>
    public static bool MayCause(DoozerException refusal) => refusal.LacksRoom || refusal.Code == DoozerErrorCode.AccessDenied;

    public static ReadOnlyMemory<byte> Format(GrainId grain, string state)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Readable))
        {
            json.WriteStartObject();
            json.WriteString(GrainProperty, grain.ToString());
            json.WriteString(StateProperty, state);
            json.WriteEndObject();
        }

        return buffer.WrittenMemory;
    }

    /// <summary>Returns the names in the record, or null if it is damaged or its key is missing.</summary>
    public (string Grain, string State)? Read(ValueCodec codec)
    {
        try
        {
            using var json = JsonDocument.Parse(codec.Decode(Path, Value));
            var root = json.RootElement;
            return (root.GetProperty(GrainProperty).ToString(), root.GetProperty(StateProperty).ToString());
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            // The listing then returns the state without names, and its caller reports that.
            return null;
        }
    }
}
