using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;

namespace Doozer.Silo;

/// <summary>Facts about a cluster that no other node has joined yet.</summary>
internal static class NewCluster
{
    /// <summary>
    /// Returns a warning while no other node on the list has joined. After a restore or a recovery, those nodes may still have
    /// their old data.
    /// </summary>
    public static IEnumerable<string> WarningsOf(SiloSettings settings, IStoreNode node) =>
        settings.Attach.Count >= 3 && settings.Voters > 1 && node.HasJoined && ControlFiles.Nodes(node.Current).Count == 1
            ? [$"The disk of {settings.Name} has the only copy: no other node on its list has joined. "
                + "Start them, with empty data directories."]
            : [];

    /// <summary>Delays a new node without a node list until a running cluster would have claimed its address.</summary>
    public static Task WaitForAddressClaimAsync(SiloSettings settings, bool isNew, TimeProvider time,
        CancellationToken cancellationToken) =>
        IdentityRules.AwaitsClaim(isNew, hasSource: settings is not { Attach.Count: 0, Boot: null })
            ? Task.Delay(IdentityMonitor.Interval * 2, time, cancellationToken) : Task.CompletedTask;
}
