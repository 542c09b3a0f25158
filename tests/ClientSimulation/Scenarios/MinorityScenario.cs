using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// One of three or two of five nodes lose the others, but still answer the clients' pings and probes. They may be the nearest
/// nodes, and may include the leader. The partition never heals, and the clients must keep working through the majority.
/// </summary>
internal sealed class MinorityScenario(World world) : Scenario
{
    // A node's request cap is scaled down to the size of the simulated bursts.
    private const int BurstCap = 8;

    // This exceeds the TTL of a lease.
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(14);
    private readonly List<DoozerClient> _clients = [];

    public override int NodeCount { get; } = world.Pick(3, 5, 5);

    public override int[] Histories => [1000];

    /// <summary>The default timers, because the time limits include an election.</summary>
    public override ConsensusTimes Times => new();

    private bool UsesTcp => world.Seed % 2 == 1;

    public override void Start() => _ = world.GuardAsync(RunAsync());

    private async Task RunAsync()
    {
        var machine = new Machine(world, "app");
        var control = Connect(machine, channels: 8);
        await control.NopAsync();
        var nodes = world.Nodes.ToArray();
        world.Random.Shuffle(nodes);
        var minority = nodes[..(NodeCount / 2)];
        var distance = TimeSpan.FromMilliseconds(world.Pick(0, 4, 25, 25));
        foreach (var node in nodes.Except(minority))
        {
            world.Network.Distances[node] = distance;
        }

        var channels = world.Pick(8, 8, 8, 8, 8, 8, 2, 1);
        var hasLeader = Array.Exists(minority, node => node.Process.Store.Leader == node.Id);
        var situation = $"{(UsesTcp ? "TCP" : "Orleans")}, {channels} channels, {minority.Length} of {NodeCount} nodes isolated "
            + $"{(hasLeader ? "with" : "without")} the leader, the others {distance.TotalMilliseconds} ms farther";
        var partition = PartitionAsync(machine, minority);
        var user = new MinorityUser(world, machine, new(world, situation), partition, Duration);

        // With separate clients, no activity can rely on the failures that another one has met.
        var shared = world.Chance(0.3) ? Connect(machine, channels) : null;
        var activities = new[]
        {
            user.SendBurstsAsync(shared ?? Connect(machine, channels, BurstCap)),
            user.CallEveryKindAsync(NextClient()),
            user.CheckHealthAsync(NextClient(), TimeSpan.FromSeconds(hasLeader ? 3 : 2)),
            user.HoldAsync(NextClient()),
            user.WaitForChangesAsync(NextClient(), control),
        };
        await Task.WhenAll(activities);
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
        world.Count(UsesTcp ? "runs over TCP" : "runs over Orleans");
        world.Heal();

        DoozerClient NextClient() => shared ?? Connect(machine, channels);
    }

    private async Task PartitionAsync(Machine machine, Node[] minority)
    {
        await Task.Delay(world.Seconds(1, 5), machine);
        world.Network.Minority.UnionWith(minority);
        world.Network.Partition(world.Chance(0.5) ? minority[0] : null);
        world.Note($"the minority is {string.Join(", ", minority.Select(node => node.Id))}");
    }

    private DoozerClient Connect(Machine machine, int channels, int maxOutstanding = int.MaxValue)
    {
        var options = new DoozerClientOptions { Owner = "app", Author = "app", FrontDoors = channels };
        if (UsesTcp)
        {
            var tcp = NodeLink.CreateTransport(world, machine, maxOutstanding);
            _clients.Add(new(_ => tcp, options, tcp.Connection, machine, tcp, null));
        }
        else
        {
            var orleans = new PinnedTransport(world, machine, channels, isRoutingSilo: world.Chance(0.5));
            _clients.Add(new(_ => orleans, options, new ClusterConnection(), machine, null, null));
        }

        return _clients[^1];
    }
}
