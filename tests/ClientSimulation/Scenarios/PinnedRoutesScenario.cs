namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Two nodes crash and return, which pins all of a client's keys to the third. Every fourth seed repeats that until there have
/// been more restarts than keys. Then the last survivor hangs, and 1,000 concurrent calls must move on.
/// </summary>
internal sealed class PinnedRoutesScenario(World world) : Scenario
{
    private const int ConcurrentCalls = 1000;
    private static readonly TimeSpan FailoverLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SpreadLimit = TimeSpan.FromSeconds(12);
    private Machine _machine = null!;
    private PinnedTransport _transport = null!;

    public override int[] Histories => [1000];

    public override void Start() => _ = world.GuardAsync(RunAsync());

    private async Task RunAsync()
    {
        var options = new DoozerClientOptions { Owner = "app", Author = "app" };
        _machine = new(world, "app");
        _transport = new(world, _machine, options.FrontDoors, isRoutingSilo: world.Chance(0.5));
        await using var client = new DoozerClient(_ => _transport, options, new ClusterConnection(), _machine, null, null);
        await ReadAsync(client, TimeSpan.FromSeconds(4));

        var survivor = world.Pick<Node>(world.Nodes);
        var earlierRestarts = world.Seed % 4 == 0 ? options.FrontDoors + _transport.SpareKeys : 0;
        for (var restarts = 0; restarts < earlierRestarts; restarts += 2)
        {
            await RestartOthersAsync(client, survivor);
            await ReadAsync(client, SpreadLimit);
            await CheckSpreadAsync(client);
            survivor = world.Pick<Node>([.. world.Nodes.Except([survivor])]);
        }

        // An idle client cannot notice that the nodes have returned, so it must find them during the hang.
        await RestartOthersAsync(client, survivor);
        await (world.Chance(0.3) ? Task.Delay(SpreadLimit, _machine) : ReadAsync(client, SpreadLimit));
        await HangAsync(client, survivor);
        world.Count("spare keys", _transport.SpentKeys);
        world.Heal();
    }

    private async Task RestartOthersAsync(DoozerClient client, Node survivor)
    {
        world.Note($"all nodes but {survivor.Id} crash");
        var others = Array.FindAll(world.Nodes, node => node != survivor);
        var spent = _transport.SpentKeys;
        Array.ForEach(others, node => node.Process.Machine.Kill());
        _transport.Unlisted.UnionWith(others);
        await ReadAsync(client, world.Seconds(3, 8));
        if (_transport.SpentKeys > spent)
        {
            world.Fail(nameof(Scenario), "the client pinned spare keys to the survivor of an outage");
        }

        foreach (var node in others)
        {
            node.Start();
            world.Scheduler.After(world.Seconds(0, 3), () => _transport.Unlisted.Remove(node));
            world.Count("restarts");
        }
    }

    private async Task CheckSpreadAsync(DoozerClient client)
    {
        _transport.Calls.Clear();
        await Task.WhenAll(Enumerable.Range(0, 32).Select(_ => client.RevisionAsync(DoozerRead.Local)));
        if (Array.Find(world.Nodes, node => _transport.Calls.GetValueOrDefault(node) < 4) is { } unused)
        {
            world.Fail(nameof(Scenario), $"no channel leads to node {unused.Id} after its return");
        }
    }

    private async Task HangAsync(DoozerClient client, Node node)
    {
        world.Note($"node {node.Id} hangs");
        node.Process.Machine.Pause(4 * FailoverLimit);
        var calls = Enumerable.Range(0, ConcurrentCalls).Select(number => (number % 3) switch
        {
            0 => (Task)client.NopAsync(),
            1 => client.GetAsync("/absent"),
            _ => client.RevisionAsync(),
        }).ToArray();
        var started = world.Now;
        await Task.WhenAll(calls).WaitAsync(FailoverLimit, _machine)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        world.Count("ms of failover", (long)(world.Now - started).TotalMilliseconds);
        var waiting = calls.Count(call => !call.IsCompletedSuccessfully);
        if (waiting > 0)
        {
            world.Fail(nameof(Scenario), $"{waiting} calls have not left a hanging node after {FailoverLimit.TotalSeconds} s");
        }
    }

    private async Task ReadAsync(DoozerClient client, TimeSpan duration)
    {
        var end = world.Now + duration;
        while (world.Now < end)
        {
            await client.RevisionAsync(DoozerRead.Local);
            await Task.Delay(world.Seconds(0.1, 0.4), _machine);
        }
    }
}
