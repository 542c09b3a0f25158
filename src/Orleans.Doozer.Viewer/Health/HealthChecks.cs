using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Viewer.Health;

/// <summary>The named health checks. Probes are unauthenticated, so expensive checks run at most once a second.</summary>
internal sealed class HealthChecks(ViewerNode node, DoozerViewerOptions options, TimeProvider time)
{
    // A healthy follower always lags by a few slots. This is the same lag that disqualifies a candidate.
    private const long LagSlots = 1024;
    private static readonly TimeSpan CacheDuration = TimeSpan.FromSeconds(1);
    private readonly CachedQuery<HealthCheckResult> _loop = new(CacheDuration, time);
    private readonly CachedQuery<HealthCheckResult> _quorum = new(CacheDuration, time);

    public static void Add(IServiceCollection services)
    {
        services.AddSingleton<HealthChecks>();
        var checks = services.AddHealthChecks();
        Add(checks, "loop", HealthRoutes.Live, check => check.LoopAsync());
        Add(checks, "silo", HealthRoutes.Ready, check => Task.FromResult(check.Silo()));
        Add(checks, "joined", HealthRoutes.Ready, check => Task.FromResult(check.Joined()));
        Add(checks, "leader", HealthRoutes.Ready, check => Task.FromResult(check.Leader()));
        Add(checks, "quorum", HealthRoutes.Ready, check => check.QuorumAsync());
        Add(checks, "writes", HealthRoutes.Ready, check => Task.FromResult(check.Writes()));
        Add(checks, "disk", HealthRoutes.Ready, check => Task.FromResult(check.Disk()));
        Add(checks, "caught-up", HealthRoutes.Ready, check => Task.FromResult(check.CaughtUp()));
        Add(checks, "certificate", HealthRoutes.Ready, check => Task.FromResult(check.Certificate()));
    }

    private static void Add(
        IHealthChecksBuilder checks, string name, string tag, Func<HealthChecks, Task<HealthCheckResult>> check) =>
        checks.Add(new HealthCheckRegistration(name, services => new Check(check, services), failureStatus: null, tags: [tag]));

    private static HealthCheckResult NotReady => Unhealthy("the node is not ready");

    private static HealthCheckResult Unhealthy(string reason) => HealthCheckResult.Unhealthy(reason);

    /// <summary>Checks that the replica still steps. A process without a silo has none, and must not be killed for it.</summary>
    private Task<HealthCheckResult> LoopAsync() => node.State.Serving is { } serving
        ? _loop.GetAsync(serving, async () =>
        {
            using var timeout = new CancellationTokenSource(options.CheckTimeout, time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, serving.Stopped);
            try
            {
                await serving.Inspector.PingAsync(linked.Token);
                return HealthCheckResult.Healthy();
            }
            catch (OperationCanceledException)
            {
                return serving.Stopped.IsCancellationRequested
                    ? HealthCheckResult.Healthy()
                    : Unhealthy($"the replica has not responded for {options.CheckTimeout.TotalSeconds:0.#} s");
            }
        })
        : Task.FromResult(HealthCheckResult.Healthy());

    /// <summary>Fails if this node has one of the given problems.</summary>
    private static HealthCheckResult HasNone(ServingNode serving, params NodeProblem[] problems) =>
        NodeProblems.ExplainOwn(StatusReports.Of(serving.Store.Status), problems) is { } problem
            ? Unhealthy(problem)
            : HealthCheckResult.Healthy();

    private HealthCheckResult Silo() => node.State switch
    {
        { Serving: { } serving } => HasNone(serving, NodeProblems.Broken),
        var state => state.Reason is { } reason ? Unhealthy(reason) : NotReady,
    };

    private HealthCheckResult Joined() => node.State.Serving is { } serving ? HasNone(serving, NodeProblems.Joining) : NotReady;

    private HealthCheckResult Leader() => node.State.Serving?.Store.Leader.IsNone == false
        ? HealthCheckResult.Healthy() : Unhealthy("this node knows no leader");

    /// <summary>A full store only degrades readiness: if no node were ready, no client could delete files.</summary>
    private HealthCheckResult Writes() => node.State.Serving switch
    {
        null => NotReady,
        { Health.Summary: { Status: ClusterHealth.Stopped } summary } => new(
            summary.AcceptsDeletes ? HealthStatus.Degraded : HealthStatus.Unhealthy,
            $"{summary.Description} {summary.Remedy}"),
        { Store.Status: { IsStoreFull: true } status } =>
            HealthCheckResult.Degraded(ClusterNotices.DescribeLowMemory(StatusReports.Of(status))),
        _ => HealthCheckResult.Healthy(),
    };

    private HealthCheckResult Disk() => node.State.Serving is { } serving
        ? HasNone(serving, NodeProblems.DiskFull, NodeProblems.DiskFailing)
        : HealthCheckResult.Healthy();

    private HealthCheckResult CaughtUp()
    {
        if (node.State.Serving?.Store.Status is not { HasJoined: true } status)
        {
            return Joined();
        }

        var lag = status.Decided - status.Applied;
        return lag > LagSlots ? Unhealthy($"this node is {lag} slots behind") : HealthCheckResult.Healthy();
    }

    private HealthCheckResult Certificate() => options.Cluster?.Expires is { } end && end <= time.GetUtcNow()
        ? Unhealthy($"this node's certificate expired on {end:yyyy-MM-dd}; connections fail. "
            + "Replace the file; it reloads automatically")
        : HealthCheckResult.Healthy();

    private Task<HealthCheckResult> QuorumAsync() => node.State.Serving is { } serving
        ? _quorum.GetAsync(serving, async () =>
        {
            using var timeout = new CancellationTokenSource(options.CheckTimeout, time);
            try
            {
                await serving.Store.ReadAsync(DoozerRead.Linearizable, timeout.Token);
                return HealthCheckResult.Healthy();
            }
            catch (OperationCanceledException)
            {
                return Unhealthy($"no majority of the voters answered within {options.CheckTimeout.TotalSeconds:0.#} s");
            }
            catch (DoozerException exception)
            {
                return Unhealthy(exception.Message);
            }
        })
        : Task.FromResult(NotReady);

    private sealed class Check(Func<HealthChecks, Task<HealthCheckResult>> check, IServiceProvider services) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context, CancellationToken cancellationToken = default) =>
            check(services.GetRequiredService<HealthChecks>());
    }
}
