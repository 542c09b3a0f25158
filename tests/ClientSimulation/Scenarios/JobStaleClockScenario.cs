namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Starts a process with a new schedule just before a due time that both schedules share. The reply with the store's time is
/// slow, so when the process stores its schedule, that due time has run but still seems to be in the future.
/// </summary>
internal sealed class JobStaleClockScenario(World world) : Scenario
{
    private static readonly TimeSpan ReplyDelay = TimeSpan.FromSeconds(2.5);

    public override void Start()
    {
        Launch(Schedule.EveryTenSeconds);

        // The process needs two round trips to read the store's time. The second starts 1 s before the due time.
        var untilDue = Schedule.EveryMinute.After(world.WallTime) - world.WallTime;
        world.Scheduler.After(untilDue - ReplyDelay - TimeSpan.FromSeconds(1), () =>
        {
            var machine = Launch(Schedule.EveryMinute).Machine;
            machine.ReplyDelay = ReplyDelay;
            world.Scheduler.After(ReplyDelay * 1.2, () => machine.ReplyDelay = TimeSpan.Zero);
        });
        world.Scheduler.After(untilDue + ReplyDelay, world.Heal);
    }

    private AppProcess Launch(Schedule schedule)
    {
        var process = JobUser.Launch(world);
        new JobUser(world, process, () => TimeSpan.FromMilliseconds(100)).Start([("a", schedule)]);
        world.Jobs.FinalPlan = schedule.Plan;
        return process;
    }
}
