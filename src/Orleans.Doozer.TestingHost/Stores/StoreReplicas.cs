using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.TestingHost;

/// <summary>A store on one running node.</summary>
internal sealed record TestReplica(DoozerTestNode Node, OpenStore Open)
{
    public ReplicaHost Host => Open.Host;

    public IStoreNode Store => Open.Node;
}

/// <summary>One store's replicas on the running nodes, with its clock and faults.</summary>
/// <param name="name">The store's name.</param>
/// <param name="log">The store's log.</param>
/// <param name="journals">The journals of a test's store, which outlive restarts, or null if the nodes own the store.</param>
internal sealed class StoreReplicas(string name, TestLog log, Dictionary<NodeId, MemoryJournal>? journals)
{
    public const string DefaultName = "default";
    private readonly ConcurrentDictionary<NodeId, TestReplica> _replicas = [];
    private readonly ConcurrentDictionary<IGrainContext, bool> _activations = new(ReferenceEqualityComparer.Instance);
    private Partitions _partitions = Partitions.None;

    public string Name => name;

    public TestLog Loggers => log;

    public TestClock Clock { get; } = new();

    public WriteFaults Writes { get; } = new();

    public Partitions Partitions => Volatile.Read(ref _partitions);

    /// <summary>Gets the replicas that clients reach, ordered by node.</summary>
    public List<TestReplica> Reachable =>
        [.. _replicas.Values.Where(replica => !Partitions.Isolated.Contains(replica.Node.Id)).OrderBy(each => each.Node.Index)];

    /// <summary>Gets the replica that knows the most.</summary>
    public TestReplica? Newest => Reachable.MaxBy(replica => replica.Host.Machine?.Current.Revision.Value);

    /// <summary>Gets whether a majority of the voters is running and connected.</summary>
    public bool HasQuorum => !Partitions.SeparatesAll && Newest?.Host.Status.Voters is { } voters
        && Reachable.Count(replica => voters.Contains(replica.Node.Id)) > voters.Count / 2;

    public void Change(Func<Partitions, Partitions> change) => ImmutableInterlocked.Update(ref _partitions, change);

    /// <summary>Determines whether a test's store is absent from a node, because that node is starting or stopping.</summary>
    public bool IsMissingOn(NodeId node) => journals is not null && !_replicas.ContainsKey(node);

    /// <summary>Remembers a grain of a test's store, which would otherwise keep the replica in memory after the test.</summary>
    public void Track(IGrainContext activation)
    {
        if (journals is not null)
        {
            _activations.TryAdd(activation, true);
        }
    }

    /// <summary>Serves the store on nodes that have started. The caller holds the cluster's lock.</summary>
    public void Add(IReadOnlyList<DoozerTestNode> nodes)
    {
        var added = nodes.Select(Open).ToList();
        added.ForEach(replica => _replicas[replica.Node.Id] = replica);
        if (journals is not null && added.Count > 0)
        {
            HastenElection(added[0]);
            added.ForEach(replica => _ = EmptyContext.StartAsync(() => StartAsync(replica)));
        }
    }

    public async Task RemoveAsync(DoozerTestNode node, bool isGraceful)
    {
        if (isGraceful && journals is not null && _replicas.TryGetValue(node.Id, out var leaving))
        {
            await leaving.Host.LeaveAsync(CancellationToken.None);
        }

        if (_replicas.TryRemove(node.Id, out var replica) && journals is not null)
        {
            await node.Stores.CloseAsync(replica.Open);
        }
    }

    /// <summary>Returns the leader that all reachable replicas follow. Otherwise, it hastens an election.</summary>
    public TestReplica? FindOrElectLeader()
    {
        var reachable = Reachable;
        var leader = reachable.Find(replica => replica.Host.Leader.Node == replica.Node.Id);
        if (leader is null)
        {
            reachable.ForEach(HastenElection);
        }

        return reachable.TrueForAll(replica => replica.Host.Leader.Node == leader?.Node.Id) ? leader : null;
    }

    public async Task CloseAsync()
    {
        if (journals is null)
        {
            return;
        }

        log.Close();
        Change(partitions => partitions with { SeparatesAll = true });
        await Task.WhenAll(_replicas.Values.Select(replica => RemoveAsync(replica.Node, isGraceful: false)));
        await Task.WhenAll(journals.Values.Select(journal => journal.DisposeAsync().AsTask()));
        foreach (var activation in _activations.Keys)
        {
            activation.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "The test's store was disposed of."));
        }
    }

    /// <summary>Skips the election timeout, as a node does when its leader's connection closes.</summary>
    private static void HastenElection(TestReplica replica)
    {
        var leader = replica.Host.Leader.Node;
        EmptyContext.Run(() => replica.Host.PostWhenOpen((state, nowMs, effects) => state.OnPeerExited(leader, nowMs, effects)));
    }

    private static async Task StartAsync(TestReplica replica)
    {
        await replica.Open.Activator.StartAsync(CancellationToken.None);

        // The first state already has the files of its members.
        if (replica.Open.IsJoining)
        {
            replica.Open.Agent.Start(replica.Node.Services.GetRequiredService<NodeLifecycle>().Disk!);
        }
    }

    private TestReplica Open(DoozerTestNode node)
    {
        if (journals is null)
        {
            return new(node, node.Stores.GetStore(name));
        }

        if (!journals.TryGetValue(node.Id, out var journal))
        {
            journal = new();
            journals[node.Id] = journal;
        }

        // Tests must not affect each other, or leave anything behind, so each store has its own budget, timers and references.
        var shared = node.Services.GetRequiredService<ReplicaServices>();
        var services = shared with
        {
            Journal = journal,
            Time = Clock,
            Logger = log.CreateLogger($"Node {node.Index}"),
            Memory = new(shared.Options),
            Ticks = null,
            Peers = NodeServices.CreatePeers(node.Services),
        };
        var store = EmptyContext.Run(() => node.Services.GetRequiredService<StoreFactory>().Create(name, services));
        node.Stores.Add(store);
        return new(node, store);
    }
}
