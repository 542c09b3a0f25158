namespace Orleans.Doozer.ClientSimulation;

/// <summary>Spreads 300 runs of one job over three healthy processes, whose claims seldom conflict.</summary>
internal sealed class JobBalanceScenario(World world) : Scenario
{
    // The rate of conflicts depends on how soon a process sees another's claim. The limit applies to a local network.
    public override double LatencyFactor => 0.2;

    public override void Start()
    {
        for (var i = 0; i < 3; i++)
        {
            new JobUser(world, JobUser.Launch(world), () => TimeSpan.FromMilliseconds(100))
                .Start([("a", Schedule.EveryTenSeconds)]);
        }

        world.Scheduler.After(TimeSpan.FromMinutes(50), world.Heal);
    }

    public override void Verify() => world.Claims.VerifyBalance(leastRuns: 60, mostRuns: 160, mostConflicts: 30);
}
