namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Writes a watched file many times without faults, so that the node pushes most pages. There are no locks, so a lost page cannot
/// show as a blocked waiter first.
/// </summary>
internal sealed class BusyWatchScenario(World world) : Scenario
{
    private const string Path = "/data/x";
    private const int Writes = 50;
    private Task? _writing;

    public override int[] Histories => [1000];

    public override void Start()
    {
        var process = world.Launch(new());
        process.Repeat(() => new WatchUser(world, process).FollowAsync(Path), isEndless: true);
        world.Scheduler.After(TimeSpan.FromSeconds(5), () =>
        {
            _writing = world.GuardAsync(WriteAsync(process));
            world.Heal();
        });
    }

    public override string? FindPending() => _writing!.IsCompleted ? null : "the writes have not returned";

    private static async Task WriteAsync(AppProcess process)
    {
        for (var write = 0; write < Writes; write++)
        {
            await process.Client.SetAsync(Path, $"{write}", Revision.Clobber);
        }
    }
}
