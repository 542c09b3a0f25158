namespace Orleans.Doozer.Operations.Jobs;

/// <summary>
/// Describes a job for <c>doozer jobs</c> and the web UI. Both use their machine's clock, because reading the cluster's clock
/// takes a write. The public properties are the fields of <c>doozer jobs --json</c>.
/// </summary>
internal sealed class JobReport(string name, JobState state, string? owner, DateTimeOffset now)
{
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
    public string? Problem => JobProblems.Describe(state, isClaimed: owner is not null, now);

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

    internal sealed record CurrentRun(DateTimeOffset? Due, int? Attempt, DateTimeOffset? Started, string Owner);

    internal sealed record PastRun(
        DateTimeOffset Due, bool Manual, int Attempt, DateTimeOffset Started, DateTimeOffset Ended, string Owner, string Outcome,
        string? Error, string? Exception);
}
