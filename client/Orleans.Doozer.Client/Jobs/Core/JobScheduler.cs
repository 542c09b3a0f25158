namespace Orleans.Doozer;

/// <summary>
/// Tracks one process's view of its jobs and decides the next step, using the store's time. Several processes watch the same
/// jobs. Each adds a random delay to the start of each run, so that claims rarely conflict and the runs are spread among them.
/// </summary>
/// <param name="plans">This process's jobs, by directory name.</param>
/// <param name="random">The source of the start delays.</param>
/// <param name="application">
/// The application's name, used to detect another application's job of the same name. Null disables the check.
/// </param>
/// <param name="environment">The application's environment, used in the same way.</param>
internal sealed class JobScheduler(
    IReadOnlyDictionary<string, JobPlan> plans, Random random, string? application = null, string? environment = null)
{
    /// <summary>The maximum random delay before a process claims a run.</summary>
    public static readonly TimeSpan MaxJitter = TimeSpan.FromMilliseconds(250);

    // This is longer than a watch takes to deliver a write.
    private static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(5);
    private readonly Dictionary<string, Job> _jobs = plans.ToDictionary(plan => plan.Key, plan => new Job(plan.Key, plan.Value));
    private DateTimeOffset _now;

    /// <summary>Gets this process's application and environment, as <see cref="FindShared"/> describes those of others.</summary>
    public string Origin => Describe(application, environment);

    /// <summary>Applies a write to one of a job's files.</summary>
    /// <returns>The reason why this process can no longer run the job, or null if it can.</returns>
    public string? ApplyWrite(string path, ReadOnlySpan<byte> content, long revision)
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
        if (job is { State: { } state, LocalRun: { } run } && WasCanceled(state, run))
        {
            // An operator has canceled the run, and accepts that it may overlap with the next one.
            job.LocalRun = null;
        }

        try
        {
            if (job.State?.Plan is { } plan)
            {
                job.Schedule = plan == job.Plan ? job.OwnSchedule : JobSchedule.Parse(plan.Cron, plan.Zone);
            }

            return null;
        }
        catch (FormatException exception)
        {
            return exception.Message;
        }
    }

    /// <summary>Applies the deletion of one of a job's files.</summary>
    public void ApplyDelete(string path, long revision)
    {
        if (Find(path, revision) is var (job, isState))
        {
            (job.State, job.Revision, job.IsClaimed) = isState ? (null, 0, job.IsClaimed) : (job.State, job.Revision, false);
        }
    }

    /// <summary>Suspends decisions about each job until its files have been loaded.</summary>
    public void AwaitInitialState()
    {
        foreach (var job in _jobs.Values)
        {
            (job.AwaitedRevision, job.AwaitedUntil) = (1, DateTimeOffset.MaxValue);
        }
    }

    /// <summary>Clears a job's known state before a restarted watch delivers all of its files again.</summary>
    public void Reset(string name)
    {
        var job = _jobs[name];
        (job.State, job.Revision, job.IsClaimed, job.IsDirty, job.AwaitedRevision) = (null, 0, false, true, 0);
    }

    /// <summary>
    /// Records a write by this process, and suspends decisions about the job until the watch has delivered that revision.
    /// </summary>
    public void RecordWrite(string name, long revision, DateTimeOffset now) => AwaitRevision(_jobs[name], revision, now);

    /// <summary>Records a successful <see cref="JobStep.Save"/>. Unlike a run, it can have stored this process's plan.</summary>
    public void RecordSave(JobStep.Save step, long revision, DateTimeOffset now)
    {
        _jobs[step.Name].IsPlanStored |= step.State.Plan == _jobs[step.Name].Plan;
        RecordWrite(step.Name, revision, now);
    }

    /// <summary>Records that this process runs a job. It starts no second run beside it, even after losing the claim.</summary>
    public void RecordStart(JobStep.Run run) => _jobs[run.Name].LocalRun = run;

    /// <summary>Records that the application's code of a run has returned.</summary>
    public void RecordReturn(JobStep.Run run)
    {
        if (_jobs[run.Name].LocalRun == run)
        {
            _jobs[run.Name].LocalRun = null;
        }
    }

    /// <summary>Records a write that was rejected because the files have changed, or whose outcome is unknown.</summary>
    public void RecordRejection(string name, DateTimeOffset now) => AwaitRevision(_jobs[name], _jobs[name].SeenRevision + 1, now);

    /// <summary>Decides the next step.</summary>
    /// <param name="now">The store's time.</param>
    /// <param name="hasCapacity">Whether this process can run one more job.</param>
    public JobStep Next(DateTimeOffset now, bool hasCapacity)
    {
        if (now + WatchTimeout < _now)
        {
            // The store's clock was set back, so all times that were derived from it must be recomputed.
            foreach (var job in _jobs.Values)
            {
                (job.IsDirty, job.AwaitedRevision) = (true, 0);
            }
        }

        _now = now;
        Job? first = null;
        DateTimeOffset? until = null;
        foreach (var job in _jobs.Values)
        {
            if (job.SeenRevision < job.AwaitedRevision && now < job.AwaitedUntil)
            {
                until = Earlier(until, job.AwaitedUntil);
                continue;
            }

            if ((!job.IsPlanStored || job.State?.Next is null) && PublishPlan(job, now) is { } step)
            {
                return step;
            }

            if (job.IsDirty)
            {
                if (Rewind(job, now) is { } rewind)
                {
                    return rewind;
                }

                if (job is { IsClaimed: false, State: not null } && JobRules.CompleteAbandoned(job.State, now) is { } ended)
                {
                    return new JobStep.Save(job.Name, job.Revision, ended, null);
                }

                job.IsDirty = false;
                job.Start = job is { IsClaimed: false, State: { } state, Schedule: { } schedule }
                    ? JobRules.FindStart(state, schedule, now) + (random.NextDouble() * MaxJitter)
                    : null;
            }

            if (job.LocalRun is not null)
            {
                continue;
            }

            if (job.Start <= now)
            {
                first = hasCapacity && !(first?.Start <= job.Start) ? job : first;
            }
            else
            {
                until = Earlier(until, job.Start);
            }
        }

        return first is null ? new JobStep.Wait(until) : Begin(first, now);
    }

    /// <summary>Returns the delay of each overdue job: no process has capacity, or its previous run is unfinished.</summary>
    public IEnumerable<(string Name, TimeSpan Delay)> FindDelays(DateTimeOffset now) =>
        from job in _jobs.Values
        where job.State is not null
        let due = JobProblems.FindDueSince(job.State!, job.IsClaimed)
        where due <= now
        select (job.Name, now - due.Value);

    /// <summary>Returns the jobs that need attention, each with its problem as a predicate.</summary>
    public IEnumerable<(string Name, string Problem)> FindProblems(DateTimeOffset now) =>
        from job in _jobs.Values
        where job.State is not null
        let problem = JobProblems.Describe(job.State!, job.IsClaimed, now)
        where problem is not null
        select (job.Name, problem);

    /// <summary>
    /// Returns the jobs that another application or environment also registers. Each run happens in only one of the two.
    /// </summary>
    public IEnumerable<(string Name, string Application)> FindShared() =>
        from job in _jobs.Values
        where application is not null && job.State?.Application is not null && IsOfAnother(job.State)
        select (job.Name, Describe(job.State!.Application, job.State.Environment));

    /// <summary>
    /// Returns the jobs whose plan was replaced by a process that started later. That process may have exited: a deployment that
    /// is rolled back leaves its plan behind.
    /// </summary>
    public IEnumerable<(string Name, JobPlan Plan)> FindReplanned() =>
        from job in _jobs.Values
        where job.IsPlanStored && job.SeenRevision >= job.AwaitedRevision && job.State is not null && job.State.Plan != job.Plan
        select (job.Name, job.State!.Plan);

    private static bool WasCanceled(JobState state, JobStep.Run run) =>
        JobHistory.Of(state).Any(attempt => attempt.Outcome == JobAttempt.Canceled && attempt.Turn.IsSameRun(run.State.Turn));

    private static string Describe(string? application, string? environment) =>
        environment is null ? $"{application}" : $"{application} ({environment})";

    // .NET compares the names of environments without regard to case.
    private bool HasOwnEnvironment(JobState state) =>
        string.Equals(state.Environment, environment, StringComparison.OrdinalIgnoreCase);

    private bool IsOfAnother(JobState state) =>
        state.Application != application || (state.Environment is not null && !HasOwnEnvironment(state));

    private JobState Sign(JobState state) => state with { Application = application, Environment = environment };

    private (Job Job, bool IsState)? Find(string path, long revision)
    {
        if (JobFiles.Find(path) is not var (name, isState) || !_jobs.TryGetValue(name, out var job))
        {
            return null;
        }

        (job.SeenRevision, job.IsDirty, job.IsClockChecked) = (revision, true, false);
        return (job, isState);
    }

    private static JobStep Begin(Job job, DateTimeOffset now)
    {
        if (JobRules.FindStart(job.State!, job.Schedule!, now) == now)
        {
            return new JobStep.Run(job.Name, job.Revision, JobRules.Begin(job.State!, job.Schedule!, now));
        }

        // The run has missed its start deadline in the meantime.
        job.IsDirty = true;
        return new JobStep.Wait(now);
    }

    /// <summary>
    /// Returns the write, if any, that stores this process's plan. The plan of the process that started last applies to all, so
    /// each process stores its plan once, and again only if the job's state disappears.
    /// </summary>
    private JobStep.Save? PublishPlan(Job job, DateTimeOffset now)
    {
        if (job.State is null)
        {
            return new(job.Name, job.Revision, Sign(JobRules.Create(job.Plan, job.OwnSchedule, now)), null);
        }

        if (!job.IsPlanStored && job.State.Plan != job.Plan)
        {
            return JobRules.Replace(job.State, job.Schedule, job.Plan, job.OwnSchedule, now) is { } state
                ? new(job.Name, job.Revision, Sign(state), job.State.Plan)
                : null;
        }

        if (!job.IsPlanStored && application is not null && (IsOfAnother(job.State) || !HasOwnEnvironment(job.State)))
        {
            // This write is how an application that is already running learns that another one has the same job.
            return new(job.Name, job.Revision, Sign(job.State), null);
        }

        job.IsPlanStored = true;

        // Resuming a job clears its next due time, which is recomputed here.
        if (job.State.Next is not null || job.Schedule is not { } schedule)
        {
            return null;
        }

        var scheduled = job.State with { Next = JobRules.FindNext(job.State, schedule, now), UnattendedSince = null };
        return scheduled == job.State ? null : new(job.Name, job.Revision, scheduled, null);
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

        return new JobStep.Save(job.Name, job.Revision, state with { Next = schedule.After(now) }, null)
        {
            RewoundFrom = state.Next,
        };
    }

    private static DateTimeOffset? Earlier(DateTimeOffset? left, DateTimeOffset? right) =>
        left < right || right is null ? left : right;

    private static void AwaitRevision(Job job, long revision, DateTimeOffset now) =>
        (job.AwaitedRevision, job.AwaitedUntil) = (revision, now + WatchTimeout);

    private sealed class Job(string name, JobPlan plan)
    {
        public string Name => name;

        public JobPlan Plan => plan;

        public JobSchedule OwnSchedule { get; } = JobSchedule.Parse(plan.Cron, plan.Zone);

        /// <summary>The stored state, or null if it is missing or unreadable.</summary>
        public JobState? State { get; set; }

        /// <summary>The revision of the state file, or 0 if it does not exist.</summary>
        public long Revision { get; set; }

        /// <summary>The schedule of the stored plan, or null if this process cannot parse it.</summary>
        public JobSchedule? Schedule { get; set; }

        /// <summary>Whether any process is running the job.</summary>
        public bool IsClaimed { get; set; }

        /// <summary>The run whose code is executing in this process, or null.</summary>
        public JobStep.Run? LocalRun { get; set; }

        /// <summary>Whether this process's plan has been stored.</summary>
        public bool IsPlanStored { get; set; }

        /// <summary>Whether the job's files have changed since <see cref="Start"/> was computed.</summary>
        public bool IsDirty { get; set; } = true;

        /// <summary>Whether the store's time was requested after its files last changed.</summary>
        public bool IsClockChecked { get; set; }

        /// <summary>When this process starts a run unless another one does, or null if no start is scheduled.</summary>
        public DateTimeOffset? Start { get; set; }

        /// <summary>The revision of the latest change that the watch has delivered.</summary>
        public long SeenRevision { get; set; }

        /// <summary>The revision that the watch must deliver before the next decision about the job.</summary>
        public long AwaitedRevision { get; set; }

        /// <summary>The deadline of the wait for <see cref="AwaitedRevision"/>.</summary>
        public DateTimeOffset AwaitedUntil { get; set; }
    }
}

