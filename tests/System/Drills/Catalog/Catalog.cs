namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>All drills. Each is a method that reads its options and returns its row.</summary>
internal static partial class Catalog
{
    /// <summary>The smallest heap that docs/limits.md recommends.</summary>
    private const int RecommendedHeapMiB = 128;

    /// <summary>A request timeout that is short enough for unresponsive nodes to keep receiving new requests.</summary>
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(2);

    public static IReadOnlyList<Func<DrillOptions, Drill>> All { get; } =
    [
        Failover, Join, Restarts, Wipes, Survivors, Damage, Cuts, Elastic,
        Pressure, Neighbors, Crowd, Capacity, Soak,
        Locks, Jobs, Midnight, States, Features,
        Silos, Outages, Partitions, Runbooks,
        Streams, SeparateStreams, FullStreams, Commits,
        Upgrade, Migrate, Routed, UpgradeViews, UpgradeStreams,
    ];

    /// <summary>Returns the watches, and the loads of a routing silo and a second store in the runs that have them.</summary>
    private static Workload[] Extras() => [new Calls(), new SecondStore(), new Watches()];

    private static Setup AllVote(int nodes) => new() { Nodes = nodes, Node = new() { Voters = nodes } };
}
