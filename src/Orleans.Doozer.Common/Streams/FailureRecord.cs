using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>Why a batch has failed. The names are stored.</summary>
internal enum FailureCause
{
    /// <summary>The subscriber has thrown, or the call has failed.</summary>
    Error,

    /// <summary>The subscriber has rejected the batch, or the events' type or the stream's key does not fit it.</summary>
    Rejected,

    /// <summary>The subscription has no handler.</summary>
    NoHandler,

    /// <summary>No active silo has the class of the implicit subscriber.</summary>
    Absent,

    /// <summary>The file is not a batch, or cannot be decrypted.</summary>
    Unreadable,

    /// <summary>The subscriber has not answered yet. Only a batch that is still queued has this cause.</summary>
    Slow,

    /// <summary>The subscriber has not answered within the response timeout. Its handler may still be running.</summary>
    TimedOut,

    /// <summary>The store or a quota has no room for the subscriber's write. Only a queued batch has this cause.</summary>
    NoRoom,
}

/// <summary>The failure of one subscriber, or of a file that has none.</summary>
internal sealed record Failure(
    FailureCause Cause, string Reason, string? Subscriber = null, int Attempts = 0, string? StackTrace = null)
{
    private const int MaxTextLength = 1000;
    private const string Ellipsis = "...";

    /// <summary>Limits a text's length, and marks a cut with an ellipsis.</summary>
    public static string Shorten(string text) => Shorten(text, MaxTextLength);

    /// <inheritdoc cref="Shorten(string)"/>
    public static string Shorten(string text, int maxLength)
    {
        if (text.Length > maxLength)
        {
            var length = maxLength - Ellipsis.Length;
            text = text[..(char.IsLowSurrogate(text[length]) ? length - 1 : length)] + Ellipsis;
        }

        // Encoding replaces an unpaired surrogate, which JSON cannot hold.
        return Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text));
    }

    public override string ToString() => Subscriber is null ? Reason : $"{Subscriber}: {Reason}";
}

/// <summary>An event as the application that knows its class has described it.</summary>
/// <param name="Type">The full name of its class, or null for a null event.</param>
/// <param name="Value">Its public properties and fields.</param>
internal sealed record EventText(string? Type, JsonElement Value);

/// <summary>The JSON document that accompanies a failed or blocking file. It can be read without the application's types.</summary>
/// <param name="Namespace">The stream's namespace, if it has one.</param>
/// <param name="Key">The stream's key, unless the file is unreadable.</param>
/// <param name="Published">The store's time at which the file was written to its queue.</param>
/// <param name="Failures">The first ten failures.</param>
/// <param name="Events">All events, or null if a class is unknown or they are too large. The batch must then be decoded.</param>
internal sealed record FailureRecord(
    string? Namespace,
    string? Key,
    DateTimeOffset? Published,
    IReadOnlyList<Failure> Failures,
    IReadOnlyList<EventText>? Events = null)
{
    public const int MaxFailures = 10;

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, FailureJson.Default.FailureRecord);
}

[JsonSerializable(typeof(FailureRecord))]
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, UseStringEnumConverter = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
internal sealed partial class FailureJson : JsonSerializerContext;