/// <summary>The next action that a process takes for its jobs.</summary>
internal abstract record JobStep
{
    /// <summary>Wait until a file changes or until the given time, if there is one.</summary>
    public sealed record Wait(DateTimeOffset? Until) : JobStep;

    /// <summary>Read the store's time before the next decision.</summary>
    public sealed record CheckClock : JobStep;

    /// <summary>Write a job's state if its file is at the given revision, where 0 means that it must not exist.</summary>
    public abstract record Write(string Name, long Revision, JobState State) : JobStep;

    /// <summary>
    /// Write the state without starting a run. <paramref name="Replaced"/> is the plan that the write replaces, if any.
    /// </summary>
    public sealed record Save(string Name, long Revision, JobState State, JobPlan? Replaced) : Write(Name, Revision, State)
    {
        /// <summary>The next due time that this write corrects, because it came from a clock that was ahead.</summary>
        public DateTimeOffset? RewoundFrom { get; init; }
    }

    /// <summary>Write the state and a claim, provided that there is no claim yet, and then run the job.</summary>
    public sealed record Run(string Name, long Revision, JobState State) : Write(Name, Revision, State)
    {
        /// <summary>The time limit that the claiming process applies.</summary>
        public TimeSpan? TimeLimit { get; init; }
    }
}
