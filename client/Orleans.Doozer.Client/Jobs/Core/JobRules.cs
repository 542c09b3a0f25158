namespace Orleans.Doozer;

/// <summary>What may become of a job's state. Each due time is in exactly one turn, unless the job was paused or the run may not begin so late.</summary>
internal static class JobRules
{
    // The store's time never moves back by less than this; it pauses instead.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    /// <summary>A job that the store did not know. What was due before does not count.</summary>
    public static JobState Create(JobPlan plan, JobSchedule schedule, DateTimeOffset now) => new() { Plan = plan, Next = schedule.After(now) };

    /// <summary>Another plan comes into force. What is due by the old one stays to be done.</summary>
    /// <param name="state">What is in the store.</param>
    /// <param name="old">Its schedule; null when it cannot be read here.</param>
    /// <param name="plan">The new plan.</param>
    /// <param name="schedule">Its schedule.</param>
    /// <param name="now">The store's time.</param>
    /// <returns>Null while that has to wait: a run is not over, and the next one is due already.</returns>
    public static JobState? Replace(JobState state, JobSchedule? old, JobPlan plan, JobSchedule schedule, DateTimeOffset now)
    {
        var due = FindDue(state, old, now);
        return state.Turn is not null && due is not null ? null : state with { Plan = plan, Next = schedule.After(now), Turn = state.Turn ?? due };
    }

    /// <summary>
    /// Whether <see cref="JobState.Next"/> skips a due time that is still to come. That happens when it was computed while the
    /// store's clock was ahead.
    /// </summary>
    public static bool IsScheduledAhead(JobState state, JobSchedule schedule, DateTimeOffset now) =>
        state.Next > schedule.After(now + ClockTolerance);

    /// <summary>When a job that nobody runs may be begun; null: when somebody asks for it.</summary>
    public static DateTimeOffset? FindStart(JobState state, JobSchedule schedule, DateTimeOffset now) => state switch
    {
        { Turn: { } turn } when !state.IsPaused || turn.Attempt == 0 => now,
        { IsPaused: true } or { Next: null } => null,
        { Next: { } next } when next > now => next,
        _ => FindDue(state, schedule, now) is null ? schedule.After(now) : now,
    };

    /// <summary>A process begins the run that is to be done.</summary>
    public static JobState Begin(JobState state, JobSchedule schedule, DateTimeOffset now)
    {
        var turn = state.Turn ?? FindDue(state, schedule, now) ?? throw new InvalidOperationException("nothing is due");
        return state with { Turn = turn with { Attempt = turn.Attempt + 1 }, Next = state.Turn is null ? schedule.After(now) : state.Next };
    }

    /// <summary>It has done so.</summary>
    public static JobState End(JobState state, JobEnd end) => state with { Turn = null, Last = end };

    /// <summary>The job runs only when somebody asks for it.</summary>
    public static JobState Pause(JobState state) => state with { IsPaused = true };

    /// <summary>It runs by its plan again, from the next due time on, which a process finds out. What was due or broken off meanwhile is left out.</summary>
    public static JobState Resume(JobState state, bool isRunning) => state with { IsPaused = false, Next = null, Turn = isRunning ? state.Turn : null };

    /// <summary>Somebody asks for a run; null when there is one already.</summary>
    public static JobState? Ask(JobState state, DateTimeOffset now) => state.Turn is null ? state with { Turn = new(now, now, 0, 0) } : null;

    /// <summary>The due times that no run stands for yet; null when there are none, or it is too late for them.</summary>
    public static JobTurn? FindDue(JobState state, JobSchedule? schedule, DateTimeOffset now)
    {
        if (state.IsPaused || state.Next is not { } first || first > now)
        {
            return null;
        }

        // The plan may have changed since the first one.
        var last = schedule?.LastBetween(first, now) ?? first;
        return now - last > state.Plan.StartWithin ? null : new(first, last, 1 + (schedule?.CountBetween(first, last) ?? 0), 0);
    }
}
