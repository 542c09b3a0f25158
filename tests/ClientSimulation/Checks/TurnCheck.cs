namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Checks the jobs that an operator controls, whose runs follow no calendar. A pending run starts or completes, a paused job
/// starts only manual runs, a canceled run never starts again, and pausing or resuming drops no requested run and no retry.
/// </summary>
internal sealed class TurnCheck(World world)
{
    /// <summary>The file in which the operator's transaction names its command, before it writes the job's state.</summary>
    public const string Command = "/command";

    private readonly Dictionary<string, JobState?> _jobs = [];
    private string? _command;

    public void Register(string job) => _jobs.Add(job, null);

    public bool Covers(string job) => _jobs.ContainsKey(job);

    public void Changed(DoozerEvent change)
    {
        var command = _command;
        _command = change.Path == Command ? change.Text : null;
        if (JobFiles.Find(change.Path) is not (var name, IsState: true) || !_jobs.TryGetValue(name, out var before))
        {
            return;
        }

        var after = JobState.Parse(change.Value.Span)!;
        _jobs[name] = after;
        if (before is not null && FindViolation(name, before, after, command) is { } violation)
        {
            world.Fail(nameof(TurnCheck), $"job {name}: {violation}");
        }
    }

    public string? FindPending()
    {
        foreach (var (name, state) in _jobs)
        {
            if (state?.Turn is { } turn && turn.Due <= world.HealedAt)
            {
                return $"job {name}: the run due at {turn.Due:s} is still pending";
            }

            if (state?.Retry?.Turn is { Count: 0 } manual)
            {
                return $"job {name}: the retry of the manual run of {manual.Due:s} is still pending";
            }

            if (state is not { IsPaused: true } && !(state?.Last?.Turn.Due > world.HealedAt))
            {
                return $"job {name} has completed no run that was due since then";
            }
        }

        return null;
    }

    private string? FindViolation(string name, JobState before, JobState after, string? command)
    {
        if (command is "pause" or "resume" && before.Turn is null && after.Retry != before.Retry)
        {
            return $"'{command}' dropped a retry";
        }

        var isCanceled = before.Turn?.IsSameRun(before.Cancel?.Turn) == true;
        if (before.Turn is { } ended && !ended.IsSameRun(after.Turn))
        {
            world.Count("job runs");
            var isSkipped = before.IsPaused && ended.Count > 0;
            return isCanceled || isSkipped || world.Jobs.HasCompleted(name, ended) ? null : $"{ended} was dropped";
        }

        if (after.Turn is not { Attempt: > 0 } started || started == before.Turn)
        {
            return null;
        }

        if (isCanceled)
        {
            return $"{started} started after its cancellation";
        }

        return before.IsPaused && started.Count > 0 ? $"{started} started during a pause" : null;
    }
}
