using Orleans.Concurrency;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.GrainDirectory;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// The address of one node's acceptor in one store's Paxos instance. It has no state, because acceptor and learner share one log:
/// each call steps the replica that <see cref="KeyStoreGrain"/> owns. While that is closed, a call fails like a lost message.
/// </summary>
[AcceptorQuorumPlacement, GrainDirectory(NodeGrainDirectory.Name), KeepAlive, Orleans.Placement.Immovable, Reentrant]
internal sealed class AcceptorGrain(OpenStores stores) : NodeGrain(stores), IAcceptorGrain
{
    public Task<Message> Prepare(Envelope envelope, Prepare prepare) => Host.ReceiveAsync(RequireMember(envelope), prepare);

    public Task<Message[]> Accept(Envelope envelope, Accept[] accepts) => Host.AcceptAsync(RequireMember(envelope), accepts);

    public Task<Message> HighestAccepted(Envelope envelope, HighestAcceptedQuery query) =>
        Host.ReceiveAsync(RequireMember(envelope), query);
}
