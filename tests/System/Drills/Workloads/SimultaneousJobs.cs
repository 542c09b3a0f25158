namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Schedules many jobs for one moment. Each must run once, and the processes should rarely contend for a job.</summary>
internal sealed class SimultaneousJobs(int jobs) : Workload
{
    // The processes have this long to start and register their jobs.
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(20);

    public override async Task<string> FinishAsync()
    {
        var due = DateTimeOffset.UtcNow + Start + TimeSpan.FromMinutes(1);
        due = due.AddTicks(-(due.Ticks % TimeSpan.TicksPerMinute));
        var runners = Jobs.StartRunners(Cluster, plan => plan with { Jobs = jobs, Cron = $"{due.Minute} {due.Hour} * * *" });
        var runs = runners.SelectMany(runner => runner.Events(DrillEventKind.JobBegan));
        Run.Print($"{jobs} jobs are due at {due:T}");
        await Run.UntilAsync(() => runs.DistinctBy(run => run.Path).Count() == jobs, "all jobs ran", TimeSpan.FromMinutes(4));
        Run.Measure("last start after the due time", DateTimeOffset.UtcNow - due);

        // A duplicate run would start within this delay.
        await Hold.For(5)(Run);
        var refused = runners.Sum(runner => runner.Process.Log.AsSpan().Count(JobLoad.Refused));
        var summary = $"{runs.Count()} runs of {jobs} jobs, and {refused} times another process was faster";
        Require.That(runs.Count() == jobs && refused * 10 <= jobs, summary);
        var shares = runners.Select(runner => runner.Events(DrillEventKind.JobBegan).Count());
        return $"{summary}; by process: {string.Join(", ", shares)}";
    }
}
