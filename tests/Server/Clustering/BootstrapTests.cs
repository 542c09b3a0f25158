using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Nodes that were all given the same addresses, over loopback TCP.</summary>
public sealed class BootstrapTests : IAsyncDisposable
{
    private readonly string[] _addresses = [.. Enumerable.Range(0, 3).Select(_ => $"{RegisterCluster.NewAddress()}")];
    private readonly List<RegisterNode> _nodes = [];
    private int _created;

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
        {
            await node.DisposeAsync();
        }
    }

    [Fact]
    public async Task Nodes_SameList_BootstrapOneClusterAndTheFirstRejoinsWithAnEmptyDisk()
    {
        var first = Create(0, "FIRST", _addresses);
        var starting = new[] { first.StartAsync(), Create(1, "SECOND", _addresses).StartAsync() };
        await Wait.UntilAsync(() => Task.FromResult(first.Address.Length > 0), "the first node listens");
        Assert.All(starting, task => Assert.False(task.IsCompleted));

        await Create(2, "THIRD", _addresses).StartAsync();
        await Task.WhenAll(starting).WaitAsync(TestTimes.Hang);
        await first.DisposeAsync();
        var fresh = Create(0, "FRESH", _addresses);
        await fresh.StartAsync().WaitAsync(TestTimes.Hang);

        Assert.Equal(["1"], _nodes.Select(node => node.ClusterId).Distinct());
    }

    [Fact]
    public async Task Nodes_EachFirstOnItsOwnList_BootstrapOneCluster()
    {
        // The last two do not know each other.
        var starting = _addresses.Select((own, i) => Create(i, $"N{i ^ 1}", i == 0 ? _addresses : [own, _addresses[0]]).StartAsync()).ToList();
        await Task.WhenAll(starting).WaitAsync(TestTimes.Hang);

        Assert.Equal(["1"], _nodes.Select(node => node.ClusterId).Distinct());
        Assert.Equal(1, _created);
    }

    /// <summary>
    /// The only node that kept its data has moved. The others have new disks, and their list lacks its new address.
    /// </summary>
    [Fact]
    public async Task Node_ContactedByAMemberThatMoved_JoinsThatClusterWithoutBootstrapping()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var member = cluster.Nodes[0];
        var node = Create(0, "WIPED", _addresses[..2]);
        var starting = node.StartAsync();
        using var client = new RegisterClient(TestTimes.Hang, TestTimes.Hang, TimeProvider.System);

        await client.CallAsync(_addresses[0], cluster.ClusterId, new HelloRequest(member.Self, member.Address), default);

        await starting.WaitAsync(TestTimes.Hang);
        Assert.Equal((cluster.ClusterId, 0), (node.ClusterId, _created));
    }

    /// <summary>The node's disk was replaced and the node list was omitted. The second cluster must accept no writes.</summary>
    [Fact]
    public async Task BootstrapNode_AnotherClusterClaimsItsAddress_IsNotified()
    {
        var told = new List<string>();
        var options = new RegisterNodeOptions
        {
            Self = NodeId.Parse("ALONE"),
            ClusterId = "own",
            ClusterName = "test",
            ListenEndpoint = System.Net.IPEndPoint.Parse(_addresses[0]),
            Displaces = told.Add,
        };
        await using var node = new RegisterNode(options.WithLongTimeouts());
        await node.StartAsync();
        using var client = new RegisterClient(TestTimes.Hang, TestTimes.Hang, TimeProvider.System);

        await client.CallAsync(_addresses[0], "own", new ReadRequest(), default, NodeId.Parse("ALONE"));
        Assert.Empty(told);
        await client.CallAsync(_addresses[0], "old", new HeartbeatRequest([]), default, NodeId.Parse("LOST"));
        await client.CallAsync(_addresses[0], "old", new HeartbeatRequest([]), default, NodeId.Parse("LOST"));

        Assert.Equal(["old", "old"], told);
    }

    /// <summary>Two of three disks were replaced, and the list given to those nodes lacks the third node.</summary>
    [Fact]
    public async Task Nodes_AnotherClusterClaimsOneOfThem_DoNotBootstrapAndJoinItOnceReachable()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var member = cluster.Nodes[0];
        var called = Create(0, "WIPED", _addresses[..2]);
        var starting = new List<Task> { called.StartAsync() };
        using var client = new RegisterClient(TestTimes.Hang, TestTimes.Hang, TimeProvider.System);
        await client.CallAsync(_addresses[0], cluster.ClusterId, new HeartbeatRequest([]), default, NodeId.Parse("LOST"));

        var other = Create(1, "OTHER", _addresses[..2]);
        starting.Add(other.StartAsync());
        await Wait.UntilAsync(() => Task.FromResult(called.WaitReason?.Contains(
            "still running", StringComparison.Ordinal) == true && other.WaitReason is not null), "both nodes wait");
        await client.CallAsync(_addresses[0], cluster.ClusterId, new HelloRequest(member.Self, member.Address), default);
        await Task.WhenAll(starting).WaitAsync(TestTimes.Hang);

        Assert.Equal(0, _created);
        Assert.Equal([cluster.ClusterId], _nodes.Select(node => node.ClusterId).Distinct());
    }

    private RegisterNode Create(int index, string id, string[] attach)
    {
        var options = new RegisterNodeOptions
        {
            Self = NodeId.Parse(id),
            ClusterName = "test",
            ListenEndpoint = System.Net.IPEndPoint.Parse(_addresses[index]),
            CreateCluster = _ => Task.FromResult($"{Interlocked.Increment(ref _created)}"),
        };
        Array.ForEach(attach, options.Attach.Add);
        var node = new RegisterNode(options.WithLongTimeouts());
        _nodes.Add(node);
        return node;
    }
}
