using System.Net;
using System.Net.Sockets;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Tests a listener that receives more connections than its limit.</summary>
public sealed class ConnectionLimitsTests
{
    [Fact]
    public void Enter_TooManyUnauthenticatedConnections_ClosesTheLongestIdle()
    {
        var (limits, all) = (new ConnectionLimits(unknown: 2, peers: 2), Enumerable.Range(0, 5).Select(_ => new Connection()).ToList());
        var peer = limits.Enter(all[0]);
        limits.MarkActive(peer, isPeer: true);
        var first = limits.Enter(all[1]);
        limits.Enter(all[2]);
        limits.MarkActive(first, isPeer: false);

        limits.Enter(all[3]);
        limits.Leave(first);
        limits.Enter(all[4]);

        Assert.Equal([false, false, true, false, false], all.Select(connection => connection.IsEnded));
    }

    [Fact]
    public void Activity_TooManyPeerConnections_ClosesTheLongestIdle()
    {
        var (limits, all) = (new ConnectionLimits(unknown: 9, peers: 2), Enumerable.Range(0, 4).Select(_ => new Connection()).ToList());
        var places = all.Select(limits.Enter).ToList();
        limits.MarkActive(places[0], isPeer: true);
        limits.MarkActive(places[1], isPeer: true);
        limits.MarkActive(places[0], isPeer: true);

        limits.MarkActive(places[2], isPeer: true);

        Assert.Equal([false, true, false, false], all.Select(connection => connection.IsEnded));
    }

    [Fact]
    public void Activity_OfAnEvictedConnection_ClosesNoOther()
    {
        var (limits, all) = (new ConnectionLimits(unknown: 1, peers: 1), Enumerable.Range(0, 2).Select(_ => new Connection()).ToList());
        var entries = all.Select(limits.Enter).ToList();

        limits.MarkActive(entries[0], isPeer: false);

        Assert.Equal([true, false], all.Select(connection => connection.IsEnded));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Listener_FloodOfSilentConnections_StillServesItsPeers()
    {
        await using var cluster = await RegisterCluster.StartAsync(3);
        var silent = new List<TcpClient>();
        for (var i = 0; i < 700; i++)
        {
            var client = new TcpClient();
            silent.Add(client);
            await client.ConnectAsync(IPEndPoint.Parse(cluster.Nodes[i % 2].Address));
        }

        // Both remaining nodes must respond: one over a new connection, the other over its existing connection.
        await cluster.StopAsync(2);
        var joining = await cluster.StartNodeAsync(3);
        Assert.True((await joining.UpdateAsync(state => state with { TableVersion = state.TableVersion + 1 })).Changed);
        Assert.Equal(1, (await cluster.Nodes[0].ReadAsync()).TableVersion);
        silent.ForEach(client => client.Dispose());
    }

    private sealed class Connection : IDisposable
    {
        public bool IsEnded { get; private set; }

        public void Dispose() => IsEnded = true;
    }
}
