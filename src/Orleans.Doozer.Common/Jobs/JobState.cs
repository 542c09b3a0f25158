using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>A job's schedule, as an application registers it and as the store shares it among all processes.</summary>
/// <param name="Cron">The cron expression.</param>
/// <param name="Zone">The expression's time zone.</param>
/// <param name="StartWithin">How late a run may start before it is skipped, or null for no limit.</param>
internal sealed record JobPlan(string Cron, string Zone, TimeSpan? StartWithin = null)
{
    /// <summary>Formats the plan for display.</summary>
    public override string ToString() => $"{Cron} ({Zone}{(StartWithin is { } within ? $", within {within}" : "")})";
}

/// <summary>The stored state of a job (<see cref="JobFiles.StateOf"/>).</summary>
/// <remarks>
/// Earlier versions preserve unknown properties only at this level, and do not update them. Each of the newer properties
/// therefore names its run, and is void once that run is superseded.
/// </remarks>
internal sealed record JobState
{
    /// <summary>The current plan.</summary>
    public required JobPlan Plan { get; init; }

    /// <summary>The application of the process that started last; null when an earlier version wrote the state.</summary>
    public string? Application { get; init; }

    /// <summary>The environment of that application, such as <c>Production</c>; null if it is unknown.</summary>
    public string? Environment { get; init; }

    /// <summary>The first due time that no run covers; null when there is none or it has not been computed yet.</summary>
    public DateTimeOffset? Next { get; init; }

    /// <summary>
    /// When a resumed job is due, until a process has computed <see cref="Next"/>. It is void while that has a value.
    /// </summary>
    public DateTimeOffset? UnattendedSince { get; init; }

    /// <summary>The pending run: one that was started but not completed, or one that was requested manually.</summary>
    public JobTurn? Turn { get; init; }

    /// <summary>Whether the job runs only on request.</summary>
    public bool IsPaused { get; init; }

    /// <summary>The outcome of the last run; null until a run completes.</summary>
    public JobEnd? Last { get; init; }

    /// <summary>The latest attempt that was started and has no recorded outcome.</summary>
    public JobStart? Started { get; init; }

    /// <summary>The retry of a failed run. It remains while the retry runs, so that the count survives a crash.</summary>
    public JobRetry? Retry { get; init; }

    /// <summary>The request to cancel a run.</summary>
    public JobCancellation? Cancel { get; init; }

    /// <summary>The recent attempts, newest first. Read them through <see cref="JobHistory.Of"/>.</summary>
    public IReadOnlyList<JobAttempt>? History { get; init; }

    /// <summary>Preserves the properties that newer versions have written.</summary>
    [JsonExtensionData]
    public IDictionary<string, JsonElement>? Others { get; set; }

    /// <summary>Parses a state file, and returns null if it does not contain a job's state.</summary>
    public static JobState? Parse(ReadOnlySpan<byte> content)
    {
        try
        {
            var state = JsonSerializer.Deserialize(content, JobJson.Default.JobState);
            return state is { Plan: { Cron: not null, Zone: not null } } ? state : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Serializes the state for its file.</summary>
    public byte[] Format() => JsonSerializer.SerializeToUtf8Bytes(this, JobJson.Default.JobState);
}

/// <summary>A pending run.</summary>
/// <param name="First">The first due time that the run covers.</param>
/// <param name="Due">The last due time that it covers, or the time of the request for a manual run.</param>
/// <param name="Count">The number of due times that it covers, or 0 for a manual run.</param>
/// <param name="Attempt">How many times it has been started.</param>
internal sealed record JobTurn(DateTimeOffset First, DateTimeOffset Due, int Count, int Attempt)
{
    /// <summary>Determines whether both turns are attempts of one run.</summary>
    public bool IsSameRun(JobTurn? other) => other is not null && this == other with { Attempt = Attempt };
}

/// <summary>The start of an attempt. With it, any process can detect that the attempt exceeds its time limit.</summary>
internal sealed record JobStart(JobTurn Turn, DateTimeOffset Began, string Owner, TimeSpan? TimeLimit);

/// <summary>A retry of the failed attempt <paramref name="Turn"/>. <paramref name="Number"/> is 1 for a run's first.</summary>
internal sealed record JobRetry(JobTurn Turn, DateTimeOffset At, int Number);

/// <summary>A request to cancel a run, and its author.</summary>
internal sealed record JobCancellation(JobTurn Turn, string By);

/// <summary>
/// A completed run. <paramref name="Owner"/> is the process that ran it, and <paramref name="Error"/> is null if it succeeded.
/// </summary>
internal sealed record JobEnd(JobTurn Turn, DateTimeOffset Began, DateTimeOffset Ended, string Owner, string? Error);

/// <summary>An entry of a job's history. The outcome is text, so that a later version can add more.</summary>
internal sealed record JobAttempt(JobTurn Turn, DateTimeOffset Began, DateTimeOffset Ended, string Owner, string? Error)
{
    public const string Succeeded = "succeeded";
    public const string Failed = "failed";
    public const string Canceled = "canceled";
    public const string Interrupted = "interrupted";

    public string Outcome { get; init; } = Error is null ? Succeeded : Failed;

    /// <summary>The exception with its stack trace. Only the newest exception in the history keeps it.</summary>
    public string? Exception { get; init; }

    /// <summary>Marks the attempt as canceled. It has an error, because its work may be incomplete.</summary>
    public JobAttempt AsCanceled(JobCancellation request) =>
        this with { Outcome = Canceled, Error = $"canceled by {request.By}" };
}

/// <summary>Serializes job state without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(JobState))]
internal sealed partial class JobJson : JsonSerializerContext;
