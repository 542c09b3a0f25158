using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer.Streaming;

/// <summary>Why a batch has failed. The names are stored.</summary>
internal enum FailureCause
{
    /// <summary>The subscriber has thrown or timed out in all attempts.</summary>
    Error,

    /// <summary>The events' type or the stream's key does not fit the subscriber.</summary>
    Rejected,

    /// <summary>The subscription has no handler.</summary>
    NoHandler,

    /// <summary>No active silo has the class of the implicit subscriber.</summary>
    Absent,

    /// <summary>The file is not a batch, or cannot be decrypted.</summary>
    Unreadable,
}

/// <summary>The failure of one subscriber, or of a file that has none.</summary>
internal sealed record Failure(FailureCause Cause, string Reason, string? Subscriber = null, int Attempts = 0)
{
    private const int MaxTextLength = 1000;

    public static Failure Of(Subscription subscription, Answer answer, int failedAttempts)
    {
        var cause = answer.Kind switch
        {
            AnswerKind.Rejected => FailureCause.Rejected,
            AnswerKind.NoHandler => FailureCause.NoHandler,
            AnswerKind.Absent => FailureCause.Absent,
            _ => FailureCause.Error,
        };
        return new(cause, Shorten(answer.Reason), Shorten(subscription.Name), failedAttempts);
    }

    // Encoding replaces the half of a surrogate pair that the cut may leave.
    public static string Shorten(string text) =>
        Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text[..Math.Min(text.Length, MaxTextLength)]));

    public override string ToString() => Subscriber is null ? Reason : $"{Subscriber}: {Reason}";
}

/// <summary>The JSON document that accompanies a failed file. It can be read without the application's types.</summary>
/// <param name="Namespace">The stream's namespace, if it has one.</param>
/// <param name="Key">The stream's key, unless the file is unreadable.</param>
/// <param name="Published">The store's time at which the file was written to its queue.</param>
/// <param name="Failures">The first ten failures.</param>
internal sealed record FailureRecord(string? Namespace, string? Key, DateTimeOffset? Published, IReadOnlyList<Failure> Failures)
{
    private const int MaxFailures = 10;

    public static FailureRecord Of(Move move, DoozerEntry file)
    {
        var stream = move.Batch?.Stream;
        var key = stream is { } id ? Failure.Shorten(id.GetKeyAsString()) : null;
        return new(stream?.GetNamespace(), key, file.Time, [.. move.Failures.Take(MaxFailures)]);
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, FailureJson.Default.FailureRecord);
}

[JsonSerializable(typeof(FailureRecord))]
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, UseStringEnumConverter = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
internal sealed partial class FailureJson : JsonSerializerContext;
