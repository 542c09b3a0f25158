using System.Collections.Concurrent;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Replication;

/// <summary>Reaches other nodes through their grains.</summary>
internal sealed class GrainPeers(IGrainFactory grains, NodeLocator locator) : IPeers
{
    // The references are cached because the grain factory inspects attributes on every call.
    private readonly ConcurrentDictionary<(string Store, NodeId Node), GrainPeer> _known = [];

    /// <inheritdoc/>
    /// <remarks>An inactive node gets no calls, because each would throw and add a line to Orleans' log. Nothing is cached for it
    /// either, because its id may come from a request with a made-up sender.</remarks>
    public IPeer? Find(string store, NodeId node)
    {
        if (node.IsNone || locator.Find(node.Value) is null)
        {
            return null;
        }

        return _known.GetOrAdd(
            (store, node),
            static (key, grains) => new GrainPeer(grains, NodeGrainKeys.Create(key.Store, key.Node.Value)),
            grains);
    }

    private sealed class GrainPeer(IGrainFactory grains, string key) : IPeer
    {
        private readonly IAcceptorGrain _acceptor = grains.GetGrain<IAcceptorGrain>(key);
        private readonly IKeyStoreGrain _keyStore = grains.GetGrain<IKeyStoreGrain>(key);

        public Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts) => _acceptor.Accept(envelope, accepts);

        public Task<Message> SendAsync(Envelope envelope, Message request) => request switch
        {
            Prepare prepare => _acceptor.Prepare(envelope, prepare),
            HighestAcceptedQuery query => _acceptor.HighestAccepted(envelope, query),
            Heartbeat heartbeat => _keyStore.Heartbeat(envelope, heartbeat),
            AppliedQuery query => _keyStore.Applied(envelope, query),
            PreVote preVote => _keyStore.PreVote(envelope, preVote),
            Fetch fetch => _keyStore.Fetch(envelope, fetch),
            _ => throw new InvalidOperationException($"{request.GetType().Name} is not a request"),
        };

        public Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request) => _keyStore.Propose(envelope, request);

        public Task<int[]?> RequestLeasesAsync(Envelope envelope, LeaseRequest request) => _keyStore.Leases(envelope, request);
    }
}
