using System.Collections.Concurrent;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>Reaches other nodes through their grains.</summary>
internal sealed class GrainPeers(IGrainFactory grains, NodeLocator locator) : IPeers
{
    // The grain factory looks at attributes each time.
    private readonly ConcurrentDictionary<(string Store, NodeId Node), GrainPeer> _known = [];

    /// <inheritdoc/>
    /// <remarks>A node that is down gets no calls: each would fail with an exception and a line in Orleans' log. And somebody may have asked under a name that
    /// he made up: nothing is kept for it.</remarks>
    public IPeer? Find(string store, NodeId node) => node.IsNone || locator.Find(node.Value) is null ? null
        : _known.GetOrAdd((store, node), static (key, grains) => new GrainPeer(grains, NodeGrainKeys.Create(key.Store, key.Node.Value)), grains);

    private sealed class GrainPeer(IGrainFactory grains, string key) : IPeer
    {
        private readonly IAcceptorGrain _acceptor = grains.GetGrain<IAcceptorGrain>(key);
        private readonly IKeyStoreGrain _keyStore = grains.GetGrain<IKeyStoreGrain>(key);

        public Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts) => _acceptor.Accept(envelope, accepts);

        public Task<Message> AskAsync(Envelope envelope, Message request) => request switch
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

        public Task<int[]?> AskLeasesAsync(Envelope envelope, LeaseRequest request) => _keyStore.Leases(envelope, request);
    }
}
