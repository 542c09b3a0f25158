using System.Globalization;

namespace Orleans.Doozer.Operations.Jobs;

/// <summary>
/// Describes a job for <c>doozer jobs</c> and the web UI. Both use their machine's clock, because reading the cluster's clock
/// takes a write. The public properties are the fields of <c>doozer jobs --json</c>.
/// </summary>
internal sealed class JobReport(string name, JobState state, string? owner, DateTimeOffset now)
{
    internal const string NoProcessRemedy =
        "Start a process that has the job; if it was removed or renamed, use 'doozer jobs forget'";

    private static readonly TimeSpan LateAfter = TimeSpan.FromMinutes(1);

    public string Name => name;

    public string Status => this switch
    {
        _ when JobRules.FindCancellation(state) is not null => "canceling",
        { ExceededLimit: not null } => "timedOut",
        { Running: not null } => "running",
        { IsPending: true } => "pending",
        { RetryAt: not null } => "retrying",
        { Paused: true } => "paused",
        { History: [{ Error: not null } last, ..] } => last.Outcome,
        _ => "idle",
    };

    /// <summary>Gets why the job needs attention, as a predicate of the job, or null.</summary>
    public string? Problem => ExceededLimit is { } limit
        ? $"is still running after its time limit of {limit}, in {owner}; "
            + "restart that process, or abandon the run with 'doozer jobs cancel --force'"
        : DescribeDelay() ?? DescribeFailures();

    public string Cron => state.Plan.Cron;

    public string Zone => state.Plan.Zone;

    public bool Paused => state.IsPaused;

    public DateTimeOffset? Next => state.IsPaused ? null : state.Next;

    public DateTimeOffset? RetryAt => JobRules.FindRetry(state)?.At;

    public CurrentRun? Running =>
        owner is null ? null : new(state.Turn?.Due, state.Turn?.Attempt, JobRules.FindStarted(state)?.Began, owner);

    public IReadOnlyList<PastRun> History { get; } = [.. JobHistory.Of(state).Select(run => new PastRun(
        run.Turn.Due, run.Turn.Count == 0, run.Turn.Attempt, run.Began, run.Ended, run.Owner, run.Outcome, run.Error,
        run.Exception))];

    internal JobState State => state;

    private bool IsPending => state.Turn is not null && !JobRules.IsStoppedByPause(state);

    private TimeSpan? ExceededLimit => owner is null ? null : JobRules.FindExceededLimit(state, now);

    internal static string FormatTime(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) ?? "";

    private string? DescribeDelay()
    {
        if (FindDueSince() is not { } due || now - due <= LateAfter)
        {
            return null;
        }

        string cause = owner is null ? $"no process is running it. {NoProcessRemedy}" : "its previous run has not finished";
        return $"is late: it has been due since {FormatTime(due)}, and {cause}";
    }

    // A start deadline does not matter here: only a process that runs the job advances its next due time.
    private DateTimeOffset? FindDueSince()
    {
        if (IsPending && owner is null)
        {
            return state.Turn!.First;
        }

        return Next;
    }

    // A failure needs no attention if its retry succeeded, or if it is the only one and a later run succeeded.
    private string? DescribeFailures()
    {
        var repaired = History.Where(run => run.Outcome == JobAttempt.Succeeded).Select(run => run.Due);
        var failures = History.Where(run => run.Outcome == JobAttempt.Failed && !repaired.Contains(run.Due)).ToList();
        if (failures.Count > 1)
        {
            return $"failed in {failures.Count} of its last {History.Count} runs: {failures[0].Error}";
        }

        return History is [{ Outcome: JobAttempt.Failed } last, ..] ? $"failed in its last run: {last.Error}" : null;
    }

    internal sealed record CurrentRun(DateTimeOffset? Due, int? Attempt, DateTimeOffset? Started, string Owner);

    internal sealed record PastRun(
        DateTimeOffset Due, bool Manual, int Attempt, DateTimeOffset Started, DateTimeOffset Ended, string Owner, string Outcome,
        string? Error, string? Exception);
}
