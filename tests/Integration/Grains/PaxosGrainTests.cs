using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.TestingHost;
using Orleans.Runtime.Placement;
using Orleans.Statistics;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>An application's grain without any protection, which shows that Orleans has collected or moved grains.</summary>
public interface IBystanderGrain : IGrainWithIntegerKey
{
    Task Ping();
}

/// <summary>Tests how Orleans places, activates and deactivates the grains of a Paxos instance.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class PaxosGrainTests
{
    private readonly SeenActivations _activations = new();

    [Fact]
    public async Task Director_ClusterServesWritesAndWatches_PlacesEachGrainOnItsNode()
    {
        var placed = new ConcurrentDictionary<GrainId, SiloAddress>();
        await using var cluster = await StartAsync(3, silo => silo.Services.AddKeyedSingleton<IPlacementDirector>(
            typeof(AcceptorQuorumPlacement),
            (services, _) => new RecordingDirector(new(services.GetRequiredService<NodeLocator>()), placed)));
        var store = cluster.Node(0).Store;
        var watch = store.WatchAsync(new("/a/*", store.Current.Revision.Next, TestTimes.Hang, 1), default);
        await cluster.Client.CreateAsync("/a/b", default);
        Assert.Single((await watch).Events);

        Assert.Superset(
            new HashSet<string> { "acceptor", "directory", "keystore" }, placed.Keys.Select(id => $"{id.Type}").ToHashSet());
        Assert.All(_activations.All, activation => Assert.Equal(placed[activation.GrainId], activation.Address.SiloAddress));
        Assert.All(
            cluster.Nodes, node => Assert.Equal(node.Silo.SiloAddress, placed[GrainId.Create("keystore", $"default/{node.Id}")]));

        var misplaced = new GrainAddress
        {
            GrainId = GrainId.Create("keystore", $"default/{cluster.Node(0).Id}"),
            SiloAddress = cluster.Node(1).Silo.SiloAddress,
        };
        var registered = await new NodeGrainDirectory(cluster.GetService<NodeLocator>(1)).Register(misplaced);
        Assert.Equal(cluster.Node(0).Silo.SiloAddress, registered!.SiloAddress);
    }

    [Fact]
    public async Task SingleNode_GrainOfAnyStoreDeactivates_SiloRestartsItsReplica()
    {
        await using var cluster = await StartAsync(1, configureNode: node => node.Stores.Add("named"));
        await using var isolated = await cluster.CreateStoreAsync();
        foreach (var name in (string[])["default", "named", isolated.Name])
        {
            var store = cluster.GetService<OpenStores>(0).GetStore(name);
            var before = await WriteAsync(store);
            var replica = store.Host.Holder.Replica;

            await _activations.DeactivateAsync(cluster, 0, name);

            Assert.True((await WriteAsync(store)).Revision > before.Revision);
            Assert.NotSame(replica, store.Host.Holder.Replica);
        }

        // Fetch waits a minute for the activation's failure. The grain's other methods time out within seconds.
        var unknown = await Assert.ThrowsAnyAsync<Exception>(
            () => GetGrain(cluster, "unknown").Fetch(new(null, cluster.Node(0).Id), new(From: default)));
        Assert.Contains("there is no store 'unknown'", unknown.ToString(), StringComparison.Ordinal);
        Assert.Equal(3, cluster.GetService<OpenStores>(0).All.Count);

        await _activations.DeactivateAsync(cluster, 0, reason: DeactivationReasonCode.ShuttingDown);
        var rejected = await WriteAsync(cluster.GetService<OpenStores>(0).GetStore("default"));
        Assert.Contains("is shutting down", rejected.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Activation_TimesOut_DoesNotKeepTheReplicaFromTheNext()
    {
        await using var cluster = await StartAsync(1);
        var store = cluster.GetService<OpenStores>(0).GetStore("default");
        var options = cluster.GetService<IOptions<GrainCollectionOptions>>(0).Value;
        var slowPredecessor = store.Host.Holder.AcquireAsync(default);
        options.ActivationTimeout = TimeSpan.FromMilliseconds(50);
        await _activations.DeactivateAsync(cluster, 0);
        await slowPredecessor;

        var failure = await Record.ExceptionAsync(() => GetGrain(cluster, "default").Status(new(null, cluster.Node(0).Id)));
        options.ActivationTimeout = TestTimes.Hang;
        store.Host.Holder.Release();

        Assert.NotNull(failure);
        Assert.Equal(DoozerErrorCode.None, (await WriteAsync(store)).Error);
    }

    /// <summary>A load during the activation would stall the application's grains that keep their state in the store.</summary>
    [Fact]
    public async Task Restart_StoresAreOnDisk_LoadsTheListedOnesBeforeTheSiloJoinsAndWarnsOfOthers()
    {
        using var log = new LogLines();
        List<string> others = ["named"];
        await using var cluster = await TestCluster.StartAsync(1, options =>
        {
            options.OnDisk = true;
            options.ConfigureNode = (_, node) => others.ForEach(node.Stores.Add);
            options.ConfigureSilo = silo => silo.Services.AddSingleton<ILoggerFactory>(log).AddSingleton<JoinProbe>()
                .AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services => services.GetRequiredService<JoinProbe>());
        });
        others.Clear();

        await cluster.RestartNodeAsync(0);

        var store = cluster.GetService<OpenStores>(0).GetStore("default");
        Assert.Equal(DoozerErrorCode.None, (await WriteAsync(store)).Error);
        Assert.Same(cluster.GetService<JoinProbe>(0).Loaded, store.Host.RequiredMachine);
        Assert.Single(
            log.Of(typeof(OpenStores).FullName!),
            line => line.Contains("Store named: this node neither serves it", StringComparison.Ordinal));
        Assert.Contains("named", store.Services.Journal.ListStores());
    }

    [Fact]
    public async Task Orleans_CollectsRebalancesAndShedsGrains_LeavesThePaxosGrainsActive()
    {
        var bystanders = new ConcurrentQueue<IGrainContext>();
        await using var cluster = await StartAsync(3, silo => silo.Services
            .AddSingleton(bystanders)
            .Configure<GrainCollectionOptions>(options =>
            {
                options.EnableActivationSheddingOnMemoryPressure = true;
                options.MemoryUsagePollingPeriod = TimeSpan.FromMilliseconds(50);
                options.MemoryUsageTargetPercentage = 1;
            }));
        var paxos = _activations.All;
        Assert.Contains(paxos, activation => activation.GrainInstance is AcceptorGrain);
        Assert.Equal(3, paxos.Count(activation => activation.GrainInstance is KeyStoreGrain));
        var grains = cluster.GetService<IGrainFactory>(0);
        var key = 0;

        await RepeatUntilABystanderLeavesAsync(
            () => grains.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero));
        await RepeatUntilABystanderLeavesAsync(() => Task.WhenAll(cluster.Nodes.Select(node =>
            MigrateAllAsync(node, cluster.Node((node.Index + 1) % 3)))));
        await RepeatUntilABystanderLeavesAsync(() =>
        {
            // Orleans sheds grains only after a full collection.
            SetMemoryUsage(cluster, percent: 99);
            GC.Collect(2, GCCollectionMode.Forced, blocking: false);
            return Task.CompletedTask;
        });

        SetMemoryUsage(cluster, percent: 1);
        await cluster.Client.NopAsync();
        Assert.DoesNotContain(paxos, activation => activation.Deactivated.IsCompleted);

        async Task RepeatUntilABystanderLeavesAsync(Func<Task> action)
        {
            using var timeout = new CancellationTokenSource(TestTimes.Hang);
            var grain = grains.GetGrain<IBystanderGrain>(++key);
            await grain.Ping();
            var left = bystanders.First(activation => activation.GrainId == grain.GetGrainId()).Deactivated;
            while (!left.IsCompleted)
            {
                await action();
                await await Task.WhenAny(left, Task.Delay(TimeSpan.FromMilliseconds(500), timeout.Token));
            }
        }
    }

    /// <summary>Makes the call with which Orleans' rebalancer moves grains. Its interface is internal.</summary>
    private static Task MigrateAllAsync(DoozerTestNode from, DoozerTestNode to)
    {
        var type = typeof(Silo).Assembly.GetType("Orleans.Runtime.SiloControl", throwOnError: true)!;
        var method = type.GetMethod("MigrateRandomActivations")!;
        object[] arguments = [to.Silo.SiloAddress, int.MaxValue, CancellationToken.None];
        return (Task)method.Invoke(from.Services.GetRequiredService(type), arguments[..method.GetParameters().Length])!;
    }

    /// <summary>Sets the statistics that Orleans' test silos report. Their provider is internal.</summary>
    private static void SetMemoryUsage(DoozerTestCluster cluster, int percent)
    {
        var statistics = CreateStatistics(1, 1, percent, percent, 100 - percent, 100 - percent, 100);
        foreach (var node in cluster.Nodes)
        {
            var provider = node.Services.GetRequiredService<IEnvironmentStatisticsProvider>();
            provider.GetType().GetMethod("LatchHardwareStatistics")!.Invoke(provider, [statistics]);
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    private static extern EnvironmentStatistics CreateStatistics(
        float cpu, float rawCpu, long used, long rawUsed, long available, long rawAvailable, long maximum);

    private static Task<WriteReply> WriteAsync(OpenStore store) =>
        store.Node.WriteAsync(new(store.Node.NewRequestId(), WriteKind.Nop, "/", default, default), default);

    private static IKeyStoreGrain GetGrain(DoozerTestCluster cluster, string store) =>
        cluster.GetService<IGrainFactory>(0).GetGrain<IKeyStoreGrain>($"{store}/{cluster.Node(0).Id}");

    private Task<DoozerTestCluster> StartAsync(
        int nodes, Action<ISiloBuilder>? configureSilo = null, Action<DoozerOptions>? configureNode = null) =>
        TestCluster.StartAsync(nodes, options =>
        {
            options.ConfigureSilo = _activations.AddTo + configureSilo;
            options.ConfigureNode = (_, node) =>
            {
                node.RequestTimeout = TestTimes.Hang;
                configureNode?.Invoke(node);
            };
        });

    private sealed class RecordingDirector(
        AcceptorQuorumPlacementDirector director, ConcurrentDictionary<GrainId, SiloAddress> placed) : IPlacementDirector
    {
        public async Task<SiloAddress> OnAddActivation(
            PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
        {
            var silo = await director.OnAddActivation(strategy, target, context);
            placed[target.GrainIdentity] = silo;
            return silo;
        }
    }

    /// <summary>Records the state just before Orleans enters the silo in the membership table.</summary>
    private sealed class JoinProbe(OpenStores stores) : ILifecycleParticipant<ISiloLifecycle>
    {
        public KeyStore.StateMachine? Loaded { get; private set; }

        public void Participate(ISiloLifecycle lifecycle) =>
            lifecycle.Subscribe(nameof(JoinProbe), ServiceLifecycleStage.AfterRuntimeGrainServices - 1, _ =>
            {
                Assert.Null(stores.GetHost("default").Runner);
                Loaded = stores.GetHost("default").Machine;
                return Task.CompletedTask;
            });
    }
}

public sealed class BystanderGrain(ConcurrentQueue<IGrainContext> activations) : Grain, IBystanderGrain
{
    public Task Ping()
    {
        activations.Enqueue(GrainContext);
        return Task.CompletedTask;
    }
}
