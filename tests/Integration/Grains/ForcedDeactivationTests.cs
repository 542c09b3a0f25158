using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Linearizability;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.TestingHost;
using Xunit.Abstractions;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Restarts the replicas of leaders and followers under load.</summary>
[Collection(nameof(Alone))]
public sealed class ForcedDeactivationTests(ITestOutputHelper output)
{
    private const int Nodes = 3;
    private const int WritesPerRound = 8;
    private const int BallastBytes = 1 << 20;
    private const long MaxGrowthBytes = 32 << 20;
    private const string End = "/load/end";
    private readonly SeenActivations _activations = new();
    private readonly ConcurrentQueue<Operation> _history = [];
    private readonly ConcurrentQueue<(Revision Revision, string Value)> _writes = [];
    private readonly List<WeakReference> _replicas = [];
    private volatile bool _isDone;

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task KeyStoreGrains_Deactivated12Times_StayLinearizableAndLoseNothing() => RunAsync(12);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task KeyStoreGrains_Deactivated200Times_StayLinearizableAndLoseNothing() => RunAsync(200);

    private static async Task<List<(Revision, string)>> WatchAsync(IDoozer client, Revision from)
    {
        var changes = await client.WatchAsync("/load/*", from).TakeWhile(change => change.Path != End).ToListAsync();
        return changes.ConvertAll(change => (change.Revision, Encoding.UTF8.GetString(change.Value.Span)));
    }

    private async Task RunAsync(int deactivations)
    {
        await using var cluster = await TestCluster.StartWithElectionsAsync(Nodes, options =>
        {
            options.OnDisk = true;
            options.ConfigureSilo = silo =>
            {
                _activations.AddTo(silo);
                silo.Services.AddDoozerClient(TestCluster.UseLongTimeouts);
            };

            // A short history bounds the heap, and makes the replicas save snapshots.
            options.ConfigureNode = (_, node) => node.History = 2000;
        });
        IDoozer[] clients = [cluster.Client, .. Enumerable.Range(0, Nodes).Select(cluster.ClientOf)];
        await using var held = await cluster.Client.AcquireLockAsync("held");
        var waiter = clients[1].AcquireLockAsync("held");

        // Each replica that stays in memory has its own copy of the ballast.
        var from = await cluster.Client.CreateAsync("/ballast", new byte[BallastBytes]);
        var watches = Array.ConvertAll(clients, client => WatchAsync(client, from));
        using var permits = new SemaphoreSlim(0);
        var load = clients.Select((client, index) => LoadAsync(client, index, permits)).ToArray();
        var heap = GC.GetTotalMemory(forceFullCollection: true);

        for (var round = 0; round < deactivations; round++)
        {
            // The load is limited, so that a fast machine does not outrun the watches' history.
            var target = _writes.Count + WritesPerRound;
            var leader = await cluster.DefaultStore.LeaderAsync();
            permits.Release(2 * WritesPerRound);
            await cluster.UntilAsync(() => _writes.Count >= target || load.Any(task => task.IsCompleted), "writes have stopped");
            permits.Release(4 * WritesPerRound);
            await DeactivateAsync(cluster, (leader.Index + round) % Nodes);
        }

        _isDone = true;
        permits.Release(clients.Length);
        await Task.WhenAll(load).WaitAsync(TestTimes.Hang);
        await cluster.Client.CreateAsync(End, default);

        var result = LinearizabilityChecker.Check(_history);
        Assert.True(result.Verdict == Verdict.Linearizable, result.Explanation);
        var expected = _writes.OrderBy(write => write.Revision).ToList();
        Assert.All(await Task.WhenAll(watches).WaitAsync(TestTimes.Hang), events => Assert.Equal(expected, events));
        Assert.False(held.Lost.IsCancellationRequested || waiter.IsCompleted);
        await held.DisposeAsync();
        await using var next = await waiter.WaitAsync(TestTimes.Hang);

        // Unanswered calls refer to a closed replica until they time out.
        await cluster.UntilAsync(AreReplicasCollected, "closed replicas stay in memory");
        var growth = GC.GetTotalMemory(forceFullCollection: true) - heap;
        output.WriteLine($"{_history.Count} operations, {expected.Count} writes; the heap grew by {growth >> 10} KiB");
        Assert.InRange(growth, long.MinValue, MaxGrowthBytes);
    }

    private bool AreReplicasCollected()
    {
        GC.Collect();
        return _replicas.Count(replica => replica.IsAlive) <= Nodes;
    }

    private Task DeactivateAsync(DoozerTestCluster cluster, int node)
    {
        _replicas.Add(new(cluster.GetService<OpenStores>(node).GetHost("default").Holder.Replica));
        return _activations.DeactivateAsync(cluster, node);
    }

    private async Task LoadAsync(IDoozer client, int index, SemaphoreSlim permits)
    {
        var random = new Random(index);
        for (var i = 0; !_isDone; i++)
        {
            await permits.WaitAsync();
            var path = $"/load/{random.Next(3)}";
            var value = $"{index}-{i}";
            var called = Stopwatch.GetTimestamp();
            var revision = await client.SetAsync(path, Bytes.Of(value), Revision.Clobber);
            _history.Enqueue(Operation.Write(path, value, Outcome.Ok, called, Stopwatch.GetTimestamp()));
            _writes.Enqueue((revision, value));

            path = $"/load/{random.Next(3)}";
            called = Stopwatch.GetTimestamp();
            var file = await client.GetAsync(path, DoozerRead.Linearizable);
            _history.Enqueue(Operation.Read(path, file?.Text, called, Stopwatch.GetTimestamp()));
        }
    }
}
