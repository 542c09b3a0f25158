namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Runs nightly jobs under the faults of <see cref="JobFailoverScenario"/>, for six nights around the start (even seeds) or the
/// end (odd seeds) of daylight saving time. The hours in between are skipped, so a fault may last for hours of wall clock time.
/// </summary>
internal sealed class JobDaylightSavingScenario(World world) : JobFailoverScenario(world)
{
    // The jobs are due at these hours (UTC) in summer, in winter, or at the transition.
    private static readonly double[] Hours = [0.5, 1, 1.5, 2, 3];

    // A waiting process notices the skipped time within 30 s. A stop of 30 s at each of the five hours makes a night take 150 s.
    private static readonly TimeSpan Stop = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(10);

    public override DateTimeOffset Epoch =>
        World.Seed % 2 == 0 ? new(2026, 3, 26, 12, 0, 0, TimeSpan.Zero) : new(2026, 10, 22, 12, 0, 0, TimeSpan.Zero);

    public override TimeSpan ConvergenceLimit => TimeSpan.FromSeconds(300);

    protected override Schedule[] Versions => [Schedule.DailyInBerlin(2, 30), Schedule.DailyInBerlin(4, 0)];

    public override void Start()
    {
        base.Start();
        World.Scheduler.After(Stop, Skip);
    }

    private void Skip()
    {
        var today = new DateTimeOffset(World.WallTime.Date, TimeSpan.Zero);
        var next = Hours.Concat(Hours.Select(hour => hour + 24)).Select(today.AddHours).First(time => time > World.WallTime);
        World.SkipTo(next - Lead);
        World.Scheduler.After(Stop, Skip);
    }
}
