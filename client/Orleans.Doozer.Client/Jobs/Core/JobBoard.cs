namespace Orleans.Doozer;

/// <summary>
/// What one process knows of its jobs, and what it does next. It decides by the store's time. Several processes look at the same jobs: each waits a little
/// before it begins one, drawn anew for each run, so that they seldom want the same and all get some.
/// </summary>
/// <param name="plans">The jobs of this process, by the names of their directories.</param>
/// <param name="random">Draws who comes first.</param>
/// <param name="application">What this program is called: another one may have a job of the same name. Null does not look for that.</param>
internal sealed class JobBoard(IReadOnlyDictionary<string, JobPlan> plans, Random random, string? application = null)
{
    /// <summary>The longest time that a process leaves a run to the others.</summary>
    public static readonly TimeSpan Courtesy = TimeSpan.FromMilliseconds(250);

    // Longer than the news of a write takes.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private readonly Dictionary<string, Job> _jobs = plans.ToDictionary(plan => plan.Key, plan => new Job(plan.Key, plan.Value));
    private DateTimeOffset _now;

    /// <summary>A file of some job was written.</summary>
    /// <param name="path">The file.</param>
    /// <param name="content">What is in it.</param>
    /// <param name="revision">The revision of the change.</param>
    /// <returns>Why this process can no longer run the job; null when it can.</returns>
    public string? See(string path, ReadOnlySpan<byte> content, long revision)
    {
        if (Find(path, revision) is not var (job, isState))
        {
            return null;
        }

        if (!isState)
        {
            job.IsClaimed = true;
            return null;
        }

        (job.State, job.Revision, job.Schedule) = (JobState.Parse(content), revision, null);
        try
        {
            job.Schedule = job.State?.Plan is { } plan ? plan == job.Plan ? job.OwnSchedule : JobSchedule.Parse(plan.Cron, plan.Zone) : null;
            return null;
        }
        catch (FormatException exception)
        {
            return exception.Message;
        }
    }

    /// <summary>A file of some job was deleted.</summary>
    public void SeeDeleted(string path, long revision)
    {
        if (Find(path, revision) is var (job, isState))
        {
            (job.State, job.Revision, job.IsClaimed) = isState ? (null, 0, job.IsClaimed) : (job.State, job.Revision, false);
        }
    }

    /// <summary>Nothing is decided about a job until its files are told.</summary>
    public void Expect()
    {
        foreach (var job in _jobs.Values)
        {
            (job.Awaited, job.AwaitedUntil) = (1, DateTimeOffset.MaxValue);
        }
    }

    /// <summary>All files of a job are told anew.</summary>
    public void Forget(string name)
    {
        var job = _jobs[name];
        (job.State, job.Revision, job.IsClaimed, job.IsNew, job.Awaited) = (null, 0, false, true, 0);
    }

    /// <summary>This process has written files of a job. It decides about that job again when it has seen them.</summary>
    /// <param name="name">The job.</param>
    /// <param name="revision">The revision of the last change.</param>
    /// <param name="now">The store's time.</param>
    public void Wrote(string name, long revision, DateTimeOffset now) => Await(_jobs[name], revision, now);

    /// <summary>Records a successful <see cref="JobStep.Save"/>. Unlike a run, it can have stored this process's plan.</summary>
    public void Saved(JobStep.Save step, long revision, DateTimeOffset now)
    {
        _jobs[step.Name].IsPlanned |= step.State.Plan == _jobs[step.Name].Plan;
        Wrote(step.Name, revision, now);
    }

    /// <summary>It could not write them: they are newer than what it has seen, or nobody knows what became of it.</summary>
    public void Refused(string name, DateTimeOffset now) => Await(_jobs[name], _jobs[name].Seen + 1, now);

