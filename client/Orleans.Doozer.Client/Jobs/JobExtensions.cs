namespace Orleans.Doozer;

/// <summary>Triggers the jobs that applications register with <c>AddScheduledJob</c>.</summary>
public static class JobExtensions
{
    /// <summary>
    /// Runs a job now, in one of the processes that register it, and waits for the result of its last retry. If a run is
    /// already pending, this one follows it. The schedule does not change, and a paused job runs too.
    /// If this process is about to register the job, the call waits up to <c>RequestTimeout</c> for that.
    /// </summary>
    /// <param name="doozer">The client.</param>
    /// <param name="name">The job's name.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the run. The wait has no timeout, and survives outages.</param>
    /// <returns>The result. A job that fails causes no exception here.</returns>
    /// <exception cref="DoozerException">No process has registered the job, or its run was discarded.</exception>
    public static async Task<JobResult> RunJobAsync(
        this IDoozer doozer, string name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(doozer);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (OwnJob.Find(doozer, name) is { } own)
        {
            await own.WaitForRegistrationAsync(doozer, PathOf(name), cancellationToken).ConfigureAwait(false);
        }

        var run = await RequestAsync(doozer, name, cancellationToken).ConfigureAwait(false);
        JobState state = null!;
        await doozer.WaitUntilAsync(PathOf(name), HasEndedAsync, cancellationToken).ConfigureAwait(false);
        return JobResult.From(JobHistory.Of(state).FirstOrDefault(attempt => run.IsSameRun(attempt.Turn))
            ?? throw new DoozerTooLateException(
                $"the run of the job '{name}' has no result: an operator discarded it, or later runs displaced it from the "
                + "history; check with 'doozer jobs show'"));

        async Task<bool> HasEndedAsync()
        {
            (state, _) = await ReadAsync(doozer, name, cancellationToken).ConfigureAwait(false);
            return !run.IsSameRun(state.Turn ?? JobRules.FindRetry(state)?.Turn);
        }
    }

    private static async Task<JobTurn> RequestAsync(IDoozer doozer, string name, CancellationToken cancellationToken)
    {
        var path = PathOf(name);
        while (true)
        {
            var (state, revision) = await ReadAsync(doozer, name, cancellationToken).ConfigureAwait(false);
            var now = await doozer.GetTimeAsync(cancellationToken).ConfigureAwait(false);
            var history = JobHistory.Of(state);
            while (history.Any(attempt => attempt.Turn.Due == now))
            {
                // The time identifies the run, and the store's clock may not have moved since the previous one.
                now = now.AddTicks(1);
            }

            // A later claim changes the state, and fails the write.
            var isClaimed = state.Turn is not null && await IsClaimedAsync().ConfigureAwait(false);
            if (JobControl.Run(state, isClaimed, now) is not { } requested)
            {
                var isStopped = JobRules.IsStoppedByPause(state);
                var glob = isStopped ? JobFiles.AllOf(DoozerPath.Escape(name)) : path;
                await doozer.WaitUntilAsync(glob, () => HasChangedAsync(isStopped), cancellationToken).ConfigureAwait(false);
                continue;
            }

            var result = await doozer.If(path).IsAt(revision).Set(path, requested.Format())
                .CommitAsync(cancellationToken).ConfigureAwait(false);
            if (result.Succeeded)
            {
                return requested.Turn!;
            }
        }

        async Task<bool> IsClaimedAsync() =>
            (await doozer.StatAsync(JobFiles.ClaimOf(DoozerPath.Escape(name)), cancellationToken: cancellationToken)
                .ConfigureAwait(false)).Exists;

        async Task<bool> HasChangedAsync(bool wasStopped)
        {
            var (state, _) = await ReadAsync(doozer, name, cancellationToken).ConfigureAwait(false);
            if (state.Turn is null || JobRules.IsStoppedByPause(state) != wasStopped)
            {
                return true;
            }

            return wasStopped && !await IsClaimedAsync().ConfigureAwait(false);
        }
    }

    private static async Task<(JobState State, Revision Revision)> ReadAsync(
        IDoozer doozer, string name, CancellationToken cancellationToken)
    {
        var file = await doozer.GetAsync(PathOf(name), cancellationToken: cancellationToken).ConfigureAwait(false);
        if (file is null || JobState.Parse(file.Value.Span) is not { } state)
        {
            throw DoozerException.From(
                DoozerErrorCode.NoEntry,
                $"there is no job '{name}': a process registers its jobs shortly after it has started; check the name, or wait");
        }

        return (state, file.Revision);
    }

    private static string PathOf(string name) => JobFiles.StateOf(DoozerPath.Escape(name));
}
