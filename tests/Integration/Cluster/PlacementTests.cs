using System.Collections.Concurrent;
using System.Diagnostics;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.TestingHost;
using Xunit.Abstractions;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class PlacementTests(ITestOutputHelper output)
{
    private static readonly string[] Stores = ["default", .. Enumerable.Range(1, 19).Select(number => $"store{number}")];

    [Fact]
    public async Task CustomPolicy_PrefersAZone_MovesLeadershipThere()
    {
        await using var cluster = await TestCluster.StartAsync(3, options =>
        {
            options.ConfigureNode = (index, node) => node.Zone = index == 2 ? "primary" : "backup";
            options.ConfigureSilo = silo => silo.UseDoozerPlacementPolicy<PrimaryZonePolicy>();
        });

        await cluster.UntilAsync(() => cluster.Node(2).IsLeader, "the preferred node does not lead");

        await cluster.Client.CreateAsync("/after", "the transfer");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task TwentyStores_SilosJoinAndOneIsReplacedUnderLoad_AreBalancedAndLoseNoWrite()
    {
        // Rebalancing depends on election timeouts: they limit a transfer, and replace a leader that has lost its vote.
        await using var cluster = await TestCluster.StartWithElectionsAsync(1, options =>
        {
            options.StartTimeout = TimeSpan.FromSeconds(90);
            options.ConfigureNode = (_, node) =>
            {
                node.VoterTimeout = TimeSpan.FromSeconds(10);
                Array.ForEach(Stores[1..], node.Stores.Add);
            };
        });
        var clock = Stopwatch.StartNew();
        while (cluster.Size < 5)
        {
            await cluster.AddNodeAsync(votes: false);
        }

        output.WriteLine($"five silos after {clock.Elapsed.TotalSeconds:F1} s");
        await AwaitBalanceAsync(cluster, clock);

        using var stop = new CancellationTokenSource();
        var acknowledged = new ConcurrentBag<(string Store, string Path)>();
        var writers = Stores.Select(store => WriteAsync(cluster.GetService<IGrainFactory>(0).GetDoozer(store), store)).ToList();
        await cluster.UntilAsync(() => acknowledged.Count > 100, "the stores accept no writes");
        clock.Restart();
        await cluster.StopNodeAsync(2);
        await cluster.AddNodeAsync(votes: false);
        await AwaitBalanceAsync(cluster, clock);
        await stop.CancelAsync();
        await Task.WhenAll(writers);

        foreach (var node in cluster.Nodes)
        {
            foreach (var writes in acknowledged.GroupBy(write => write.Store, write => write.Path))
            {
                var view = await node.GetStore(writes.Key).ReadAsync(default, default);
                Assert.All(writes, path => Assert.True(view.Get(path).Revision.IsFile, $"{writes.Key} lost {path}"));
            }
        }

        output.WriteLine($"{acknowledged.Count} acknowledged writes are on all silos, and none failed");

        async Task WriteAsync(IDoozer doozer, string store)
        {
            for (var number = 0; !stop.IsCancellationRequested; number++)
            {
                await doozer.CreateAsync($"/load/{number}", "value");
                acknowledged.Add((store, $"/load/{number}"));
            }
        }
    }

    /// <summary>Waits until every store has reached its target, and then checks the counts and that nothing moves.</summary>
    private async Task AwaitBalanceAsync(DoozerTestCluster cluster, Stopwatch clock)
    {
        var placement = ClusterPlacement.Create(new BalancedPlacementPolicy(), Stores)!;
        var running = cluster.Nodes.Select(node => node.Id).Order().ToList();
        await cluster.UntilAsync(() => Stores.All(IsPlaced), "the stores have not reached their placement");
        var elapsed = clock.Elapsed;
        var placed = Snapshot();
        var votes = running.ConvertAll(node => Stores.Count(store => Voters(store).Contains(node)));
        var leads = running.ConvertAll(node => Stores.Count(store => Leader(store) == node));
        output.WriteLine(
            $"balanced after {elapsed.TotalSeconds:F1} s: votes {string.Join(' ', votes)}, leads {string.Join(' ', leads)}");
        Assert.All(votes, count => Assert.InRange(count, 9, 15));
        Assert.All(leads, count => Assert.InRange(count, 0, 7));

        // The window is longer than the voter timeout and than the wait before a transfer.
        var end = elapsed + TimeSpan.FromSeconds(15);
        await cluster.UntilAsync(() => Snapshot() != placed || clock.Elapsed > end, "the window has not ended");
        Assert.Equal(placed, Snapshot());

        StoreView View(string store) => cluster.Node(0).GetStore(store).Current;

        NodeId Leader(string store) => cluster.Node(0).GetStore(store).Leader;

        IReadOnlyList<NodeId> Voters(string store) => ControlFiles.Voters(View(store));

        string Snapshot() => string.Join('\n', Stores.Select(store =>
            $"{Leader(store)} {string.Join(' ', ControlFiles.VoterSlots(View(store)).Select(slot => slot.Revision))}"));

        bool IsPlaced(string store) => PlacementFiles.PresentMembers(View(store)).SequenceEqual(running)
            && placement.FindTarget(store, View(store), out _) is { Voters.Count: 3, Kept.Count: 0 } target
            && target.Leader == Leader(store) && !target.Voters.Except(Voters(store)).Any();
    }
}

/// <summary>The example policy of the embedding guide.</summary>
internal sealed class PrimaryZonePolicy : IQuorumPlacementPolicy
{
    private readonly BalancedPlacementPolicy _balanced = new();

    public string Name => $"primary-zone on {_balanced.Name}";

    public IReadOnlyList<StorePlacement> Place(PlacementRequest request)
    {
        var primary = request.Nodes.Where(node => node.Zone == "primary").Select(node => node.Id);
        return [.. _balanced.Place(request)
            .Select(store => store with { Leader = store.Acceptors.FirstOrDefault(primary.Contains, store.Leader) })];
    }
}