    /// <summary>What to do now.</summary>
    /// <param name="now">The store's time.</param>
    /// <param name="hasPlace">Whether this process can run one more job.</param>
    public JobStep Next(DateTimeOffset now, bool hasPlace)
    {
        if (now + Patience < _now)
        {
            // The store's clock was ahead, and so is all that was counted from it.
            foreach (var job in _jobs.Values)
            {
                (job.IsNew, job.Awaited) = (true, 0);
            }
        }

        _now = now;
        Job? first = null;
        DateTimeOffset? until = null;
        foreach (var job in _jobs.Values)
        {
            if (job.Seen < job.Awaited && now < job.AwaitedUntil)
            {
                until = Earlier(until, job.AwaitedUntil);
                continue;
            }

            if ((!job.IsPlanned || job.State?.Next is null) && Announce(job, now) is { } step)
            {
                return step;
            }

            if (job.IsNew)
            {
                if (Rewind(job, now) is { } rewind)
                {
                    return rewind;
                }

                job.IsNew = false;
                job.Start = job is { IsClaimed: false, State: { } state, Schedule: { } schedule }
                    ? JobRules.FindStart(state, schedule, now) + (random.NextDouble() * Courtesy)
                    : null;
            }

            if (job.Start <= now)
            {
                first = hasPlace && !(first?.Start <= job.Start) ? job : first;
            }
            else
            {
                until = Earlier(until, job.Start);
            }
        }

        return first is null ? new JobStep.Rest(until) : Begin(first, now);
    }

    /// <summary>How late each job is that should have begun: nobody has a place for it, or its last run is not over.</summary>
    public IEnumerable<(string Name, TimeSpan Delay)> FindLate(DateTimeOffset now) =>
        from job in _jobs.Values
        where job.State is not null
        let due = JobRules.FindDue(job.State!, job.Schedule, now)
        where due is not null
        select (job.Name, now - due.First);

    /// <summary>The jobs whose last run failed, and why.</summary>
    public IEnumerable<(string Name, string Error)> FindFailed() =>
        from job in _jobs.Values let error = job.State?.Last?.Error where error is not null select (job.Name, error);

    /// <summary>The jobs that another application has too: either of the two takes each run.</summary>
    public IEnumerable<(string Name, string Application)> FindShared() =>
        from job in _jobs.Values
        let other = job.State?.Application
        where application is not null && other is not null && other != application
        select (job.Name, other);

    /// <summary>The jobs to which a process that started later gave another plan. That process may be gone: a version that was taken back leaves its plan behind.</summary>
    public IEnumerable<(string Name, JobPlan Plan)> FindReplanned() =>
        from job in _jobs.Values
        where job.IsPlanned && job.Seen >= job.Awaited && job.State is not null && job.State.Plan != job.Plan
        select (job.Name, job.State!.Plan);

    private (Job Job, bool IsState)? Find(string path, long revision)
    {
        if (JobFiles.Find(path) is not var (name, isState) || !_jobs.TryGetValue(name, out var job))
        {
            return null;
        }

        (job.Seen, job.IsNew, job.IsClockChecked) = (revision, true, false);
        return (job, isState);
    }

    private static JobStep Begin(Job job, DateTimeOffset now)
    {
        if (JobRules.FindStart(job.State!, job.Schedule!, now) == now)
        {
            return new JobStep.Run(job.Name, job.Revision, JobRules.Begin(job.State!, job.Schedule!, now));
        }

        // It has become too late for this run.
        job.IsNew = true;
        return new JobStep.Rest(now);
    }

    /// <summary>The plan of the process that started last counts for all. So each says its own once, and again when the store has forgotten the job.</summary>
    private JobStep.Save? Announce(Job job, DateTimeOffset now)
    {
        if (job.State is null)
        {
            return new(job.Name, job.Revision, JobRules.Create(job.Plan, job.OwnSchedule, now) with { Application = application }, null);
        }

        if (!job.IsPlanned && job.State.Plan != job.Plan)
        {
            return JobRules.Replace(job.State, job.Schedule, job.Plan, job.OwnSchedule, now) is { } state
                ? new(job.Name, job.Revision, state with { Application = application }, job.State.Plan)
                : null;
        }

        if (!job.IsPlanned && application is not null && job.State.Application != application)
        {
            // Only so does a program that runs already learn that another one has its job.
            return new(job.Name, job.Revision, job.State with { Application = application }, null);
        }

        job.IsPlanned = true;

        // Somebody has resumed it.
        return job.State.Next is null && job.Schedule?.After(now) is { } next ? new(job.Name, job.Revision, job.State with { Next = next }, null) : null;
    }

