using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Viewer.Health;

/// <summary>
/// Gathers the facts that the rules in <see cref="NodeProblems"/> evaluate. Probes are unauthenticated, so expensive queries run
/// at most once a second.
/// </summary>
internal sealed class LocalNode(ViewerNode node, DoozerViewerOptions options, TimeProvider time)
{
    private static readonly TimeSpan CacheDuration = TimeSpan.FromSeconds(1);
    private readonly CachedQuery<bool> _ping = new(CacheDuration, time);
    private readonly CachedQuery<QuorumRead> _quorum = new(CacheDuration, time);

    /// <summary>Returns the facts for one check. They all describe the same silo, even during a restart.</summary>
    public ILocalNode Observe() => new Facts(this, node.State, options, time);

    private Task<bool> IsReplicaStalledAsync(ServingNode serving) => _ping.GetAsync(serving, async () =>
    {
        using var timeout = new CancellationTokenSource(options.CheckTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, serving.Stopped);
        try
        {
            await serving.Inspector.PingAsync(linked.Token);
            return false;
        }
        catch (OperationCanceledException)
        {
            return !serving.Stopped.IsCancellationRequested;
        }
    });

    private Task<QuorumRead> ReadQuorumAsync(ServingNode serving) => _quorum.GetAsync(serving, async () =>
    {
        using var timeout = new CancellationTokenSource(options.CheckTimeout, time);
        try
        {
            await serving.Store.ReadAsync(DoozerRead.Linearizable, timeout.Token);
            return default;
        }
        catch (OperationCanceledException)
        {
            return new QuorumRead(TimedOut: true);
        }
        catch (DoozerException exception)
        {
            return new QuorumRead(Error: exception.Message);
        }
    });

    private sealed class Facts(LocalNode owner, ViewerState state, DoozerViewerOptions options, TimeProvider time) : ILocalNode
    {
        public bool IsServing => state.Serving is not null;

        public string? Reason => state.Reason;

        public StatusReport? Report => state.Serving is { } serving ? StatusReports.Of(serving.Store.Status) : null;

        public HealthSummary? Cluster => state.Serving?.Health.Summary;

        public bool KnowsLeader => state.Serving is { Store.Leader.IsNone: false };

        public long UnappliedSlots => state.Serving?.Store.Status is { } status ? status.Decided - status.Applied : 0;

        public DateTimeOffset? CertificateExpiry => options.Cluster?.Expires;

        public DateTimeOffset Now => time.GetUtcNow();

        public TimeSpan Timeout => options.CheckTimeout;

        public async Task<bool> IsReplicaStalledAsync() =>
            state.Serving is { } serving && await owner.IsReplicaStalledAsync(serving);

        public async Task<QuorumRead> ReadQuorumAsync() =>
            state.Serving is { } serving ? await owner.ReadQuorumAsync(serving) : default;
    }
}
