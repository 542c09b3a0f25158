namespace Orleans.Doozer;

/// <summary>
/// Defines the transitions of a job's state. Each due time belongs to exactly one <see cref="JobTurn"/>, unless the job was
/// paused or the run missed its start deadline.
/// </summary>
internal static class JobRules
{
    private const string InterruptionCause = "its process stopped, crashed or lost the cluster";

    // The store's time never moves back by less than this; it pauses instead.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    /// <summary>Creates the state of a new job. Earlier due times are ignored.</summary>
    public static JobState Create(JobPlan plan, IJobSchedule schedule, DateTimeOffset now) =>
        new() { Plan = plan, Next = schedule.After(now) };

    /// <summary>Replaces the plan. A run that is due under the old plan stays pending.</summary>
    /// <param name="state">The stored state.</param>
    /// <param name="old">The stored plan's schedule, or null if this process cannot parse it.</param>
    /// <param name="plan">The new plan.</param>
    /// <param name="schedule">The new plan's schedule.</param>
    /// <param name="now">The store's time.</param>
    /// <returns>Null if the change must wait, because a run is unfinished and the next one is already due.</returns>
    public static JobState? Replace(JobState state, IJobSchedule? old, JobPlan plan, IJobSchedule schedule, DateTimeOffset now)
    {
        var due = FindDue(state, old, now);
        return state.Turn is not null && due is not null
            ? null
            : state with { Plan = plan, Next = FindNext(state, schedule, now), Turn = state.Turn ?? due };
    }

    /// <summary>
    /// Returns the first due time of a new or resumed schedule. <paramref name="now"/> is only a lower bound of the store's time,
    /// so another process may already have run a later due time, which must not become due again.
    /// </summary>
    public static DateTimeOffset? FindNext(JobState state, IJobSchedule schedule, DateTimeOffset now)
    {
        // A manual run covers no due time.
        var latest = state.Turn is { Count: > 0 } ? state.Turn : state.Last?.Turn;

        // After the store's clock was set back, the due times that ran early run again.
        var wasRewound = state.Next <= latest?.Due;
        return schedule.After(latest is { Count: > 0 } && latest.Due > now && !wasRewound ? latest.Due : now);
    }

    /// <summary>
    /// Whether <see cref="JobState.Next"/> skips a due time that is still to come. That happens when it was computed while the
    /// store's clock was ahead.
    /// </summary>
    public static bool IsScheduledAhead(JobState state, IJobSchedule schedule, DateTimeOffset now) =>
        state.Next > schedule.After(now + ClockTolerance);

    /// <summary>Returns when an unclaimed job may start, or null if it runs only on request.</summary>
    public static DateTimeOffset? FindStart(JobState state, IJobSchedule schedule, DateTimeOffset now)
    {
        var start = state switch
        {
            { Turn: not null } when !IsStoppedByPause(state) => now,
            { IsPaused: true } or { Next: null } => null,
            { Next: { } next } when next > now => next,
            _ => FindDue(state, schedule, now) is null ? schedule.After(now) : now,
        };
        if (FindRetry(state) is not { } retry || start <= retry.At)
        {
            return start;
        }

        return retry.At > now ? retry.At : now;
    }

    /// <summary>Starts an attempt of the pending run, of the due run, or else of the run that waits for a retry.</summary>
    public static JobState Begin(JobState state, IJobSchedule schedule, DateTimeOffset now)
    {
        if (state.Turn is null && FindDue(state, schedule, now) is { } due)
        {
            state = state with { Turn = due, Next = schedule.After(now), Retry = null, Cancel = null };
        }

        var turn = state.Turn ?? FindRetry(state)?.Turn ?? throw new InvalidOperationException("nothing is due");
        return state with { Turn = turn with { Attempt = turn.Attempt + 1 } };
    }

    /// <summary>Records the start of the current attempt, and the interruption of a previous one without an outcome.</summary>
    public static JobState RecordStart(JobState state, DateTimeOffset now, string owner, TimeSpan? timeLimit)
    {
        if (state.Turn is not { } turn)
        {
            return state;
        }

        if (state.Started is { } earlier && turn.IsSameRun(earlier.Turn))
        {
            var attempt = new JobAttempt(earlier.Turn, earlier.Began, now, earlier.Owner, InterruptionCause);
            state = JobHistory.Add(state, attempt with { Outcome = JobAttempt.Interrupted });
        }

        return state with { Started = new(turn, now, owner, timeLimit) };
    }

    /// <summary>
    /// Completes the current run, even if it will be retried: earlier versions would start a pending run without a delay.
    /// </summary>
    public static JobState Complete(JobState state, JobAttempt end, JobRetryPolicy retries = default) =>
        JobHistory.Add(state, end) with
        {
            Turn = null,
            Last = new(end.Turn, end.Began, end.Ended, end.Owner, end.Error),
            Retry = PlanRetry(state, end, retries),
            Started = null,
            Cancel = null,
        };

    /// <summary>Returns the retry that the job waits for. A paused job retries only a manual run.</summary>
    public static JobRetry? FindRetry(JobState state)
    {
        if (state is not { Turn: null, Retry: { Turn: { } failed } retry } || failed != state.Last?.Turn)
        {
            return null;
        }

        return state.IsPaused && failed.Count > 0 ? null : retry;
    }