    /// <summary>Moves the next due time back after the store's clock was corrected. Due times that ran early run again.</summary>
    private static JobStep? Rewind(Job job, DateTimeOffset now)
    {
        if (job is not { State: { } state, Schedule: { } schedule } || !JobRules.IsScheduledAhead(state, schedule, now))
        {
            return null;
        }

        if (!job.IsClockChecked)
        {
            // The store's clock may have jumped forward instead. Only a time that was read after the state rules that out.
            job.IsClockChecked = true;
            return new JobStep.CheckClock();
        }

        return new JobStep.Save(job.Name, job.Revision, state with { Next = schedule.After(now) }, null) { RewoundFrom = state.Next };
    }

    private static DateTimeOffset? Earlier(DateTimeOffset? left, DateTimeOffset? right) => left < right || right is null ? left : right;

    private static void Await(Job job, long revision, DateTimeOffset now) => (job.Awaited, job.AwaitedUntil) = (revision, now + Patience);

    private sealed class Job(string name, JobPlan plan)
    {
        public string Name => name;

        public JobPlan Plan => plan;

        public JobSchedule OwnSchedule { get; } = JobSchedule.Parse(plan.Cron, plan.Zone);

        /// <summary>What the store has; null when there is nothing to be read.</summary>
        public JobState? State { get; set; }

        /// <summary>The revision of that file; 0 when there is none.</summary>
        public long Revision { get; set; }

        /// <summary>Of the plan in the store; null when that cannot be read here.</summary>
        public JobSchedule? Schedule { get; set; }

        /// <summary>Whether some process runs it.</summary>
        public bool IsClaimed { get; set; }

        /// <summary>Whether the store has got the plan of this process.</summary>
        public bool IsPlanned { get; set; }

        /// <summary>Whether its files have changed since its start was found out.</summary>
        public bool IsNew { get; set; } = true;

        /// <summary>Whether the store's time was requested after its files last changed.</summary>
        public bool IsClockChecked { get; set; }

        /// <summary>When this process begins it if no other one does; null: not by itself.</summary>
        public DateTimeOffset? Start { get; set; }

        /// <summary>The revision of its last change that this process knows.</summary>
        public long Seen { get; set; }

        /// <summary>Until it knows this one, it decides nothing about the job.</summary>
        public long Awaited { get; set; }

        /// <summary>But no longer than until then.</summary>
        public DateTimeOffset AwaitedUntil { get; set; }
    }
}

/// <summary>What a process does next for its jobs.</summary>
internal abstract record JobStep
{
    /// <summary>Nothing until then, or until a file changes; null: until a file changes.</summary>
    public sealed record Rest(DateTimeOffset? Until) : JobStep;

    /// <summary>Read the store's time before the next decision.</summary>
    public sealed record CheckClock : JobStep;

    /// <summary>Write a job's state, if it has this revision.</summary>
    /// <param name="Name">The job.</param>
    /// <param name="Revision">The revision that the state must have; 0: there is none.</param>
    /// <param name="State">The new one.</param>
    public abstract record Write(string Name, long Revision, JobState State) : JobStep;

    /// <summary>Only that.</summary>
    /// <param name="Name">The job.</param>
    /// <param name="Revision">The revision of its state.</param>
    /// <param name="State">The new one.</param>
    /// <param name="Replaced">The plan that was in force; null when there was none.</param>
    public sealed record Save(string Name, long Revision, JobState State, JobPlan? Replaced) : Write(Name, Revision, State)
    {
        /// <summary>The next due time that this write corrects, because it came from a clock that was ahead.</summary>
        public DateTimeOffset? RewoundFrom { get; init; }
    }

    /// <summary>Write the claim with it, if there is none; then run the job.</summary>
    public sealed record Run(string Name, long Revision, JobState State) : Write(Name, Revision, State);
}
