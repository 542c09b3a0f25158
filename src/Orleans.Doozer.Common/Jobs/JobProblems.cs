using System.Globalization;

namespace Orleans.Doozer;

/// <summary>Decides whether a job needs attention, for <c>doozer jobs</c>, the web UI and the health check.</summary>
internal static class JobProblems
{
    private const string Failed = "failed in";

    public const string NoProcessRemedy =
        "Start a process that has the job; if it was removed or renamed, use 'doozer jobs forget'";

    /// <summary>The time within which a process reacts to a command.</summary>
    public static readonly TimeSpan ReactionTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LateAfter = TimeSpan.FromMinutes(1);

    /// <summary>Returns why a job needs attention, as a predicate of the job, or null.</summary>
    public static string? Describe(JobState state, bool isClaimed, DateTimeOffset now)
    {
        if (isClaimed && JobRules.FindExceededLimit(state, now) is { } limit)
        {
            return $"is still running after its time limit of {limit}, in {state.Started!.Owner}; "
                + "restart that process, or abandon the run with 'doozer jobs cancel --force'";
        }

        if (FindLateSince(state, isClaimed, now) is { } due)
        {
            var cause = isClaimed ? "its previous run has not finished" : $"no process is running it. {NoProcessRemedy}";
            return $"is late: it has been due since {FormatTime(due)}, and {cause}";
        }

        return DescribeFailures(JobHistory.Of(state));
    }

    /// <summary>Returns a warning if no process has reacted to a requested run, or null. The job is not late yet.</summary>
    public static string? DescribeUnstarted(JobState state, DateTimeOffset now) =>
        state.Turn is { Count: 0, Attempt: 0 } requested && now - requested.Due >= ReactionTime
            ? $"No process has started the run yet; it stays requested. {NoProcessRemedy}"
            : null;

    /// <summary>Returns since when a late job has been due, or null if it is not late.</summary>
    public static DateTimeOffset? FindLateSince(JobState state, bool isClaimed, DateTimeOffset now) =>
        FindDueSince(state, isClaimed) is { } due && now - due > LateAfter ? due : null;

    /// <summary>Returns when a process had to act on the job, or will have to, or null if never.</summary>
    /// <remarks>A start deadline does not matter here: only a process that runs the job advances its next due time.</remarks>
    public static DateTimeOffset? FindDueSince(JobState state, bool isClaimed)
    {
        if (!isClaimed && state.Turn is { } pending && !JobRules.IsStoppedByPause(state))
        {
            return pending.First;
        }

        return state.IsPaused ? null : state.Next ?? state.UnattendedSince;
    }

    public static string FormatTime(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) ?? "";

    /// <summary>Determines whether a problem quotes the error of a job, instead of suggesting a command.</summary>
    public static bool QuotesError(string problem) => problem.StartsWith(Failed, StringComparison.Ordinal);

    // A failure needs no attention if its retry succeeded, or if it is the only one and a later run succeeded.
    private static string? DescribeFailures(IReadOnlyList<JobAttempt> history)
    {
        var repaired = history.Where(run => run.Outcome == JobAttempt.Succeeded).Select(run => run.Turn.Due);
        var failures = history.Where(run => run.Outcome == JobAttempt.Failed && !repaired.Contains(run.Turn.Due)).ToList();
        if (failures.Count > 1)
        {
            return $"{Failed} {failures.Count} of its last {history.Count} runs: {failures[0].Error}";
        }

        return history is [{ Outcome: JobAttempt.Failed } last, ..] ? $"{Failed} its last run: {last.Error}" : null;
    }
}
