using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Takes the dependencies that a node's stores share from its silo.</summary>
internal static class NodeServices
{
    /// <summary>Creates the services. All protocols and leases of the node use <paramref name="time"/>.</summary>
    public static ReplicaServices Create(IServiceProvider silo, TimeProvider time)
    {
        var options = silo.GetRequiredService<IOptions<DoozerOptions>>().Value;
        options.SiloEndpoint = silo.GetRequiredService<ILocalSiloDetails>().SiloAddress.Endpoint.ToString();
        options.OrleansClusterId = silo.GetRequiredService<ILocalSiloDetails>().ClusterId;
        var journal = silo.GetRequiredService<NodeJournal>();
        var fault = silo.GetRequiredService<NodeFault>();
        var logger = silo.GetRequiredService<ILogger<OpenStores>>();
        return new(
            silo.GetRequiredService<NodeIdentity>(), CreatePeers(silo), journal.Journal, options, time, logger,
            silo.GetRequiredService<DoozerMetrics>(), reason => _ = ReportAsync(reason, journal, fault, logger))
        {
            Ticks = options.Stores.Count > 1 ? new(time, options.Times, HeartbeatBatch.Collect) : null,
            ResumeCheck = silo.GetService<IResumeCheck>(),
            Silo = silo.GetRequiredService<CallingSilo>(),
        };
    }

    /// <summary>Creates the identity with which the silo calls other nodes.</summary>
    public static CallingSilo CreateCaller(IServiceProvider silo) => new(
        silo.GetRequiredService<ILocalSiloDetails>().SiloAddress,
        () => silo.GetRequiredService<IClusterMembershipService>().Refresh(default, CancellationToken.None).AsTask(),
        DoozerClock.Of(silo), silo.GetRequiredService<ILogger<CallingSilo>>());

    /// <summary>Creates a transport, which caches the grain references of the stores that use it.</summary>
    public static GrainPeers CreatePeers(IServiceProvider silo) =>
        new(silo.GetRequiredService<IGrainFactory>(), silo.GetRequiredService<NodeLocator>());

    private static async Task ReportAsync(Exception reason, NodeJournal journal, NodeFault fault, ILogger logger)
    {
        try
        {
            // Only the current leader knows that this node has lost votes. Fence the journal now, so that the node cannot restart
            // and vote under a later leader.
            await (reason is ForgottenVotesException ? journal.FenceAsync(reason.Message) : Task.CompletedTask);
        }
        catch (JournalException exception)
        {
            StoreLogMessages.FenceFailed(logger, exception.Message);
        }
        finally
        {
            fault.Report(reason);
        }
    }
}
