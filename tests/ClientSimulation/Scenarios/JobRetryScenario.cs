namespace Orleans.Doozer.ClientSimulation;

/// <summary>Adds runs that fail and are retried, and an operator who cancels runs, to the faults of a failover.</summary>
internal sealed class JobRetryScenario(World world) : JobFailoverScenario(world)
{
    protected override TimeSpan Duration => TimeSpan.FromMinutes(6);

    // A minute has room for all retries. With ten seconds, the next run supersedes most of them.
    protected override Schedule[] Versions => [Schedule.EveryMinute, Schedule.EveryTenSeconds];

    public override void Start()
    {
        base.Start();
        var process = JobUser.Launch(World);
        process.Repeat(() => CancelAsync(process));
    }

    protected override JobUser CreateUser(AppProcess process) =>
        new(World, process, () => World.Seconds(0.01, World.Pick(1, 12))) { FailureRate = 0.7 };

    private async Task CancelAsync(AppProcess process)
    {
        await process.SleepAsync(World.Seconds(0, 20), process.Stopping);
        if (await process.Client.GetAsync(JobFiles.StateOf(World.Pick("a", "b"))) is { } file
            && JobRules.RequestCancellation(JobState.Parse(file.Value.Span)!, "operator") is { } state)
        {
            World.Retries.Operator = process.Machine.Name;
            await process.Client.If(file.Path).IsAt(file.Revision).Set(file.Path, state.Format()).CommitAsync();
        }
    }
}
