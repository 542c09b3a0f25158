namespace Orleans.Doozer;

/// <summary>
/// Defines the transitions of a job's state. Each due time belongs to exactly one <see cref="JobTurn"/>, unless the job was
/// paused or the run missed its start deadline.
/// </summary>
internal static class JobRules
{
    // The store's time never moves back by less than this; it pauses instead.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    /// <summary>Creates the state of a new job. Earlier due times are ignored.</summary>
    public static JobState Create(JobPlan plan, JobSchedule schedule, DateTimeOffset now) =>
        new() { Plan = plan, Next = schedule.After(now) };

    /// <summary>Replaces the plan. A run that is due under the old plan stays pending.</summary>
    /// <param name="state">The stored state.</param>
    /// <param name="old">The stored plan's schedule, or null if this process cannot parse it.</param>
    /// <param name="plan">The new plan.</param>
    /// <param name="schedule">The new plan's schedule.</param>
    /// <param name="now">The store's time.</param>
    /// <returns>Null if the change must wait, because a run is unfinished and the next one is already due.</returns>
    public static JobState? Replace(JobState state, JobSchedule? old, JobPlan plan, JobSchedule schedule, DateTimeOffset now)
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
    public static DateTimeOffset? FindNext(JobState state, JobSchedule schedule, DateTimeOffset now)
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
    public static bool IsScheduledAhead(JobState state, JobSchedule schedule, DateTimeOffset now) =>
        state.Next > schedule.After(now + ClockTolerance);

    /// <summary>Returns when an unclaimed job may start, or null if it runs only on request.</summary>
    public static DateTimeOffset? FindStart(JobState state, JobSchedule schedule, DateTimeOffset now) => state switch
    {
        { Turn: { } turn } when !state.IsPaused || turn.Attempt == 0 => now,
        { IsPaused: true } or { Next: null } => null,
        { Next: { } next } when next > now => next,
        _ => FindDue(state, schedule, now) is null ? schedule.After(now) : now,
    };

    /// <summary>Starts an attempt of the pending or due run.</summary>
    public static JobState Begin(JobState state, JobSchedule schedule, DateTimeOffset now)
    {
        var turn = state.Turn ?? FindDue(state, schedule, now) ?? throw new InvalidOperationException("nothing is due");
        return state with
        {
            Turn = turn with { Attempt = turn.Attempt + 1 },
            Next = state.Turn is null ? schedule.After(now) : state.Next,
        };
    }

    /// <summary>Completes the current run.</summary>
    public static JobState Complete(JobState state, JobEnd end) => state with { Turn = null, Last = end };

    /// <summary>Pauses the job, so that it runs only on request.</summary>
    public static JobState Pause(JobState state) => state with { IsPaused = true };

    /// <summary>
    /// Resumes the schedule from the next due time, which one of the job's processes computes. Runs that were due or interrupted
    /// during the pause are skipped.
    /// </summary>
    public static JobState Resume(JobState state, bool isRunning) =>
        state with { IsPaused = false, Next = null, Turn = isRunning ? state.Turn : null };

    /// <summary>Requests a manual run. Returns null if a run is already pending or in progress.</summary>
    public static JobState? RequestRun(JobState state, DateTimeOffset now) =>
        state.Turn is null ? state with { Turn = new(now, now, 0, 0) } : null;

    /// <summary>Returns the due times that no run covers yet, or null if there are none or the start deadline passed.</summary>
    public static JobTurn? FindDue(JobState state, JobSchedule? schedule, DateTimeOffset now)
    {
        if (state.IsPaused || state.Next is not { } first || first > now)
        {
            return null;
        }

        // The plan may have changed since the first due time was computed.
        var last = schedule?.LastBetween(first, now) ?? first;
        return now - last > state.Plan.StartWithin ? null : new(first, last, 1 + (schedule?.CountBetween(first, last) ?? 0), 0);
    }
}
