using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>
/// Where the reminders of an Orleans application are: below <c>/reminder/SERVICE</c>, a file for each, in a directory for its grain. The name of that directory begins with the
/// grain's hash, by which the silos share the reminders. With every change the file <c>changed</c> is written too: its revision tells whether a copy is the newest. The
/// revision of a reminder's file is its etag.
/// </summary>
internal sealed class ReminderFiles(string serviceId)
{
    private const int HashLength = 8;

    public string Root { get; } = $"/reminder/{DoozerPath.Escape(serviceId, OrleansNames.Longest)}";

    public string Changed => Root + "/changed";

    public string Of(GrainId grain) => $"{Root}/{grain.GetUniformHashCode():x8}-{OrleansNames.Of(grain)}";

    public string Of(GrainId grain, string name) => $"{Of(grain)}/{DoozerPath.Escape(name, OrleansNames.Longest)}";

    /// <summary>The hash of the grain that a file belongs to; false for a file that is no reminder.</summary>
    public bool TryReadHash(string path, out uint hash)
    {
        var name = path.AsSpan(Root.Length + 1);
        hash = 0;
        return name.Length > HashLength && name[HashLength] == '-'
            && uint.TryParse(name[..HashLength], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out hash);
    }

    public static byte[] Format(ReminderEntry reminder) => JsonSerializer.SerializeToUtf8Bytes(
        new ReminderRecord(reminder.GrainId.ToString(), reminder.ReminderName, reminder.StartAt, reminder.Period), ReminderRecordJson.Default.ReminderRecord);

    /// <summary>Reads a file. Whoever writes one by hand may make a mistake, which must not stop all other reminders.</summary>
    public static bool TryRead(DoozerEntry file, [NotNullWhen(true)] out ReminderEntry? reminder, [NotNullWhen(false)] out string? problem)
    {
        (reminder, problem) = (null, null);
        try
        {
            var record = JsonSerializer.Deserialize(file.Value.Span, ReminderRecordJson.Default.ReminderRecord) ?? throw new JsonException("The value is null.");
            reminder = new()
            {
                GrainId = GrainId.TryParse(record.Grain, out var grain) ? grain : throw new JsonException($"'{record.Grain}' is not a grain id."),
                ReminderName = record.Name.Length > 0 ? record.Name : throw new JsonException("The name is empty."),
                StartAt = record.Start,
                Period = record.Period > TimeSpan.Zero ? record.Period : throw new JsonException("The period is not positive."),
                ETag = file.Revision.ToString(),
            };
            return true;
        }
        catch (JsonException exception)
        {
            problem = exception.Message;
            return false;
        }
    }
}

/// <summary>A reminder, as it is kept. The path may have no more than the beginning of a long name.</summary>
internal sealed record ReminderRecord(string Grain, string Name, DateTime Start, TimeSpan Period);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ReminderRecord))]
internal sealed partial class ReminderRecordJson : JsonSerializerContext;
