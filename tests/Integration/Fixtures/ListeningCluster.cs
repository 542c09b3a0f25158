using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Three in-memory nodes that serve both transports, and the URI that lists their client ports.</summary>
/// <remarks>
/// xUnit has no fixture that classes in different collections can share, so these clusters start on first use and run until the
/// process exits.
/// </remarks>
internal sealed record ListeningCluster(DoozerTestCluster Cluster, NodeListeners Listeners, string Uri)
{
    /// <summary>Gets the cluster that test classes use concurrently.</summary>
    public static Lazy<Task<ListeningCluster>> Concurrent { get; } = new(() => Task.Run(StartAsync));

    /// <summary>Gets the cluster of <see cref="ExclusiveCluster"/>.</summary>
    public static Lazy<Task<ListeningCluster>> Exclusive { get; } = new(() => Task.Run(StartAsync));

    private static async Task<ListeningCluster> StartAsync()
    {
        var ports = TestPorts.Take(3);
        var cluster = await TestCluster.StartAsync(
            nodes: 3, options => options.ConfigureNode = (index, node) => node.Address = $"127.0.0.1:{ports[index]}");
        var listeners = await NodeListeners.StartAsync(cluster, ports);
        await cluster.UntilRegisteredAsync();
        return new(cluster, listeners, $"doozer:?{string.Join('&', ports.Select(port => $"ca=127.0.0.1:{port}"))}");
    }
}
