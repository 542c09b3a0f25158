using System.Collections.Concurrent;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Connects tests to a running cluster over one transport. The tests must leave its nodes running.</summary>
public abstract class SharedCluster(bool isTcp, bool isExclusive) : IAsyncLifetime
{
    // The counter is static, because fixtures share clusters, and because metrics that carry a name are process-wide.
    private static int _names;
    private readonly ConcurrentQueue<DoozerClient> _clients = [];

    public DoozerTestCluster Cluster { get; private set; } = null!;

    public DoozerTestStore Store => Cluster.DefaultStore;

    /// <summary>Gets a client that uses the transport under test.</summary>
    public IDoozer Client { get; private set; } = null!;

    /// <summary>Creates a separate client that uses the transport under test. It is disposed with the fixture.</summary>
    public DoozerClient NewClient(DoozerClientOptions? options = null)
    {
        options ??= new();
        options.SinglePort = isTcp;
        TestCluster.UseLongTimeouts(options);
        var client = isTcp ? DoozerClient.Connect(Cluster.ConnectionString, options) : new(Cluster.ClusterClient, options);
        _clients.Enqueue(client);
        return client;
    }

    /// <summary>Returns a directory that no other test uses.</summary>
    public static string NewDirectory() => $"/test-{Interlocked.Increment(ref _names)}";

    public async Task InitializeAsync()
    {
        Cluster = await (isExclusive ? TestCluster.Exclusive : TestCluster.Concurrent).Value;
        Client = NewClient();
    }

    public Task DisposeAsync() => Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
}

/// <summary>The class fixture for the Orleans transport. Other classes write to the cluster concurrently.</summary>
public sealed class OverOrleans() : SharedCluster(isTcp: false, isExclusive: false);

/// <summary>The class fixture for the TCP transport. Other classes write to the cluster concurrently.</summary>
public sealed class OverTcp() : SharedCluster(isTcp: true, isExclusive: false);
