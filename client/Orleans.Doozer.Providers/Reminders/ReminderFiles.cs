using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>
/// Locates, formats and parses the reminders of one service: a directory for each grain, with a file for each reminder. The
/// directory's name starts with the grain's hash, by which silos partition the reminders. The revision of a reminder's file is
/// its ETag.
/// </summary>
internal sealed class ReminderFiles(string serviceId)
{
    public string Root { get; } = OrleansFiles.ServiceReminders(serviceId);

    /// <summary>Gets the file whose read shows that the store answers. It need not exist.</summary>
    public string Probe => Root + "/changed";

    public string Of(GrainId grain) => OrleansFiles.GrainReminders(Root, grain.GetUniformHashCode(), grain.ToString());

    public string Of(GrainId grain, string name) => OrleansFiles.ReminderFile(Of(grain), name);

    /// <summary>Parses the grain hash from a path. Returns false if the file is not a reminder.</summary>
    public bool TryReadHash(string path, out uint hash) => OrleansFiles.TryReadHash(path.AsSpan(Root.Length + 1), out hash);

    public static byte[] Format(ReminderEntry reminder) => JsonSerializer.SerializeToUtf8Bytes(
        new ReminderRecord(reminder.GrainId.ToString(), reminder.ReminderName, reminder.StartAt, reminder.Period),
        ReminderRecordJson.Default.ReminderRecord);

    /// <summary>Parses a reminder without throwing, so that one malformed file does not stop all other reminders.</summary>
    public static bool TryRead(
        DoozerEntry file, [NotNullWhen(true)] out ReminderEntry? reminder, [NotNullWhen(false)] out string? problem)
    {
        (reminder, problem) = (null, null);
        try
        {
            var record = JsonSerializer.Deserialize(file.Value.Span, ReminderRecordJson.Default.ReminderRecord)
                ?? throw new JsonException("The value is null.");
            reminder = new()
            {
                GrainId = GrainId.TryParse(record.Grain, out var grain)
                    ? grain
                    : throw new JsonException($"'{record.Grain}' is not a grain id."),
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

/// <summary>The stored form of a reminder. It repeats the names, because the path may truncate them.</summary>
internal sealed record ReminderRecord(string Grain, string Name, DateTime Start, TimeSpan Period);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ReminderRecord))]
internal sealed partial class ReminderRecordJson : JsonSerializerContext;
