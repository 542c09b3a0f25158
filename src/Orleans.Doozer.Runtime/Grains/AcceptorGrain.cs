using Orleans.Concurrency;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.GrainDirectory;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// Promises and votes for one node in one store's Paxos instance. Each call steps the replica in its own turn, or shares a step
/// that is already running. The votes belong to the silo's journal, so deactivation loses none.
/// </summary>
[AcceptorQuorumPlacement, GrainDirectory(NodeGrainDirectory.Name), KeepAlive, Orleans.Placement.Immovable, Reentrant]
internal sealed class AcceptorGrain(StoreHosts stores) : NodeGrain(stores), IAcceptorGrain
{
    public Task<Message> Prepare(Envelope envelope, Prepare prepare) => Host.ReceiveAsync(RequireMember(envelope), prepare);

    public Task<Message[]> Accept(Envelope envelope, Accept[] accepts) => Host.AcceptAsync(RequireMember(envelope), accepts);

    public Task<Message> HighestAccepted(Envelope envelope, HighestAcceptedQuery query) =>
        Host.ReceiveAsync(RequireMember(envelope), query);
}
