namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// A failed run is retried after its backoff, up to its limit, unless it is canceled or superseded. A canceled run stops, and
/// never starts again. The check uses only the fields of a job's state that all versions have, and the operator's writes.
/// </summary>
internal sealed class RetryCheck(World world)
{
    public const int MaxRetries = 2;
    public static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(3);

    // The clients' estimates of the store's time lag by up to the delay of a reply.
    private static readonly TimeSpan StartTolerance = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan StopTolerance = TimeSpan.FromSeconds(4);
    private readonly Dictionary<string, Run> _runs = [];

    /// <summary>The author whose writes cancel a job's latest run.</summary>
    public string? Operator { get; set; }

    public bool IsCanceled(string job) => _runs[job].CanceledAt is not null;

    public void Stopped(ScheduledRun work, AppProcess process, bool sawCancellation)
    {
        var run = _runs[work.Job];
        if (!sawCancellation && run.Turn.First == work.FirstDue && run.CanceledAt is { } at
            && world.Now - at > StopTolerance && IsHealthySince(process, at))
        {
            Fail(work.Job, "ignored its cancellation");
        }
    }

    public void Changed(DoozerEvent change)
    {
        if (JobFiles.Find(change.Path) is not (var name, IsState: true))
        {
            return;
        }

        var state = JobState.Parse(change.Value.Span)!;
        var run = _runs.GetValueOrDefault(name);
        if (Operator is not null && change.Author == Operator)
        {
            world.Count("cancellations");
            run!.CanceledAt ??= world.Now;
            run.RetryAt = null;
        }
        else if (state.Turn is { } turn && turn.First != run?.Turn.First)
        {
            CheckSuperseded(name, run, turn);
            _runs[name] = new(turn);
        }
        else if (state.Turn is { } attempt && attempt != run!.Turn)
        {
            CheckAttempt(name, run, change.Time!.Value);
            run.Turn = attempt;
            run.EndedAt = null;
            run.RetryAt = null;
        }
        else if (state.Turn is null && run is { EndedAt: null })
        {
            RecordEnd(run, state);
        }
    }

    private void RecordEnd(Run run, JobState state)
    {
        run.EndedAt = world.Now;
        var at = state.Last!.Ended + (FirstDelay * (1 << run.Retries));
        if (state.Last.Error is not null && run.CanceledAt is null && run.Retries < MaxRetries && at < state.Next)
        {
            run.RetryAt = at;
            run.Witnesses = world.Processes.FindAll(process => process.Machine.Name != Operator);
        }
    }

    private void CheckAttempt(string name, Run run, DateTimeOffset now)
    {
        if (run.CanceledAt is not null)
        {
            Fail(name, "started again after its cancellation");
        }

        if (run.EndedAt is null)
        {
            return;
        }

        world.Count("retries");
        run.Retries++;
        if (run.RetryAt is null)
        {
            Fail(name, "was retried although no retry was left");
        }
        else if (now < run.RetryAt)
        {
            Fail(name, "was retried before its backoff");
        }
    }

    private void CheckSuperseded(string name, Run? run, JobTurn next)
    {
        if (run is { EndedAt: { } ended } && next.First - run.RetryAt > StartTolerance && world.Now - ended > StartTolerance
            && run.Witnesses.Exists(process => IsHealthySince(process, ended)))
        {
            Fail(name, "was not retried");
        }
    }

    private bool IsHealthySince(AppProcess process, TimeSpan time) =>
        process.Machine.LastFault < time && world.LastClusterFault < time;

    private void Fail(string name, string violation) =>
        world.Fail(nameof(RetryCheck), $"job {name}: the run due at {_runs[name].Turn.Due:s} {violation}");

    private sealed class Run(JobTurn turn)
    {
        public JobTurn Turn { get; set; } = turn;

        public int Retries { get; set; }

        public TimeSpan? EndedAt { get; set; }

        public TimeSpan? CanceledAt { get; set; }

        public DateTimeOffset? RetryAt { get; set; }

        /// <summary>The processes that existed when the retry was planned.</summary>
        public List<AppProcess> Witnesses { get; set; } = [];
    }
}
