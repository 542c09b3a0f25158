using System.Collections.Concurrent;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>Reaches other nodes through their grains.</summary>
internal sealed class GrainPeers(IGrainFactory grains, NodeLocator locator) : IPeers
{
    // The references are cached because the grain factory inspects attributes on every call.
    private readonly ConcurrentDictionary<(string Store, NodeId Node), GrainPeer> _known = [];

    /// <summary>Returns the key of a node's <see cref="IHeartbeatGrain"/>, which serves all its stores.</summary>
    public static string HeartbeatKeyOf(NodeId node) => NodeGrainKeys.Create("*", node.Value);

    /// <inheritdoc/>
    /// <remarks>An inactive node gets no calls, because each would throw and add a line to Orleans' log. Nothing is cached for it
    /// either, because its id may come from a request with a made-up sender.</remarks>
    public IPeer? Find(string store, NodeId node)
    {
        if (node.IsNone || locator.Find(node.Value) is null)
        {
            return null;
        }

        return _known.GetOrAdd((store, node), static (key, factory) => new GrainPeer(factory, key.Store, key.Node), grains);
    }

    public IReadOnlyList<NodeId> ActiveNodes() => locator.ActiveNodes();

    public bool IsActive(NodeId node) => locator.Find(node.Value) is not null;

    private sealed class GrainPeer(IGrainFactory grains, string store, NodeId node) : IPeer, IHeartbeatRoute
    {
        private readonly IAcceptorGrain _acceptor = grains.GetGrain<IAcceptorGrain>(NodeGrainKeys.Create(store, node.Value));
        private readonly IKeyStoreGrain _keyStore = grains.GetGrain<IKeyStoreGrain>(NodeGrainKeys.Create(store, node.Value));
        private IHeartbeatGrain? _heartbeats;

        public string Store => store;

        public NodeId Node => node;

        public Task<Message> SendAloneAsync(Envelope envelope, Heartbeat heartbeat) => _keyStore.Heartbeat(envelope, heartbeat);

        public Task<HeartbeatReply?[]> SendTogetherAsync(Envelope envelope, string[] stores, Heartbeat[] heartbeats)
        {
            _heartbeats ??= grains.GetGrain<IHeartbeatGrain>(HeartbeatKeyOf(node));
            return _heartbeats.Heartbeats(envelope, stores, heartbeats);
        }

        public Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts) => _acceptor.Accept(envelope, accepts);

        public Task<Message> SendAsync(Envelope envelope, Message request) => request switch
        {
            Prepare prepare => _acceptor.Prepare(envelope, prepare),
            HighestAcceptedQuery query => _acceptor.HighestAccepted(envelope, query),
            Heartbeat heartbeat => HeartbeatBatch.SendAsync(this, envelope, heartbeat),
            AppliedQuery query => _keyStore.Applied(envelope, query),
            PreVote preVote => _keyStore.PreVote(envelope, preVote),
            Fetch fetch => _keyStore.Fetch(envelope, fetch),
            _ => throw new InvalidOperationException($"{request.GetType().Name} is not a request"),
        };

        public Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request) => _keyStore.Propose(envelope, request);

        public Task<int[]?> RequestLeasesAsync(Envelope envelope, LeaseRequest request) => _keyStore.Leases(envelope, request);

        public Task<SnapshotChunk> FetchSnapshotAsync(Envelope envelope, int chunk) => _keyStore.FetchSnapshot(envelope, chunk);

        public Task<NodeStatus> GetStatusAsync(Envelope envelope) => _keyStore.Status(envelope);

        public Task<ProtocolPage> GetProtocolAsync(Envelope envelope, long after, int limit) =>
            _keyStore.Protocol(envelope, after, limit);
    }
}
