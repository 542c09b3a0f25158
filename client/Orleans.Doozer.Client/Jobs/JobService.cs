using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>Runs this process's jobs: feeds store changes to a <see cref="JobScheduler"/> and executes its decisions.</summary>
internal sealed partial class JobService(
    IDoozer doozer,
    IServiceScopeFactory scopes,
    IEnumerable<ScheduledJob> all,
    IOptions<ScheduledJobsOptions> options,
    IOptions<DoozerClientOptions> client,
    ILogger<JobService> logger,
    IHostApplicationLifetime? application = null,
    IHostEnvironment? environment = null,
    TimeProvider? clock = null,
    [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider? leaseClock = null)
    : BackgroundService, IClusterWorker
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    // This limits how long it takes to notice that the machine was suspended.
    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(30);
    private readonly TimeProvider _clock = clock ?? TimeProvider.System;
    private readonly TimeProvider _leaseClock = leaseClock ?? clock ?? TimeProvider.System;
    private readonly Dictionary<string, ScheduledJob> _jobs = all.ToDictionary(job => job.Directory);

    // These updates are applied to the scheduler before each decision.
    private readonly Channel<Action> _updates = Channel.CreateUnbounded<Action>(new() { SingleReader = true });
    private readonly HashSet<Task> _runs = [];

    // The seed only has to differ between processes. Taking it from the clock makes a run in virtual time repeatable.
    private readonly JobScheduler _scheduler = new(
        all.ToDictionary(job => job.Directory, job => job.Plan),
        new Random((clock ?? TimeProvider.System).GetTimestamp().GetHashCode()),
        environment?.ApplicationName,
        environment?.EnvironmentName);
    private readonly StoreClock _storeClock = new(doozer.GetTimeAsync, clock ?? TimeProvider.System);
    private readonly WriteProbe _probe = new(doozer, [.. all.SelectMany(WritesOf)], clock ?? TimeProvider.System);
    private readonly HashSet<(string Name, string Other)> _loggedShared = [];
    private readonly HashSet<(string Name, JobPlan Plan)> _loggedReplanned = [];
    private readonly StallMonitor _stalls = new(clock ?? TimeProvider.System, logger);
    private readonly StallMonitor _startup =
        new(clock ?? TimeProvider.System, _ => LogStartOverdue(logger, StallMonitor.WorkLimit.TotalSeconds));

    private readonly Lock _lock = new();
    private int _running;

    /// <summary>Returns the jobs that need attention, each with its problem as a predicate.</summary>
    public IReadOnlyList<(string Job, string Problem)> FindProblems()
    {
        lock (_lock)
        {
            return [.. _scheduler.FindProblems(_storeClock.Now).Select(job => (_jobs[job.Name].Name, job.Problem))];
        }
    }

    /// <summary>Returns the jobs that are overdue, with their delays.</summary>
    public IReadOnlyList<(string Job, TimeSpan Delay)> FindDelays()
    {
        lock (_lock)
        {
            return [.. _scheduler.FindDelays(_storeClock.Now).Select(job => (_jobs[job.Name].Name, job.Delay))];
        }
    }

    /// <summary>Returns the jobs whose stored schedule differs from the one that this process registered.</summary>
    public IReadOnlyList<(string Job, JobPlan Plan)> FindReplanned()
    {
        lock (_lock)
        {
            return [.. _scheduler.FindReplanned().Select(job => (_jobs[job.Name].Name, job.Plan))];
        }
    }

    public async Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        if (await _probe.FindProblemAsync(cancellationToken).ConfigureAwait(false) is { } problem)
        {
            return $"a job cannot run in this process: {problem}";
        }

        return _startup.Describe() ?? _stalls.Describe();
    }

    public override Task StartAsync(CancellationToken cancellationToken) =>
        BackgroundWork.Run(() => base.StartAsync(cancellationToken));

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // A stopping application starts no new run.
        using var shutdown = CancellationTokenSource.CreateLinkedTokenSource(
            stoppingToken, application?.ApplicationStopping ?? default);

        // A process that is still migrating its database, or that fails to start, must not use up a run or change a schedule.
        if (!await ApplicationStart.WaitAsync(application, _startup, "no job can start", shutdown.Token).ConfigureAwait(false))
        {
            return;
        }

        Post(_scheduler.AwaitInitialState);
        var following = Task.WhenAll(_jobs.Keys.Select(name => FollowAsync(name, shutdown.Token)));
        using var meter = new JobMeter(FindDelays);
        while (!shutdown.IsCancellationRequested)
        {
            try
            {
                await WorkAsync(meter, shutdown.Token).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException
                || (exception is OperationCanceledException && shutdown.IsCancellationRequested))
            {
                // The client logs the outage itself.
            }
            catch (DoozerException exception)
            {
                LogCannotWork(exception.Message);
                await Task.Delay(RetryDelay, _clock, shutdown.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await following.ConfigureAwait(false);
        await Task.WhenAll(_runs).ConfigureAwait(false);
    }

    private static DoozerWrite[] WritesOf(ScheduledJob job) =>
        [new(WriteKind.Set, JobFiles.ClaimOf(job.Directory)), new(WriteKind.Set, JobFiles.StateOf(job.Directory))];

    /// <summary>Watches a job's files and passes their changes to the scheduler.</summary>
    private async Task FollowAsync(string name, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var isFirst = true;
                await foreach (var files in doozer.FollowAsync(JobFiles.AllOf(name), stop).ConfigureAwait(false))
                {
                    var isNew = isFirst;
                    isFirst = false;
                    Post(() => ApplyChanges(name, files.Changes, isNew));
                }
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (DoozerException exception)
            {
                LogCannotRun(_jobs[name].Name, exception.Message);
                await Task.Delay(RetryDelay, _clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private void ApplyChanges(string name, IReadOnlyList<DoozerEvent> changes, bool isNew)
    {
        if (isNew)
        {
            _scheduler.Reset(name);
        }

        foreach (var change in changes)
        {
            _storeClock.Observe(change.Time);
            if (change.Kind == DoozerEventKind.Delete)
            {
                _scheduler.ApplyDelete(change.Path, change.Revision.Value);
            }
            else if (_scheduler.ApplyWrite(change.Path, change.Value.Span, change.Revision.Value) is { } problem)
            {
                LogCannotRead(change.Path, problem);
            }

            // The next change may already replace the other application's name.
            foreach (var (shared, other) in _scheduler.FindShared().Where(_loggedShared.Add))
            {
                LogShared(_jobs[shared].Name, _scheduler.Origin, other);
            }
        }

        foreach (var (job, plan) in _scheduler.FindReplanned().Where(_loggedReplanned.Add))
        {
            LogReplanned(_jobs[job].Name, plan, _jobs[job].Plan);
        }
    }

    private async Task WorkAsync(JobMeter meter, CancellationToken stop)
    {
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            var (step, now) = Decide();
            if (_storeClock.IsTooOldFor(step))
            {
                await _storeClock.SyncAsync(stop).ConfigureAwait(false);
                continue;
            }

            if (step is JobStep.Write write)
            {
                // The write counts as rejected until the response shows that it succeeded.
                Post(() => _scheduler.RecordRejection(write.Name, now));
                await WriteAsync(write, meter, stop).ConfigureAwait(false);
            }
            else if (step is JobStep.Wait wait)
            {
                await WaitForUpdateAsync(wait.Until - now, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task WriteAsync(JobStep.Write write, JobMeter meter, CancellationToken stop)
    {
        try
        {
            var writing = write is JobStep.Run run ? ClaimAndRunAsync(run, meter, stop) : SaveAsync((JobStep.Save)write, stop);
            await writing.ConfigureAwait(false);
        }
        catch (DoozerException exception) when (exception is not (DoozerUnavailableException or DoozerOutcomeUnknownException))
        {
            // The scheduler suspends only this job, so a job that is denied does not delay the others.
            LogCannotRun(_jobs[write.Name].Name, exception.Message);
        }
    }

    private (JobStep Step, DateTimeOffset Now) Decide()
    {
        lock (_lock)
        {
            while (_updates.Reader.TryRead(out var update))
            {
                update();
            }

            var now = _storeClock.Now;
            return (_scheduler.Next(now, _running < options.Value.RunsAtOnce), now);
        }
    }

    /// <summary>Waits until an update arrives, for at most <paramref name="time"/>.</summary>
    private async Task WaitForUpdateAsync(TimeSpan? time, CancellationToken stop)
    {
        var delay = time < MaxIdleTime ? TimeSpan.FromMilliseconds(Math.Ceiling(time.Value.TotalMilliseconds)) : MaxIdleTime;
        using var alarm = new CancellationTokenSource(delay, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(alarm.Token, stop);
        await ((Task)_updates.Reader.WaitToReadAsync(either.Token).AsTask())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SaveAsync(JobStep.Save step, CancellationToken stop)
    {
        var path = JobFiles.StateOf(step.Name);
        var result = await doozer.If(path).IsAt(new(step.Revision))
            .Set(path, step.State.Format())
            .CommitAsync(stop).ConfigureAwait(false);
        if (result.Succeeded)
        {
            Post(() => _scheduler.RecordSave(step, result.Revision.Value, _storeClock.Now));
            if (step.Replaced is { } old)
            {
                LogReplaced(_jobs[step.Name].Name, old, step.State.Plan);
            }

            if (step.RewoundFrom is { } ahead)
            {
                LogRewound(_jobs[step.Name].Name, step.State.Next, ahead);
            }
        }
    }

    /// <summary>Claims and starts a run, unless another process has claimed it.</summary>
    private async Task ClaimAndRunAsync(JobStep.Run step, JobMeter meter, CancellationToken stop)
    {
        // A shutdown waits briefly for the response, so that the claim can be released. Otherwise the other processes would have
        // to wait for its lease to expire.
        using var timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _leaseClock);
        var registration = stop.UnsafeRegister(
            static source => ((CancellationTokenSource)source!).CancelAfter(ReleaseTimeout.Duration), timeout);
        await using var _ = registration.ConfigureAwait(false);
        step = step with { TimeLimit = _jobs[step.Name].TimeLimit };
        var claim = await JobClaim
            .TryAcquireAsync(
                    doozer, step, _storeClock.Now, client.Value.LeaseTime, client.Value.Owner, _leaseClock, timeout.Token)
            .ConfigureAwait(false);
        if (claim is null)
        {
            LogRefused(_jobs[step.Name].Name);
            return;
        }

        Post(() =>
        {
            _running++;
            _scheduler.RecordStart(step);
            _scheduler.RecordWrite(step.Name, claim.Revision.Value, _storeClock.Now);
        });
        _runs.RemoveWhere(run => run.IsCompleted);
        _runs.Add(RunAsync(step, claim, meter, stop));
    }

    private async Task RunAsync(JobStep.Run step, JobClaim claim, JobMeter meter, CancellationToken stop)
    {
        // A job that blocks before its first await must not delay the other jobs.
        await Task.Yield();
        var job = _jobs[step.Name];
        await using (claim.ConfigureAwait(false))
        {
            var run = new JobRun(job, claim, scopes, _storeClock, _clock, meter, _stalls, logger);
            await run.RunAsync(stop).ConfigureAwait(false);
        }

        Post(() =>
        {
            _running--;
            _scheduler.RecordReturn(step);
            _scheduler.RecordWrite(job.Directory, claim.Revision.Value, _storeClock.Now);
        });
    }

    private void Post(Action update) => _updates.Writer.TryWrite(update);

    [LoggerMessage(1, LogLevel.Warning, "This process cannot run its jobs; retrying: {Reason}")]
    private partial void LogCannotWork(string reason);

    [LoggerMessage(10, LogLevel.Warning, "This process cannot run the job '{Job}'; retrying: {Reason}")]
    private partial void LogCannotRun(string job, string reason);

    [LoggerMessage(2, LogLevel.Warning, "Cannot read {Path}, so only other processes run this job: {Reason}")]
    private partial void LogCannotRead(string path, string reason);

    [LoggerMessage(3, LogLevel.Information, "The schedule of the job '{Job}' changed from {Old} to {New} for all processes.")]
    private partial void LogReplaced(string job, JobPlan old, JobPlan @new);

    [LoggerMessage(6, LogLevel.Warning,
        "The job '{Job}' has the schedule {New} instead of {Own}, because a process that started later changed it. The change "
        + "outlives that process; restart this one to revert it.")]
    private partial void LogReplanned(string job, JobPlan @new, JobPlan own);

    [LoggerMessage(5, LogLevel.Warning,
        "The applications {Own} and {Other} both have a job '{Job}', so each run happens in only one of them. Give the job a "
        + "different name in each, unless both do the same work.")]
    private partial void LogShared(string job, string own, string other);

    [LoggerMessage(7, LogLevel.Warning,
        "The cluster's clock was set back, so the job '{Job}' is next due at {Next} instead of {Old}. "
        + "Due times that ran early run again.")]
    private partial void LogRewound(string job, DateTimeOffset? next, DateTimeOffset old);

    [LoggerMessage(9, LogLevel.Warning,
        "No job runs in this process, because the application has not finished starting after {Seconds} s. Check for a hosted "
        + "service whose StartAsync does not return.")]
    private static partial void LogStartOverdue(ILogger logger, double seconds);

    [LoggerMessage(4, LogLevel.Debug, "Another process claimed the job '{Job}' first.")]
    private partial void LogRefused(string job);
}
