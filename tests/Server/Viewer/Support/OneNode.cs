using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Viewer.Tests.Support;

/// <summary>A single-node cluster shared by non-destructive tests. Each test uses its own files.</summary>
public sealed class OneNode : IAsyncLifetime
{
    private DoozerTestCluster? _cluster;
    private int _used;

    public DoozerTestCluster Cluster => _cluster!;

    public DoozerTestNode Node => Cluster.Node(0);

    /// <summary>A directory that no other test uses.</summary>
    public string NewDirectory() => $"/t{Interlocked.Increment(ref _used)}";

    public async Task InitializeAsync() => _cluster = await StableCluster.StartAsync(1);

    public async Task DisposeAsync() => await Cluster.DisposeAsync();
}

[CollectionDefinition(nameof(OneNode))]
public sealed class OneNodeGroup : ICollectionFixture<OneNode>;
