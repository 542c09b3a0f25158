using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>A connection of the TCP transport to a real node. It stays open, because the node answers every ping.</summary>
internal sealed class NodeLink : Transport.Channel, INodeChannel
{
    private const int LargeBytes = 16 << 10;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private NodeLink(World world, Machine client, Node node)
        : base(world, client, () => node, new(world.Bug))
    {
        var members = Array.ConvertAll(world.Nodes, member => (member.Id.Value, AddressOf(member)));
        Node = new("simulation", "local", node.Id.Value, world.Log.State.Revision, members);
    }

    public NodeInfo Node { get; }

    public bool IsOpen => !Closed.IsCompleted;

    public Task Closed => _closed.Task;

    public bool IsSuspected => false;

    public bool HasLargeTransfer => PendingBytes > LargeBytes;

    /// <summary>Creates the shipping TCP transport, with a connection to each node.</summary>
    public static TcpTransport CreateTransport(World world, Machine client)
    {
        var uri = DoozerUri.Parse($"doozer:?ca={string.Join("&ca=", world.Nodes.Select(AddressOf))}");
        return new(uri, new(IsOnDemand: false), DialAsync, RetrySchedule.Default, NullLogger.Instance, client);

        async Task<(INodeChannel?, DialFailure?)> DialAsync(ConnectionAction.Dial dial, CancellationToken stop)
        {
            await Task.Delay(world.Seconds(0.001, 0.01), client, CancellationToken.None);
            return (new NodeLink(world, client, world.Nodes.Single(node => AddressOf(node) == dial.Endpoint.Address)), null);
        }
    }

    public void Dispose() => _closed.TrySetResult();

    private static string AddressOf(Node node) => $"{node.Id.Value.ToLowerInvariant()}:8046";
}
