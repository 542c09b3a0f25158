using Orleans.Concurrency;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.GrainDirectory;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>Exposes the silo's watches to Orleans clients.</summary>
[AcceptorQuorumPlacement, GrainDirectory(NodeGrainDirectory.Name), KeepAlive, Orleans.Placement.Immovable, Reentrant]
internal sealed class WatchGrain(OpenStores stores) : NodeGrain(stores), IWatchGrain
{
    // Orleans treats a long call as lost, so a client that wants to wait longer polls again.
    private static readonly TimeSpan MaxPollTime = TimeSpan.FromSeconds(5);

    public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) =>
        Store.Node.WatchAsync(request with { MaxWait = Bounded(request.MaxWait) }, cancellationToken);

    public Task<WatchStreamChanged> Change(WatchStreamChange change) => Task.FromResult(Store.Watches.Streams.Change(change));

    public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) =>
        Store.Watches.Streams.FollowAsync(request with { MaxWait = Bounded(request.MaxWait) }, cancellationToken);

    internal static TimeSpan Bounded(TimeSpan wait) => TimeSpan.FromTicks(Math.Clamp(wait.Ticks, 0, MaxPollTime.Ticks));
}
