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

    /// <summary>Runs a check on every store. Returns a failure if there is one, otherwise a warning, otherwise null.</summary>
    public async Task<HealthFinding?> CheckAsync(HealthCheck check)
    {
        // The state is read once, so that all facts describe the same silo, even during a restart.
        var state = node.State;
        var findings = await Task.WhenAll(state.Stores.DefaultIfEmpty().Select(CheckStoreAsync));
        return findings.OfType<HealthFinding>().OrderBy(finding => finding.IsWarning).FirstOrDefault();

        async Task<HealthFinding?> CheckStoreAsync(ServingNode? store)
        {
            var finding = await NodeProblems.CheckAsync(check, new Facts(this, store, state.Reason, options, time));
            return finding is null || state.Stores.Count < 2
                ? finding
                : finding with { Message = $"store {store!.Store.Store}: {finding.Message}" };
        }
    }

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

    private sealed class Facts(
        LocalNode owner, ServingNode? store, string? reason, DoozerViewerOptions options, TimeProvider time)
        : ILocalNode
    {
        public bool IsServing => store is not null;

        public string? Reason => reason;

        public StatusReport? Report => store is { } serving ? StatusReports.Of(serving.Store.Status) : null;

        public HealthSummary? Cluster => store?.Health.Summary;

        public bool KnowsLeader => store is { Store.Leader.IsNone: false };

        public long UnappliedSlots => store?.Store.Status is { } status ? status.Decided - status.Applied : 0;

        public DateTimeOffset? CertificateExpiry => options.Cluster?.Expires;

        public DateTimeOffset Now => time.GetUtcNow();

        public TimeSpan Timeout => options.CheckTimeout;

        public async Task<bool> IsReplicaStalledAsync() =>
            store is { } serving && await owner.IsReplicaStalledAsync(serving);

        public async Task<QuorumRead> ReadQuorumAsync() =>
            store is { } serving ? await owner.ReadQuorumAsync(serving) : default;
    }
}
