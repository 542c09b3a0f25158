namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Runs a job every second in three processes. Each second must belong to one run, and a run may be repeated only after a fault
/// in its process or in the cluster.
/// </summary>
internal sealed class Jobs : Workload
{
    private const int Processes = 3;
    private List<Member> _runners = [];

    /// <summary>Starts the processes that run the <see cref="JobLoad"/>.</summary>
    public static List<Member> StartRunners(DrillCluster cluster, Func<NodePlan, NodePlan> configure)
    {
        List<Member> runners = [.. Enumerable.Range(0, Processes)
            .Select(_ => cluster.AddClient(plan => configure(plan with { Loads = Loads.Jobs })))];
        runners.ForEach(runner => runner.Start());
        return runners;
    }

    public override Task StartAsync()
    {
        _runners = StartRunners(Cluster, plan => plan);
        return WaitForRunAsync();
    }

    public override async Task CheckRoundAsync()
    {
        await WaitForRunAsync();
        Run.Print($"  {CheckRuns()}");
    }

    public override async Task<string> FinishAsync()
    {
        // The check omits the latest runs, so further ones must follow those of the last fault.
        var goal = ListRuns().Count() + Processes;
        await Run.UntilAsync(() => ListRuns().Count() > goal, "the job keeps running");
        return CheckRuns();
    }

    private Task<TimeSpan> WaitForRunAsync()
    {
        var before = ListRuns().Count();
        return Run.UntilAsync(() => ListRuns().Count() > before, "a process runs the job");
    }

    private IEnumerable<JobRun> ListRuns() =>
        from runner in _runners
        from began in runner.Events(DrillEventKind.JobBegan)
        let numbers = began.Numbers
        orderby numbers[0]
        select new JobRun(runner, First: numbers[1], Due: numbers[2], Count: numbers[3], Attempt: numbers[4], began.Time);

    /// <summary>Checks all runs except the latest, which may not have been reported yet.</summary>
    private string CheckRuns()
    {
        var runs = ListRuns().SkipLast(Processes).ToList();
        var repeated = 0;
        foreach (var (last, next) in runs.Zip(runs.Skip(1)))
        {
            if (next.First == last.First && next.Due == last.Due)
            {
                repeated++;
                var hadFault = Run.Rounds.Any(
                    round => Cluster.Storage.Append(last.By).Any(member => round.Affects(member, last.Began, next.Began)));
                Require.That(next.Attempt > last.Attempt && hadFault, $"a run was repeated without a fault: {last}, {next}");
            }
            else
            {
                Require.That(
                    next.First == last.Due + 1 && next.Due - next.First + 1 == next.Count,
                    $"some due times belong to no run, or to two: {last}, {next}");
            }
        }

        var shares = string.Join(", ", runs.CountBy(run => run.By).Select(share => share.Value));
        return $"{runs.Count} runs cover each second once, and {repeated} were repeated; by process: {shares}";
    }

    private sealed record JobRun(Member By, long First, long Due, long Count, long Attempt, long Began);
}
