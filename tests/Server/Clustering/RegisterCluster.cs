using System.Net;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Register nodes over loopback TCP, with in-memory storage that survives restarts.</summary>
internal sealed class RegisterCluster : IAsyncDisposable
{
    private static int _next;
    private readonly Dictionary<int, (NodeId Node, MemoryRegisterStorage Storage)> _disks = [];
    private readonly Dictionary<int, IPEndPoint> _addresses = [];

    public string ClusterId { get; } = $"cluster-{Interlocked.Increment(ref _next)}";

    public Dictionary<int, RegisterNode> Nodes { get; } = [];

    public static async Task<RegisterCluster> StartAsync(int count)
    {
        var cluster = new RegisterCluster();
        for (var i = 0; i < count; i++)
        {
            var node = await cluster.StartNodeAsync(i);
            await cluster.Nodes[0].AddAcceptorAsync(node.Self, node.Address);
        }

        return cluster;
    }

    /// <summary>Reserves an address that no other test receives, even while its node restarts.</summary>
    public static IPEndPoint NewAddress() => new(IPAddress.Loopback, TestPorts.Take());

    public async Task<RegisterNode> StartNodeAsync(
        int index, Action<RegisterNodeOptions>? configure = null, TimeProvider? time = null)
    {
        if (!_disks.TryGetValue(index, out var disk))
        {
            _disks[index] = disk = (NodeId.Parse($"NODE{index}"), new MemoryRegisterStorage());
        }

        var options = new RegisterNodeOptions
        {
            Self = disk.Node,
            Storage = disk.Storage,
            ClusterId = index == 0 ? ClusterId : null,
            ClusterName = "test",
            ListenEndpoint = _addresses.GetValueOrDefault(index) ?? NewAddress(),
        }.WithLongTimeouts();
        if (index > 0 && _addresses.TryGetValue(0, out var first))
        {
            options.Attach.Add(first.ToString());
        }

        configure?.Invoke(options);
        var node = new RegisterNode(options, time: time);
        await node.StartAsync();
        _addresses[index] = options.ListenEndpoint!;
        return Nodes[index] = node;
    }

    /// <summary>Stops all nodes and restarts the first, without a majority.</summary>
    public async Task<RegisterNode> StartAloneAsync()
    {
        foreach (var index in Nodes.Keys.ToList())
        {
            await StopAsync(index);
        }

        return await StartNodeAsync(0, RegisterTimeouts.UseShortTimeouts);
    }

    public MemoryRegisterStorage Storage(int index) => _disks[index].Storage;

    public async Task StopAsync(int index)
    {
        Nodes.Remove(index, out var node);
        await node!.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes.Values)
        {
            await node.DisposeAsync();
        }
    }
}
