namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Each due time belongs to a run, a run finishes only when its work is complete, and the newest schedule takes effect.
/// </summary>
internal sealed class JobCheck(World world)
{
    private static readonly string StatePath = JobFiles.StateOf("report");
    private readonly HashSet<(DateTimeOffset Due, int Attempt)> _completed = [];
    private JobState? _state;
    private bool _hasRunSinceHealing;

    public void Completed(ScheduledRun run) => _completed.Add((run.Due, run.Attempt));

    public void Changed(DoozerEvent change)
    {
        if (change.Path != StatePath)
        {
            return;
        }

        var (before, after) = (_state, _state = JobState.Parse(change.Value.Span)!);
        if (before?.Turn is { } turn && after.Turn?.First != turn.First)
        {
            world.Count("job runs");
            _hasRunSinceHealing |= world.IsHealed;
            if (!_completed.Contains((turn.Due, turn.Attempt)) || after.Last?.Turn != turn)
            {
                world.Fail(
                    $"the run due at {turn.Due:mm:ss} was recorded as ended ({after.Last?.Error}), but its work is not complete");
            }
        }

        // A new schedule may drop a due time only if it takes effect before that time.
        var isDropped = before?.Plan != after.Plan && after.Next <= NextOf(after.Plan, before?.Next);
        if (before?.Next is { } next && after.Next > next && after.Turn?.First != next && !isDropped)
        {
            world.Fail($"the due time {next:mm:ss} belongs to no run");
        }

        if (before is { Turn: null } && after.Turn is { } begun && before.Plan == after.Plan
            && NextOf(after.Plan, begun.Due) != after.Next)
        {
            world.Fail($"the due times between {begun.Due:mm:ss} and {after.Next:mm:ss} belong to no run");
        }
    }

    public string? FindPending() => _state?.Plan.Cron != world.Deployment.Cron
        ? $"the job's schedule is '{_state?.Plan.Cron}' instead of '{world.Deployment.Cron}'"
        : _hasRunSinceHealing ? null : "no run of the job has completed";

    private static DateTimeOffset? NextOf(JobPlan plan, DateTimeOffset? moment) =>
        moment is null ? null : JobSchedule.Parse(plan.Cron, plan.Zone).After(moment.Value);
}
