using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>One run of a node's process.</summary>
internal sealed record NodeProcess(
    Machine Machine, ReplicaHost Host, StoreRequests Store, ReadRequests Reads, Directories Directories);

/// <summary>A node: the real store host, replica and request handlers, on a simulated disk and network.</summary>
internal sealed class Node(World world, NodeId id) : IPeers
{
    public const string StoreName = "default";
    private static readonly DoozerMetrics Metrics = DoozerMetrics.CreateUnpublished();
    private readonly Disk _disk = new(world);

    public NodeId Id => id;

    public NodeProcess Process { get; private set; } = null!;

    public void Start()
    {
        var machine = _disk.Machine = new Machine(world, $"node {id}");
        machine.RecordFault(TimeSpan.Zero);
        var identity = NewIdentity(id, null);
        identity.AdoptClusterAsync("simulation", default).GetAwaiter().GetResult();
        var directories = new Directories(world, machine);
        var services = new ReplicaServices(
            identity, this, _disk, new DoozerOptions { InMemory = true }, machine, NullLogger.Instance, Metrics,
            exception => world.Fail(nameof(Node), $"{machine.Name} stopped: {exception}"))
        {
            NewSeed = () => (ulong)world.Random.NextInt64(),
        };
        var options = new ReplicaOptions
        {
            Alpha = 4,
            Times = world.Times,
            Voters = new() { Count = 0 },
            State = new() { History = world.History },
        };
        var store = new OpenStore(StoreName, services, options, directories, new AuditTrail(NullLoggerFactory.Instance));
        directories.Start(store.Watches.Directories);
        Process = new(machine, store.Host, store.Node, new(store.Node, machine), directories);

        // The first activation takes the loaded replica, so it opens synchronously.
        new ReplicaActivation(store.Host).StartClock();
    }

    IReadOnlyList<NodeId> IPeers.ActiveNodes() => Array.ConvertAll(world.Nodes, node => node.Id);

    IPeer? IPeers.Find(string store, NodeId node) =>
        Array.Find(world.Nodes, other => other.Id == node) is { } peer ? new Peer(world.Network, this, peer) : null;

    // The public factory draws a random node id, and the order of ids decides elections.
    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    private static extern NodeIdentity NewIdentity(NodeId self, DataDirectory? directory);

    /// <summary>An empty reply stands for a lost consensus message. The callers of the other methods have timeouts.</summary>
    private sealed class Peer(Network network, Node from, Node to) : IPeer
    {
        public Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts) =>
            Send(host => Task.WhenAll(accepts.Select(accept => host.ReceiveAsync(from.Id, accept))))
            ?? Task.FromResult<Message[]>([]);

        public Task<Message> SendAsync(Envelope envelope, Message request) =>
            Send(host => host.ReceiveAsync(from.Id, (PeerRequest)request)) ?? Task.FromResult<Message>(null!);

        public Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request) =>
            Send(host => host.ProposeAsync(request)) ?? new TaskCompletionSource<ProposeReply>().Task;

        public Task<int[]?> RequestLeasesAsync(Envelope envelope, LeaseRequest request) =>
            Send(host => host.RequestLeasesAsync(request)) ?? new TaskCompletionSource<int[]?>().Task;

        public Task<SnapshotChunk> FetchSnapshotAsync(Envelope envelope, int chunk) =>
            throw new NotSupportedException();

        public Task<NodeStatus> GetStatusAsync(Envelope envelope) =>
            throw new NotSupportedException();

        public Task<ProtocolPage> GetProtocolAsync(Envelope envelope, long after, int limit) =>
            throw new NotSupportedException();

        private Task<T>? Send<T>(Func<ReplicaHost, Task<T>> call) =>
            network.Connects(from, to)
                ? network.SendAsync(from.Process.Machine, to.Process, process => call(process.Host))
                : null;
    }
}
