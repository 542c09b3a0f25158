namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Partitions a lock's holder until its lease has expired. Before that, replies take longer than the 20% of the TTL that the
/// client leaves unused, so the holder is safe only if it counts from its requests.
/// </summary>
internal sealed class PartitionedHolderScenario(World world) : Scenario
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(10);

    // A renewal times out after 25% of the TTL.
    private static readonly TimeSpan ReplyDelay = Ttl * 0.24;

    public override void Start()
    {
        var process = world.Launch(new() { LeaseTime = Ttl, SilenceTimeout = TimeSpan.FromSeconds(3) });
        process.Repeat(new LockUser(world, process).LeadAsync, isEndless: true);
        world.Scheduler.After(TimeSpan.FromSeconds(6), () => process.Machine.ReplyDelay = ReplyDelay);
        world.Scheduler.After(world.Seconds(15, 25), () =>
        {
            world.Note($"partition {process.Machine.Name}");
            process.Machine.Partition(Ttl * 2);
            process.Machine.ReplyDelay = TimeSpan.Zero;
            world.Scheduler.After(Ttl * 2, world.Heal);
        });
    }
}
