using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Core.Internal;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.TestingHost;
using Orleans.Metadata;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Votes, writes and watches belong to the silo and must outlive every activation.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DeactivationTests
{
    private const int Nodes = 3;
    private const int Writers = 8;
    private const int Rounds = 10;
    private const int WritesPerRound = 30;

    [Fact]
    public async Task Grains_DeactivatedRepeatedlyUnderLoad_LoseNoWriteAndNoEvent()
    {
        var activations = new ActivationCounter();
        await using var cluster = await TestCluster.StartWithElectionsAsync(
            Nodes,
            options => options.ConfigureSilo = silo => silo.Services.AddSingleton<IIncomingGrainCallFilter>(activations));
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        IDoozer[] clients = [cluster.Client, .. Enumerable.Range(0, Nodes).Select(cluster.ClientOf)];
        var from = (await cluster.Client.RevisionAsync()).Next;
        var watches = Array.ConvertAll(clients, WatchUntilTheEndAsync);
        var acknowledged = new ConcurrentDictionary<string, Revision>();
        var isDone = false;
        var writers = Enumerable.Range(0, Writers).Select(WriteAsync).ToArray();

        var deactivated = new HashSet<GrainType>();
        for (var round = 0; round < Rounds || deactivated.Any(type => activations.Reactivations(type) < Rounds); round++)
        {
            var target = acknowledged.Count + WritesPerRound;
            await cluster.UntilAsync(
                () => acknowledged.Count >= target || writers.Any(writer => writer.IsCompleted),
                "writes have stopped",
                timeout.Token);
            timeout.Token.ThrowIfCancellationRequested();
            for (var node = 0; node < Nodes; node++)
            {
                deactivated.UnionWith(await DeactivateStoreGrainsAsync(cluster, node, activations));
            }

            // The replicas restart, so they must elect a leader. This skips their timeout.
            await cluster.DefaultStore.LeaderAsync(timeout.Token);
        }

        Volatile.Write(ref isDone, true);
        await Task.WhenAll(writers);
        await cluster.Client.CreateAsync("/load/end", default, timeout.Token);

        Assert.Superset(
            new HashSet<string> { "acceptor", "directory", "keystore", "store", "watch" },
            deactivated.Select(type => $"{type}").ToHashSet());

        // A proposal names the grain as its sender only if the replica stepped in that grain's turn.
        Assert.Contains(GrainType.Create("keystore"), activations.ProposalSenders);
        var expected = acknowledged.OrderBy(write => write.Value).Select(write => (write.Key, write.Value)).ToList();
        foreach (var watch in watches)
        {
            Assert.Equal(expected, await watch);
        }

        foreach (var node in cluster.Nodes)
        {
            var view = await node.Store.ReadAsync(DoozerRead.Linearizable, timeout.Token);
            Assert.All(expected, write => Assert.Equal(write.Value, view.Get(write.Key).Revision));
        }

        async Task WriteAsync(int writer)
        {
            for (var i = 0; !Volatile.Read(ref isDone); i++)
            {
                var path = $"/load/{writer}/{i}";
                acknowledged[path] = await clients[writer % clients.Length].CreateAsync(path, Bytes.Of(path), timeout.Token);
            }
        }

        async Task<List<(string, Revision)>> WatchUntilTheEndAsync(IDoozer client)
        {
            var events = new List<(string, Revision)>();
            await foreach (var change in client.WatchAsync("/load/**", from, timeout.Token))
            {
                if (change.Path == "/load/end")
                {
                    break;
                }

                events.Add((change.Path, change.Revision));
            }

            return events;
        }
    }

    /// <summary>
    /// Deactivates the grains of the runtime's assembly on one silo, whichever types it has, and returns their types.
    /// </summary>
    private static async Task<IEnumerable<GrainType>> DeactivateStoreGrainsAsync(
        DoozerTestCluster cluster, int node, ActivationCounter activations)
    {
        var grains = cluster.GetService<IGrainFactory>(node);
        var classes = cluster.GetService<GrainClassMap>(node);
        var silo = cluster.Node(node).Silo.SiloAddress;
        var active = await grains.GetGrain<IManagementGrain>(0).GetDetailedGrainStatistics(null, [silo]);
        var ids = active.Select(grain => grain.GrainId)
            .Union(activations.EntryGrains)
            .Where(id => classes.TryGetGrainClass(id.Type, out var type) && type.Assembly == typeof(StoreGrain).Assembly)
            .ToList();
        await Task.WhenAll(ids.Select(id => grains.GetGrain<IGrainManagementExtension>(id).DeactivateOnIdle().AsTask()));
        return ids.Select(id => id.Type);
    }

    /// <summary>Records every activation that receives a call, in order.</summary>
    private sealed class ActivationCounter : IIncomingGrainCallFilter
    {
        private readonly ConcurrentDictionary<IGrainContext, long> _order = new(ReferenceEqualityComparer.Instance);
        private readonly ConcurrentDictionary<GrainId, bool> _entryGrains = [];
        private readonly ConcurrentDictionary<GrainType, bool> _proposalSenders = [];
        private long _calls;

        public IEnumerable<GrainType> ProposalSenders => _proposalSenders.Keys;

        /// <summary>Gets the entry grains. The management grain omits them, because they are stateless workers.</summary>
        public IEnumerable<GrainId> EntryGrains => _entryGrains.Keys;

        /// <summary>Counts the deactivated activations that have a successor on the same silo.</summary>
        public int Reactivations(GrainType type) => _order
            .Where(entry => entry.Key.GrainId.Type == type)
            .GroupBy(entry => (entry.Key.GrainId, entry.Key.Address.SiloAddress))
            .Sum(grain => grain.OrderBy(entry => entry.Value).SkipLast(1).Count(entry => entry.Key.Deactivated.IsCompleted));

        public Task Invoke(IIncomingGrainCallContext context)
        {
            // A request to deactivate does not show that the grain works again.
            if (context.InterfaceMethod.DeclaringType != typeof(IGrainManagementExtension))
            {
                _order.TryAdd(context.TargetContext, Interlocked.Increment(ref _calls));
            }

            if (context.Grain is StoreGrain)
            {
                _entryGrains[context.TargetId] = true;
            }

            if (context is { Grain: AcceptorGrain, MethodName: nameof(IAcceptorGrain.Accept), SourceId: { } sender })
            {
                _proposalSenders[sender.Type] = true;
            }

            return context.Invoke();
        }
    }
}
