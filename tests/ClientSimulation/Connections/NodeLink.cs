using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>A connection of the TCP transport to a real node. It stays open, because the node answers every ping.</summary>
internal sealed class NodeLink : Transport.Channel, INodeChannel
{
    private const int LargeBytes = 16 << 10;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<(int Requests, TaskCompletionSource Admitted)> _queued = new();
    private int _freeSlots;

    private NodeLink(World world, Machine client, Node node, int maxOutstanding)
        : base(world, client, () => node, new(world.Bug))
    {
        _freeSlots = maxOutstanding;
        var members = Array.ConvertAll(world.Nodes, member => (member.Id.Value, ClientPorts.AddressOf(member)));
        Node = new("simulation", "local", node.Id.Value, world.Log.State.Revision, members);
    }

    public NodeInfo Node { get; }

    public bool IsOpen => !Closed.IsCompleted;

    public Task Closed => _closed.Task;

    public bool IsSuspected => false;

    // The requests that fill a real node's slots also exceed the size of a large transfer.
    public bool HasLargeTransfer => PendingBytes > LargeBytes || _freeSlots <= 0;

    /// <summary>Creates the shipping TCP transport, with a connection to each node.</summary>
    public static TcpTransport CreateTransport(World world, Machine client, int maxOutstanding)
    {
        var uri = DoozerUri.Parse($"doozer:?ca={string.Join("&ca=", world.Nodes.Select(ClientPorts.AddressOf))}");
        return new(uri, new(IsOnDemand: false), DialAsync, RetrySchedule.Default, NullLogger.Instance, client);

        async Task<(INodeChannel?, DialFailure?)> DialAsync(ConnectionAction.Dial dial, CancellationToken stop)
        {
            await Task.Delay(world.Seconds(0.001, 0.01), client, CancellationToken.None);
            var target = world.Nodes.Single(node => ClientPorts.AddressOf(node) == dial.Endpoint.Address);
            return (new NodeLink(world, client, target, maxOutstanding), null);
        }
    }

    public override Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken) =>
        QueueAsync(1, () => base.Get(request, cancellationToken));

    public override Task<GetReply?[]> GetAll(PathRequest[] requests) => QueueAsync(requests.Length, () => base.GetAll(requests));

    public override Task<RouteReply> Route() => QueueAsync(1, base.Route);

    public void Dispose() => _closed.TrySetResult();

    /// <summary>Waits for a free slot at the node. A probe's read does not, because it uses a second connection.</summary>
    private async Task<T> QueueAsync<T>(int requests, Func<Task<T>> call)
    {
        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _queued.Enqueue((requests, admitted));
        Admit();
        await admitted.Task;
        try
        {
            return await call();
        }
        finally
        {
            _freeSlots += requests;
            Admit();
        }
    }

    private void Admit()
    {
        while (_freeSlots > 0 && _queued.TryDequeue(out var next))
        {
            _freeSlots -= next.Requests;
            next.Admitted.SetResult();
        }
    }
}
