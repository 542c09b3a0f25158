using Orleans.Concurrency;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Runtime.Shutdown;
using Orleans.GrainDirectory;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// Proposes, learns and applies one store's log on one node. Each protocol call steps the replica in its own turn, or shares a
/// step that is already running. The replica belongs to the silo, so deactivation loses nothing.
/// </summary>
[AcceptorQuorumPlacement, GrainDirectory(NodeGrainDirectory.Name), KeepAlive, Orleans.Placement.Immovable, Reentrant]
internal sealed class KeyStoreGrain(StoreHosts stores, StoreShutdown shutdown) : NodeGrain(stores), IKeyStoreGrain
{
    public Task<Message> Heartbeat(Envelope envelope, Heartbeat heartbeat) => Host.ReceiveAsync(RequireMember(envelope), heartbeat);

    public Task<Message> Applied(Envelope envelope, AppliedQuery query) => Host.ReceiveAsync(RequireMember(envelope), query);

    public Task<Message> PreVote(Envelope envelope, PreVote preVote) => Host.ReceiveAsync(RequireMember(envelope), preVote);

    public Task<Message> Fetch(Envelope envelope, Fetch fetch) => Host.ReceiveAsync(RequireMemberOrJoining(envelope), fetch);

    public Task<ProposeReply> Propose(Envelope envelope, ProposeRequest request)
    {
        var (from, bytes) = (RequireMember(envelope), 0L);
        foreach (var command in request?.Commands ?? throw Incomplete())
        {
            bytes += command?.Length ?? throw Incomplete();
        }

        return Host.PeerBacklog.RunAsync(from, bytes, () => Host.ProposeAsync(request, from));
    }

    public Task<int[]?> Leases(Envelope envelope, LeaseRequest request)
    {
        var from = RequireMember(envelope);
        return request is { Leases.Length: <= StoreBatches.MaxLeases and var count }
            ? Host.LeaseBacklog.RunAsync(from, count * sizeof(long), () => Host.RequestLeasesAsync(request))
            : throw Incomplete();
    }

    public Task<SnapshotChunk> FetchSnapshot(Envelope envelope, int chunk) =>
        Host.Snapshots.ReadChunkAsync(RequireMemberOrJoining(envelope), chunk);

    public Task<NodeStatus> Status(Envelope envelope)
    {
        RequireMemberOrJoining(envelope);
        return Task.FromResult(shutdown.AddProgress(Stores.GetInspector(Host.Store).ReadStatus()));
    }

    public Task<ProtocolPage> Protocol(Envelope envelope, long after, int limit)
    {
        RequireMemberOrJoining(envelope);
        return Task.FromResult(Stores.GetInspector(Host.Store).ReadProtocol(after, limit));
    }

    private static DoozerException Incomplete() => new(DoozerErrorCode.Other, "a peer sent an incomplete or oversized request");
}
