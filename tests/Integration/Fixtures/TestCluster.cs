using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Starts the clusters of this assembly, with timeouts that a busy machine does not reach.</summary>
internal static class TestCluster
{
    /// <summary>Gets a lease TTL that outlasts every test, so that only a release frees a lock.</summary>
    public static TimeSpan LongLease { get; } = TimeSpan.FromHours(1);

    // xUnit has no fixture that classes in different collections can share, so these clusters start on first use and run
    // until the process exits.

    /// <summary>Gets the cluster whose default store test classes use concurrently.</summary>
    public static Lazy<Task<DoozerTestCluster>> Concurrent { get; } = new(() => Task.Run(() => StartAsync(3)));

    /// <summary>Gets the cluster of <see cref="ExclusiveCluster"/>.</summary>
    public static Lazy<Task<DoozerTestCluster>> Exclusive { get; } = new(() => Task.Run(() => StartAsync(3)));

    /// <summary>Gets the cluster of <see cref="IsolatedStoreTest"/>, whose partitions need elections.</summary>
    public static Lazy<Task<DoozerTestCluster>> WithElections { get; } = new(() => Task.Run(() => StartWithElectionsAsync(3)));

    /// <summary>Gets the cluster of the tests that need no second node.</summary>
    public static Lazy<Task<DoozerTestCluster>> OneNode { get; } = new(() => Task.Run(() => StartAsync(1)));

    /// <summary>Starts a cluster whose leader changes only by a handover.</summary>
    public static Task<DoozerTestCluster> StartAsync(
        int nodes, Action<DoozerTestClusterOptions>? configure = null, CancellationToken cancellationToken = default) =>
        StartWithElectionsAsync(
            nodes,
            options =>
            {
                configure?.Invoke(options);
                options.ConfigureNode = UseLongElections + options.ConfigureNode;
            },
            cancellationToken);

    /// <summary>Starts a cluster with the default election timeouts. Its leader can change at any time.</summary>
    public static Task<DoozerTestCluster> StartWithElectionsAsync(
        int nodes, Action<DoozerTestClusterOptions>? configure = null, CancellationToken cancellationToken = default) =>
        DoozerTestCluster.StartAsync(
            nodes,
            options =>
            {
                options.StartTimeout = TestTimes.Hang;
                configure?.Invoke(options);
                options.ConfigureDoozerClient = UseLongTimeouts + options.ConfigureDoozerClient;
            },
            cancellationToken);

    /// <summary>Gives a client timeouts and a lease that a busy machine does not exceed.</summary>
    public static void UseLongTimeouts(DoozerClientOptions options)
    {
        options.RequestTimeout = TestTimes.Hang;
        options.LeaseTime = LongLease;

        // A slow write must not be resent: the second attempt would be audited too, or meet a limit that the first one reached.
        options.AttemptTimeout = TestTimes.Hang;
        options.SilenceTimeout = TestTimes.Hang;
    }

    private static void UseLongElections(int index, DoozerOptions node) => node.Times = TestTimes.LongElections;
}