    /// <summary>Returns the planned retry, even if it waits for the job to be resumed.</summary>
    public static JobRetry? FindPlannedRetry(JobState state) => FindRetry(state with { IsPaused = false });

    /// <summary>Returns the start of the pending run's latest attempt, or null if it is unknown.</summary>
    public static JobStart? FindStarted(JobState state) =>
        state.Turn is { } turn && state.Started?.Turn == turn ? state.Started : null;

    /// <summary>Returns the time limit that a claimed job's attempt has exceeded, or null.</summary>
    public static TimeSpan? FindExceededLimit(JobState state, DateTimeOffset now) =>
        FindStarted(state) is { } started && now - started.Began >= started.TimeLimit ? started.TimeLimit : null;

    /// <summary>Returns the request to cancel the pending run, or null.</summary>
    public static JobCancellation? FindCancellation(JobState state) =>
        state.Turn is { } turn && turn.IsSameRun(state.Cancel?.Turn) ? state.Cancel : null;

    /// <summary>Requests that the pending run be canceled, or drops a waiting retry. Returns null if there is neither.</summary>
    public static JobState? RequestCancellation(JobState state, string by)
    {
        if (state.Turn is { } turn)
        {
            return state with { Cancel = new(turn, by) };
        }

        return FindPlannedRetry(state) is null ? null : state with { Retry = null };
    }

    /// <summary>Completes an unclaimed job's canceled run, so that it is not repeated. Returns null if there is none.</summary>
    public static JobState? CompleteCanceled(JobState state, DateTimeOffset now)
    {
        if (FindCancellation(state) is not { } request)
        {
            return null;
        }

        var started = FindStarted(state);
        var attempt = new JobAttempt(state.Turn!, started?.Began ?? now, now, started?.Owner ?? "", null);
        var canceled = attempt.AsCanceled(request);
        return started is null
            ? Complete(state, canceled)
            : Complete(state, canceled with { Error = $"{canceled.Error}; its process did not confirm that it stopped" });
    }

    /// <summary>Determines whether a pause forbids repeating the pending run. A manual run is always repeated.</summary>
    public static bool IsStoppedByPause(JobState state) => state is { IsPaused: true, Turn: { Count: > 0, Attempt: > 0 } };

    /// <summary>
    /// Completes an unclaimed job's pending run if it must not start again, because it would block all requests. Returns null
    /// if there is no such run.
    /// </summary>
    public static JobState? CompleteAbandoned(JobState state, DateTimeOffset now)
    {
        if (CompleteCanceled(state, now) is { } canceled)
        {
            return canceled;
        }

        if (!IsStoppedByPause(state))
        {
            return null;
        }

        var started = FindStarted(state);
        var error = $"{InterruptionCause}, and the job was paused";
        var attempt = new JobAttempt(state.Turn!, started?.Began ?? now, now, started?.Owner ?? "", error);
        return Complete(state, attempt with { Outcome = JobAttempt.Interrupted });
    }

    /// <summary>Pauses the job, so that it runs only on request.</summary>
    public static JobState Pause(JobState state) => state with { IsPaused = true };

    /// <summary>
    /// Resumes the schedule from the next due time, which one of the job's processes computes. Scheduled runs that were due or
    /// interrupted during the pause are skipped. A requested run and a waiting retry remain.
    /// </summary>
    public static JobState Resume(JobState state, bool isRunning)
    {
        if (!state.IsPaused)
        {
            return state;
        }

        if (!isRunning && IsStoppedByPause(state))
        {
            state = state with { Turn = null, Retry = null };
        }

        return state with { IsPaused = false, Next = null };
    }

    /// <summary>Requests a manual run. Returns null if a run is already pending or in progress.</summary>
    public static JobState? RequestRun(JobState state, DateTimeOffset now) =>
        state.Turn is null ? state with { Turn = new(now, now, 0, 0) } : null;

    /// <summary>Returns the due times that no run covers yet, or null if there are none or the start deadline passed.</summary>
    public static JobTurn? FindDue(JobState state, IJobSchedule? schedule, DateTimeOffset now)
    {
        if (state.IsPaused || state.Next is not { } first || first > now)
        {
            return null;
        }

        // The plan may have changed since the first due time was computed.
        var last = schedule?.LastBetween(first, now) ?? first;
        return now - last > state.Plan.StartWithin ? null : new(first, last, 1 + (schedule?.CountBetween(first, last) ?? 0), 0);
    }

    private static JobRetry? PlanRetry(JobState state, JobAttempt end, JobRetryPolicy retries)
    {
        var used = end.Turn.IsSameRun(state.Retry?.Turn) ? state.Retry!.Number : 0;
        if (end.Outcome != JobAttempt.Failed || used >= retries.MaxRetries || FindCancellation(state) is not null)
        {
            return null;
        }

        // The next scheduled run would supersede a later retry, unless it has missed its start deadline.
        var at = end.Ended + retries.DelayBefore(used + 1);
        var isSkipped = state.IsPaused || end.Ended - state.Next > state.Plan.StartWithin;
        return !isSkipped && state.Next <= at ? null : new(end.Turn, at, used + 1);
    }
}
