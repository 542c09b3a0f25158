namespace Orleans.Doozer.ClientSimulation;

/// <summary>Counts all requests that a semaphore's release causes, in a short and in a long queue.</summary>
internal sealed class SemaphoreCostScenario(World world) : Scenario
{
    private const int Places = 5;
    private const int Clients = 10;
    private const int Releases = 20;
    private const double MaxRatio = 1.5;

    public override int[] Histories => [10_000];

    public override void Start() => _ = world.GuardAsync(RunAsync());

    private async Task RunAsync()
    {
        var few = await CountRequestsAsync(waiters: 100);
        var many = await CountRequestsAsync(waiters: 1000);
        if (many > few * MaxRatio)
        {
            world.Fail(nameof(SemaphoreCostScenario), $"the cost grows with the queue, from {few} to {many} requests");
        }

        world.Heal();
    }

    private async Task<int> CountRequestsAsync(int waiters)
    {
        var target = LockTarget.Semaphore($"s{waiters}", Places);
        var processes = Enumerable.Range(0, Clients).Select(_ => world.Launch(new())).ToList();
        List<Task<IDoozerLock>> callers = [];
        for (var caller = 0; caller < Places + waiters; caller++)
        {
            callers.Add(processes[caller % Clients].Client.AcquireLockAsync(target));
            await processes[0].SleepAsync(TimeSpan.FromMilliseconds(1), default);
            if (caller < Places)
            {
                await callers[^1];
            }
        }

        await processes[0].SleepAsync(TimeSpan.FromSeconds(3), default);
        var before = processes.Sum(process => process.Machine.Requests);
        for (var release = 0; release < Releases; release++)
        {
            var holder = await Task.WhenAny(callers);
            callers.Remove(holder);
            await (await holder).DisposeAsync();
            await processes[0].SleepAsync(TimeSpan.FromMilliseconds(100), default);
        }

        var requests = processes.Sum(process => process.Machine.Requests) - before;
        world.Count($"requests for {Releases} releases with {waiters} waiters", requests);
        processes.ForEach(process => process.Stop(isGraceful: false));
        return requests;
    }
}
