using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>When a job is to run, as an application says it and as it is in the store, where it counts for all.</summary>
/// <param name="Cron">The cron expression.</param>
/// <param name="Zone">Its time zone.</param>
/// <param name="StartWithin">How late a run may begin; later it is left out. Null: however late.</param>
internal sealed record JobPlan(string Cron, string Zone, TimeSpan? StartWithin = null)
{
    /// <summary>For people.</summary>
    public override string ToString() => $"{Cron} ({Zone}{(StartWithin is { } within ? $", within {within}" : "")})";
}

/// <summary>What the store knows of a job (<see cref="JobFiles.StateOf"/>).</summary>
internal sealed record JobState
{
    /// <summary>The plan in force.</summary>
    public required JobPlan Plan { get; init; }

    /// <summary>The application of the process that started last; null when an earlier version wrote the state.</summary>
    public string? Application { get; init; }

    /// <summary>The first due time that no run stands for; null when there is none, or nobody has found it out.</summary>
    public DateTimeOffset? Next { get; init; }

    /// <summary>The run that is to be done: it was begun and has not ended, or somebody asked for it.</summary>
    public JobTurn? Turn { get; init; }

    /// <summary>Whether it runs only when somebody asks for it.</summary>
    public bool IsPaused { get; init; }

    /// <summary>How the last run ended; null before the first.</summary>
    public JobEnd? Last { get; init; }

    /// <summary>What later versions have written.</summary>
    [JsonExtensionData]
    public IDictionary<string, JsonElement>? Others { get; set; }

    /// <summary>Reads the file; null when it is none of ours.</summary>
    public static JobState? Parse(ReadOnlySpan<byte> content)
    {
        try
        {
            return JsonSerializer.Deserialize(content, JobJson.Default.JobState) is { Plan: { Cron: not null, Zone: not null } } state ? state : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>The file's content.</summary>
    public byte[] Format() => JsonSerializer.SerializeToUtf8Bytes(this, JobJson.Default.JobState);
}

/// <summary>A run that is to be done.</summary>
/// <param name="First">The first due time that it stands for.</param>
/// <param name="Due">The last one; or when somebody asked for it.</param>
/// <param name="Count">How many there are; 0 when somebody asked for it.</param>
/// <param name="Attempt">How often it was begun.</param>
internal sealed record JobTurn(DateTimeOffset First, DateTimeOffset Due, int Count, int Attempt);

/// <summary>A run that has ended.</summary>
/// <param name="Turn">Which it was.</param>
/// <param name="Began">When it began.</param>
/// <param name="Ended">When it ended.</param>
/// <param name="Owner">The process that ran it.</param>
/// <param name="Error">Why it failed; null when it did not.</param>
internal sealed record JobEnd(JobTurn Turn, DateTimeOffset Began, DateTimeOffset Ended, string Owner, string? Error);

/// <summary>Writes the files of jobs without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(JobState))]
internal sealed partial class JobJson : JsonSerializerContext;
