using System.Diagnostics.Metrics;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>The real client port of each node, behind simulated sockets.</summary>
internal sealed class ClientPorts(World world)
{
    private static readonly IMeterFactory Meters =
        new ServiceCollection().AddMetrics().BuildServiceProvider().GetRequiredService<IMeterFactory>();

    private readonly FrameBugInjector _bugs = new(world.Bug);
    private readonly Dictionary<NodeProcess, ConnectionHandler> _handlers = [];
    private readonly List<(NodeProcess Node, SimulatedSocket Socket)> _sockets = [];

    /// <summary>Gets or sets the probability that a connection breaks instead of delivering a message.</summary>
    public double Breakage { get; set; }

    /// <summary>Gets or sets whether the hosts of killed nodes are down too, so that they neither refuse nor reset.</summary>
    public bool AreHostsSilent { get; set; }

    public static string AddressOf(Node node) => $"{node.Id.Value.ToLowerInvariant()}:8046";

    /// <summary>Connects a client's process to a node.</summary>
    public async Task<WireConnection> OpenAsync(
        Machine client, ServerAddress address, Action? onAccepted, CancellationToken cancellationToken)
    {
        await Task.Delay(world.Latency(0.0004, 0.008), client, cancellationToken);
        var node = world.Nodes.Single(each => AddressOf(each) == $"{address}").Process;
        if (node.Machine.IsDead)
        {
            await Task.Delay(AreHostsSilent ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, client, cancellationToken);
            throw new SocketException((int)SocketError.ConnectionRefused);
        }

        // The kernel of a paused process still accepts connections.
        onAccepted?.Invoke();
        var socket = new SimulatedSocket(world, client, node.Machine, () => world.Chance(Breakage), _bugs.Apply);
        _sockets.RemoveAll(each => each.Socket.IsClosed);
        _sockets.Add((node, socket));
        node.Machine.Post(TimeSpan.Zero, () => _ = world.GuardAsync(HandlerOf(node).OnConnectedAsync(socket.NodeEnd)));
        return new(socket.ClientEnd, address, identity: null, client, hasUnreadBytes: () => false);
    }

    /// <summary>Kills a node's process.</summary>
    public void Kill(Node node)
    {
        node.Process.Machine.Kill();
        if (!AreHostsSilent)
        {
            _sockets.FindAll(each => each.Node == node.Process).ForEach(each => each.Socket.Reset());
        }
    }

    private ConnectionHandler HandlerOf(NodeProcess node)
    {
        if (!_handlers.TryGetValue(node, out var handler))
        {
            handler = new DoozerConnectionHandler(
                new OneStore(node.Store), Options.Create(new DoozerGatewayOptions()), Meters, new(NullLoggerFactory.Instance),
                NullLogger<DoozerConnectionHandler>.Instance, node.Machine);
            _handlers.Add(node, handler);
        }

        return handler;
    }

    private sealed class OneStore(IStoreNode node) : IStoreNodes
    {
        public NodeId Self => node.Self;

        public IStoreNode Get(string store) => node;
    }
}
