namespace Orleans.Doozer.ClientSimulation;

/// <summary>Spreads 1,000 jobs with the same due time over three healthy processes, whose claims seldom conflict.</summary>
internal sealed class JobBurstScenario(World world) : Scenario
{
    private const int Jobs = 1000;
    private static readonly Schedule AtFour = Schedule.DailyInBerlin(4, 0);

    public override int[] Histories => [100_000];

    public override double LatencyFactor => 0.2;

    public override void Start()
    {
        for (var i = 0; i < 3; i++)
        {
            new JobUser(world, JobUser.Launch(world), () => TimeSpan.FromMilliseconds(50))
                .Start([.. Enumerable.Range(0, Jobs).Select(job => ($"job-{job}", AtFour))]);
        }

        world.Scheduler.After(TimeSpan.FromSeconds(30), () =>
        {
            // A waiting process notices the skipped time within 30 s.
            world.SkipTo(AtFour.After(world.WallTime) - TimeSpan.FromSeconds(35));
            world.Heal();
        });
    }

    public override void Verify()
    {
        if (world.Claims.Total != Jobs)
        {
            world.Fail(nameof(ClaimCheck), $"{Jobs} jobs had {world.Claims.Total} runs");
        }

        world.Claims.VerifyBalance(leastRuns: 200, mostRuns: 500, mostConflicts: 100);
    }
}
