namespace Orleans.Doozer;

/// <summary>
/// Applies an operator's commands to a job's state, for the CLI, the HTTP API and the client. A job without a claim may have no
/// process left to complete its run, so the commands do that themselves.
/// </summary>
internal static class JobControl
{
    /// <summary>Requests a manual run. Returns null if a run is already pending or in progress.</summary>
    public static JobState? Run(JobState state, bool isClaimed, DateTimeOffset now) =>
        JobRules.RequestRun(Settle(state, isClaimed, now), now);

    /// <summary>
    /// Cancels the pending run, or drops a waiting retry. Returns null if there is neither. With <paramref name="force"/>, the
    /// run is completed even if a process still has its claim.
    /// </summary>
    public static JobState? Cancel(JobState state, bool isClaimed, bool force, string by, DateTimeOffset now)
    {
        var requested = JobRules.RequestCancellation(state, by);
        if (requested is null || (isClaimed && !force))
        {
            return requested;
        }

        return JobRules.CompleteCanceled(requested, now) ?? requested;
    }

    /// <summary>Pauses a job. If it is late for lack of a process, it is late again as soon as it is resumed.</summary>
    public static JobState Pause(JobState state, bool isClaimed, DateTimeOffset now)
    {
        if (state.IsPaused)
        {
            return state;
        }

        var lateSince = isClaimed ? null : JobProblems.FindLateSince(state, isClaimed, now);
        var paused = JobRules.Pause(state) with { UnattendedSince = lateSince };
        if (state.Next is null && state.UnattendedSince > now)
        {
            // No process has seen the job since it was last resumed, so this is the only record of its due time.
            return paused with { Next = state.UnattendedSince };
        }

        return paused;
    }

    /// <summary>Resumes a paused job, and leaves any other job unchanged.</summary>
    public static JobState Resume(JobState state, bool isClaimed, DateTimeOffset now)
    {
        if (!state.IsPaused)
        {
            return state;
        }

        // A due time that passed during the pause is skipped, and only a process can compute the next one.
        var due = state.Next > now ? state.Next : now;
        return JobRules.Resume(Settle(state, isClaimed, now), isClaimed) with { UnattendedSince = state.UnattendedSince ?? due };
    }

    /// <summary>Determines whether a change completes the current run, whose claim must be deleted with it.</summary>
    public static bool CompletesRun(JobState state, JobState? changed) => state.Turn is not null && changed?.Turn is null;

    /// <summary>Completes a run that will not start again, in case none of the job's processes has done so.</summary>
    private static JobState Settle(JobState state, bool isClaimed, DateTimeOffset now) =>
        isClaimed ? state : JobRules.CompleteAbandoned(state, now) ?? state;
}
