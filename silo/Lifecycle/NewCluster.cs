using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;

namespace Doozer.Silo;

/// <summary>Facts about a cluster that no other node has joined yet.</summary>
internal static class NewCluster
{
    /// <summary>Delays a new node without a node list until a running cluster would have claimed its address.</summary>
    public static Task WaitForAddressClaimAsync(SiloSettings settings, bool isNew, TimeProvider time,
        CancellationToken cancellationToken) =>
        IdentityRules.AwaitsClaim(isNew, hasSource: settings is not { Attach.Count: 0, Boot: null })
            ? Task.Delay(IdentityMonitor.Interval * 2, time, cancellationToken) : Task.CompletedTask;
}
