using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Front;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Serialization;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>
/// A store of its own for a node that rehearses: three hosts in this process, with journals in memory, that send each other serialized messages. All that a
/// request goes through on leader and follower is so called, and compiled, before somebody waits for it.
/// </summary>
internal sealed class RehearsalStore : IPeers, IAsyncDisposable
{
    private const string Name = "rehearsal";
    private readonly Serializer _serializer;
    private readonly Dictionary<NodeId, StoreHost> _hosts = [];
    private readonly List<IAsyncDisposable> _parts = [];
    private readonly TaskCompletionSource _fault = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private RehearsalStore(Serializer serializer) => _serializer = serializer;

    /// <summary>The doors of the three; any of them may lead.</summary>
    public List<IStoreNode> Nodes { get; } = [];

    /// <summary>Fails when one of the hosts does.</summary>
    public Task Fault => _fault.Task;

    public static async Task<RehearsalStore> StartAsync(IGrainFactory grains, NodeLocator locator, Serializer serializer, TimeProvider time)
    {
        var store = new RehearsalStore(serializer);
        var options = new DoozerOptions { InMemory = true };
        var identities = new[] { NodeIdentity.Open(options), NodeIdentity.Open(options), NodeIdentity.Open(options) };
        var first = new ConfigurationChange(new(1), new VotingConfiguration([.. identities.Select(identity => identity.Self)]));
        var empty = new StateMachine(new()).CaptureAt(Slot.Zero);

        // Nobody must find these requests among those that were measured.
        var metrics = DoozerMetrics.Unheard();
        foreach (var identity in identities)
        {
            await identity.AdoptClusterAsync(Name, CancellationToken.None);
            var journal = new MemoryJournal();
            var services = new StoreHostServices(
                identity, grains, locator, journal, options, time, NullLogger.Instance, metrics, seed: (ulong)store.Nodes.Count, exception => store._fault.TrySetException(exception))
            {
                Peers = store,
            };
            var host = new StoreHost(
                Name, services, new ReplicaOptions { Voters = new() { Count = 0 } }, PersistedState.Empty, SnapshotCodec.Decode(SnapshotCodec.Encode(empty, [first])));
            store._hosts.Add(identity.Self, host);
            store._parts.AddRange([host, journal]);
            store.Nodes.Add(new StoreNode(host, services, new AuditTrail(NullLoggerFactory.Instance)));
        }

        foreach (var host in store._hosts.Values)
        {
            host.Start();
            host.StartClock();
        }

        return store;
    }

    IPeer? IPeers.Find(string store, NodeId node) => _hosts.TryGetValue(node, out var host) ? new Peer(host, _serializer) : null;

    public async ValueTask DisposeAsync()
    {
        foreach (var part in _parts)
        {
            await part.DisposeAsync();
        }
    }

    private sealed class Peer(StoreHost host, Serializer serializer) : IPeer
    {
        public Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts) => Task.WhenAll(accepts.Select(accept => AskAsync(envelope, accept)));

        public async Task<Message> AskAsync(Envelope envelope, Message request) =>
            Sent(await host.ReceiveAsync(Sent(envelope).From, (PeerRequest)Sent(request)));

        public async Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request) => Sent(await host.ProposeAsync(Sent(request)));

        public async Task<int[]?> AskLeasesAsync(Envelope envelope, LeaseRequest request) => Sent(await host.AskLeasesAsync(Sent(request)));

        private T Sent<T>(T message) => serializer.Deserialize<T>(serializer.SerializeToArray(message))!;
    }
}
