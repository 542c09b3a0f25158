namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Each due time belongs to exactly one run, no run starts early, a run ends only when its work is complete, and the newest
/// schedule takes effect.
/// </summary>
internal sealed class JobCheck(World world)
{
    private readonly Dictionary<string, Job> _jobs = [];
    private readonly Dictionary<JobPlan, Schedule> _schedules = [];
    private readonly HashSet<(string Job, JobTurn Turn)> _completed = [];

    /// <summary>The plan that all jobs must have in the end, or null if the processes have different plans.</summary>
    public JobPlan? FinalPlan { get; set; }

    /// <summary>How far a client's estimate may be ahead of the store's time, because the nodes' clocks differ.</summary>
    public TimeSpan ClockTolerance { get; set; }

    public void Register(string name, Schedule schedule)
    {
        _jobs.TryAdd(name, new(name));
        _schedules[schedule.Plan] = schedule;
    }

    public void Completed(ScheduledRun run) => _completed.Add((run.Job, new(run.FirstDue, run.Due, run.Count, run.Attempt)));

    public bool HasCompleted(string job, JobTurn turn) => _completed.Contains((job, turn));

    public void Changed(DoozerEvent change)
    {
        if (JobFiles.Find(change.Path) is not (var name, IsState: true))
        {
            return;
        }

        var job = _jobs[name];
        var (before, after) = (job.State, JobState.Parse(change.Value.Span)!);
        var now = change.Time!.Value + ClockTolerance;
        job.State = after;
        if (before?.Turn is { } turn && after.Turn?.First != turn.First)
        {
            CheckEnd(job, turn, after.Last);
        }

        var uncovered = before?.Next;
        if (before is not null && after.Turn is { } begun && begun.First != before.Turn?.First && begun.Attempt <= 1)
        {
            CheckCoverage(job, before, begun, now);
            uncovered = _schedules[before.Plan].After(begun.Due);
        }

        if (before?.Plan != after.Plan)
        {
            CheckNewPlan(job, after, uncovered, now);
        }
        else if (after.Next != uncovered)
        {
            Fail(job, $"the next due time is {after.Next:s} instead of {uncovered:s}");
        }
    }

    public string? FindPending() => _jobs.Values.Select(FindPending).FirstOrDefault(pending => pending is not null);

    private string? FindPending(Job job)
    {
        if (FinalPlan is not null && job.State?.Plan != FinalPlan)
        {
            return $"job {job.Name} has the schedule {job.State?.Plan} instead of {FinalPlan}";
        }

        // Runs cover the due times in order, so such a run implies that all earlier due times have run.
        return job.State?.Last?.Turn.Due > world.HealedAt ? null : $"job {job.Name} has completed no run that was due since then";
    }

    private void CheckEnd(Job job, JobTurn turn, JobEnd? end)
    {
        world.Count("job runs");
        var isCanceled = end?.Error is not null && world.Retries.IsCanceled(job.Name);
        if (!(isCanceled || HasCompleted(job.Name, turn)) || end?.Turn != turn)
        {
            Fail(job, $"the run due at {turn.Due:s} was recorded as ended, but its work is not complete");
        }
    }

    /// <summary>Checks that a new run covers the next due times of the plan that was in effect, and only past ones.</summary>
    private void CheckCoverage(Job job, JobState before, JobTurn turn, DateTimeOffset now)
    {
        var schedule = _schedules[before.Plan];
        if (turn.First != before.Next)
        {
            Fail(job, $"a run starts with the due time {turn.First:s} instead of {before.Next:s}");
        }
        else if (turn.First <= job.CoveredUntil)
        {
            Fail(job, $"a run starts with the due time {turn.First:s}, but earlier runs covered up to {job.CoveredUntil:s}");
        }
        else if (!schedule.IsDueAt(turn.Due) || turn.Count != schedule.Count(turn.First, turn.Due))
        {
            Fail(job, $"{turn.Count} due times from {turn.First:s} to {turn.Due:s} do not match the schedule {before.Plan}");
        }
        else if (turn.Due > now)
        {
            Fail(job, $"the run due at {turn.Due:s} started {(turn.Due - now).TotalSeconds:0.000} s early");
        }

        job.CoveredUntil = turn.Due;
    }

    /// <summary>
    /// Checks that a plan took effect at one moment, which is not in the future and precedes the old plan's first uncovered due
    /// time. The new plan's next due time must be its first one after that moment.
    /// </summary>
    private void CheckNewPlan(Job job, JobState state, DateTimeOffset? uncovered, DateTimeOffset now)
    {
        var schedule = _schedules[state.Plan];
        if (state.Next is not { } next || !schedule.IsDueAt(next) || next > schedule.After(now))
        {
            Fail(job, $"the schedule {state.Plan} was stored at {now:s} with the next due time {state.Next:s}");
        }
        else if (uncovered is { } dropped && next > schedule.After(dropped.AddTicks(-1)))
        {
            Fail(job, $"the due time {dropped:s} belongs to no run");
        }
    }

    private void Fail(Job job, string violation) => world.Fail(nameof(JobCheck), $"job {job.Name}: {violation}");

    private sealed class Job(string name)
    {
        public string Name => name;

        public JobState? State { get; set; }

        /// <summary>The last due time that a run covers.</summary>
        public DateTimeOffset? CoveredUntil { get; set; }
    }
}
