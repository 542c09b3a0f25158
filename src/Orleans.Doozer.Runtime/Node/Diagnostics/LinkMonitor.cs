using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>
/// Probes the links between voters that carry no heartbeats. Two followers exchange no messages until their leader stops, so a
/// cut between them would otherwise be noticed only when it prevents the election. A link also fails if only the membership
/// register cannot use it.
/// </summary>
internal sealed partial class LinkMonitor(
    OpenStores stores, ReplicaServices services, NodeLocator locator, IGrainFactory grains, HostHooks? hooks = null)
    : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private readonly PeriodicTimer _timer = new(Interval, services.Time);

    public void Start() => _ = EmptyContext.StartAsync(RunAsync);

    public void Dispose() => _timer.Dispose();

    [LoggerMessage(LogLevel.Debug, "Node {Node} did not answer a probe: {Reason}")]
    private static partial void LogProbeFailed(ILogger logger, NodeId node, string reason);

    private static bool NeedsProbe(ReplicaHost host, NodeId voter)
    {
        var leader = host.Leader.Node;
        return leader != host.Self && leader != voter;
    }

    private async Task RunAsync()
    {
        while (await _timer.WaitForNextTickAsync())
        {
            var checks =
                from store in stores.All
                where store.Host.Status.IsVoter
                from voter in store.Host.Status.Voters
                where voter != stores.Self
                group store.Host by voter into shared
                select CheckAsync(shared.Key, probes: shared.Any(host => NeedsProbe(host, shared.Key)));
            var failed = await Task.WhenAll(checks);
            services.Links.RecordRound(failed.OfType<ProbedPeer>());
        }
    }

    /// <summary>Returns the node's silo if it is active but does not answer, and otherwise null.</summary>
    private async Task<ProbedPeer?> CheckAsync(NodeId node, bool probes)
    {
        if (locator.Find(node.Value) is not { } silo)
        {
            return null;
        }

        try
        {
            if (probes)
            {
                // An empty batch takes the route of Paxos messages, but steps no replica. The call has its own timeout.
                await grains.GetGrain<IHeartbeatGrain>(GrainPeers.HeartbeatKeyOf(node)).Heartbeats(services.Envelope, [], []);
            }

            return hooks?.IsUnresponsive(node) == true ? new(node, silo) : null;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            LogProbeFailed(services.Logger, node, exception.Message);
            return new(node, silo);
        }
    }
}
