namespace Orleans.Doozer.TestingHost;

/// <content>The store's clock, and the jobs that follow it.</content>
public sealed partial class DoozerTestStore
{
    private int _hasUnannouncedTime;

    /// <summary>Gets the store's wall clock, which an application may share. Its timers run in real time.</summary>
    public TimeProvider Clock => Replicas.Clock;

    /// <summary>
    /// Advances the store's wall clock, so that jobs, their retries and scheduled events become due, and expiring files are
    /// deleted. Elections, leases, timeouts and Orleans' reminders are unaffected. Call <see cref="WaitForJobAsync"/> first,
    /// because a job ignores times before its registration.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is negative, or leads beyond the year 9998.</exception>
    public Task AdvanceTimeAsync(TimeSpan time, CancellationToken cancellationToken = default)
    {
        ThrowIfDisposed();
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(time, TestClock.Latest - Clock.GetUtcNow());
        Replicas.Clock.Advance(time);
        Volatile.Write(ref _hasUnannouncedTime, 1);
        return AnnounceTimeAsync(cancellationToken);
    }

    /// <summary>Waits until an application has registered a job, and no run of it is due or in progress.</summary>
    /// <returns>The job's last ten attempts in all processes, oldest first.</returns>
    public async Task<IReadOnlyList<JobResult>> WaitForJobAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var path = JobFiles.StateOf(DoozerPath.Escape(name));
        JobState? state = null;
        await WaitAsync(
            () =>
            {
                state = View?.GetEntry(path) is { } file ? JobState.Parse(file.Value.Span) : null;
                return state is not null && IsIdle(state, Clock.GetUtcNow());
            },
            () => state switch
            {
                null => $"the job '{name}' is not registered; check its name, and start the application",
                { Started: not null } => $"the job '{name}' is still running; shorten it, or raise StartTimeout",
                _ => $"the job '{name}' is due, but has not started; check that the application runs and reaches a quorum",
            },
            cancellationToken);
        return [.. JobHistory.Of(state!).Reverse().Select(JobResult.From)];
    }

    private static bool IsIdle(JobState state, DateTimeOffset now)
    {
        var start = JobRules.FindStart(state, JobSchedule.Parse(state.Plan.Cron, state.Plan.Zone), now);
        return state.Turn is null && (start is null || start > now);
    }

    /// <summary>Rewrites each job's state and each provider's next scheduled batch. Applications watch those files.</summary>
    /// <remarks>It then waits until the leader has deleted the files that have expired.</remarks>
    internal async Task AnnounceTimeAsync(CancellationToken cancellationToken)
    {
        if (!Replicas.HasQuorum || Interlocked.Exchange(ref _hasUnannouncedTime, 0) == 0)
        {
            return;
        }

        // This write follows all that have an earlier time, so a write that wins a race below has the new time too.
        var advancedMs = Clock.GetUtcNow().ToUnixTimeMilliseconds();
        while ((await Client.GetTimeAsync(cancellationToken)).ToUnixTimeMilliseconds() < advancedMs)
        {
            // The leader accepts a jump of its clock only when the other voters have reported theirs.
        }

        await foreach (var file in Client.WalkAsync(JobFiles.StateOf("*"), cancellationToken: cancellationToken))
        {
            await Client.If(file.Path).IsAt(file.Revision).Set(file.Path, file.Value).CommitAsync(cancellationToken);
        }

        await AnnounceTimeToStreamsAsync(cancellationToken);
        var nowMs = Clock.GetUtcNow().ToUnixTimeMilliseconds();
        await WaitAsync(
            () => View is { } view && !view.Walk(Glob.Everything).Any(file => HasExpired(view.LeaseOf(file.Path), nowMs)),
            () => "the expired files were not deleted; check that the store has a quorum",
            cancellationToken);
    }

    private static bool HasExpired(LeaseId lease, long nowMs) => Expiry.Contains(lease) && Expiry.TimeOf(lease) <= nowMs;
}
