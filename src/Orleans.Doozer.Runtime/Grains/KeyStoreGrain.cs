using Orleans.Concurrency;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Runtime.Shutdown;
using Orleans.GrainDirectory;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// Owns one store's running Paxos instance on one node: it proposes, learns and applies the log, and feeds the topmost directory
/// grains. Activation opens the replica, and deactivation closes it. The votes stay in the silo's journal, so that is a restart
/// which loses nothing. Each protocol call steps the replica in its own turn, or shares a step that is already running.
/// </summary>
[AcceptorQuorumPlacement, GrainDirectory(NodeGrainDirectory.Name), KeepAlive, Orleans.Placement.Immovable, Reentrant]
internal sealed class KeyStoreGrain(OpenStores stores, StoreShutdown shutdown)
    : NodeGrain(stores), IKeyStoreGrain, IAsyncDisposable
{
    private ReplicaActivation? _replica;

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        await base.OnActivateAsync(cancellationToken);
        _replica = new ReplicaActivation(Host);
        await _replica.Opened.WaitAsync(cancellationToken);
        _replica.StartClock();
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        if (reason.ReasonCode == DeactivationReasonCode.ShuttingDown)
        {
            // No activation follows, so the silo's callers must not wait for one.
            Host.ShutDown();
        }

        return DisposeAsync().AsTask().WaitAsync(cancellationToken);
    }

    /// <summary>Closes the replica. An activation that has timed out gets only this call.</summary>
    public ValueTask DisposeAsync() => _replica?.DisposeAsync() ?? default;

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

        return Host.PeerBacklog.RunAsync(from, bytes, () => Store.Node.ProposeForwardedAsync(request, from));
    }

    public Task<int[]?> Leases(Envelope envelope, LeaseRequest request)
    {
        var from = RequireMember(envelope);
        return request is { Leases.Length: <= StoreBatches.MaxLeases and var count }
            ? Host.LeaseBacklog.RunAsync(from, count * sizeof(long), () => Host.RequestLeasesAsync(request))
            : throw Incomplete();
    }

    public Task<SnapshotChunk> FetchSnapshot(Envelope envelope, int chunk) =>
        Host.RequiredRunner.Snapshots.ReadChunkAsync(RequireMemberOrJoining(envelope), chunk);

    public Task<NodeStatus> Status(Envelope envelope)
    {
        var caller = RequireMemberOrJoining(envelope);
        var status = shutdown.AddProgress(Store.Inspector.ReadStatus());
        return Task.FromResult(InheritedFacts.AddTo(status, Host, caller));
    }

    public Task<ProtocolPage> Protocol(Envelope envelope, long after, int limit)
    {
        RequireMemberOrJoining(envelope);
        return Task.FromResult(Store.Inspector.ReadProtocol(after, limit));
    }

    private static DoozerException Incomplete() => new(DoozerErrorCode.Other, "a peer sent an incomplete or oversized request");
}
