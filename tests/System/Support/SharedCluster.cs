namespace Orleans.Doozer.SystemTests;

/// <summary>
/// A node that many tests share, because starting it takes longer than most of them. A test may leave it stopped.
/// </summary>
public class SharedNode : IAsyncLifetime
{
    private DoozerdCluster? _cluster;

    /// <summary>Gets the number of nodes.</summary>
    protected virtual int Nodes => 1;

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>Returns the cluster with all nodes running and voting, regardless of what the previous test did.</summary>
    internal async Task<DoozerdCluster> StartAsync()
    {
        _cluster ??= new DoozerdCluster(ClusterPlan.OnLoopback(Nodes));
        await _cluster.StartNodesAsync();
        return _cluster;
    }

    public async Task DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }
}

/// <summary>Three shared nodes that tests may kill, freeze and load.</summary>
public sealed class SharedCluster : SharedNode
{
    protected override int Nodes => 3;
}

/// <summary>Collections run in parallel, up to one per processor, because their tests mostly wait.</summary>
[CollectionDefinition(Name)]
public sealed class ClusterTests : ICollectionFixture<SharedCluster>
{
    public const string Name = "cluster";
}

[CollectionDefinition(Name)]
public sealed class NodeTests : ICollectionFixture<SharedNode>
{
    public const string Name = "node";
}
