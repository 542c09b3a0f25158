using Orleans.Concurrency;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.GrainDirectory;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>Passes each heartbeat of a shared call to its store's replica.</summary>
[AcceptorQuorumPlacement, GrainDirectory(NodeGrainDirectory.Name), KeepAlive, Orleans.Placement.Immovable, Reentrant]
[GrainType("doozer.heartbeat")]
internal sealed class HeartbeatGrain(OpenStores hosts) : NodeGrain(hosts), IHeartbeatGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        RequireOwnKey();
        return Task.CompletedTask;
    }

    public async Task<HeartbeatReply?[]> Heartbeats(Envelope envelope, string[] stores, Heartbeat[] heartbeats)
    {
        var from = RequireMember(envelope);
        if (stores is null || stores.Length != heartbeats?.Length)
        {
            throw new DoozerException(DoozerErrorCode.Other, "a peer sent incomplete heartbeats");
        }

        var replies = new HeartbeatReply?[stores.Length];
        for (var i = 0; i < replies.Length; i++)
        {
            // Waiting for a store that is in a long step would make the leaders of all the others lose this follower.
            var reply = DeliverAsync(stores[i], from, heartbeats[i]);
            reply.Ignore();
            if (reply.IsCompletedSuccessfully)
            {
                replies[i] = await reply as HeartbeatReply;
            }
        }

        return replies;
    }

    // A store's failure stays in its task. The leader receives that failure when it resends the heartbeat alone.
    private async Task<Message> DeliverAsync(string store, NodeId from, Heartbeat heartbeat) =>
        await Stores.GetHost(store).ReceiveAsync(from, heartbeat);
}
