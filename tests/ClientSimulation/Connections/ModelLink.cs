using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>A connection to a <see cref="ModelNode"/>. Like a real one, it closes after a second of silence.</summary>
internal sealed class ModelLink(World world, ModelNode node, ConnectionCheck check, InjectedBug bug) : INodeChannel
{
    private static readonly TimeSpan KeepAliveTimeout = KeepAlive.Interval * KeepAlive.MaxSilentChecks;

    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Action> _failPending = [];

    public NodeInfo Node { get; } = new(
        bug == InjectedBug.ClusterIdIgnored ? "" : node.Cluster.Id,
        "local",
        node.Id,
        new(node.Cluster.Revision),
        [.. node.Cluster.Nodes.Select(member => (member.Id, member.Address))]);

    public ModelNode Target => node;

    public bool IsOpen { get; private set; } = true;

    public Task Closed => _closed.Task;

    public bool IsSuspected => false;

    public bool HasLargeTransfer => false;

    /// <summary>Connects to the node at an address, or reports the failure as the TCP dialer does.</summary>
    public static async Task<(INodeChannel? Link, DialFailure? Failure)> DialAsync(
        World world, TimeProvider time, Func<ModelNode?> findNode, ConnectionCheck check, InjectedBug bug)
    {
        await Task.Delay(DelayOf(world, findNode()), time);
        var node = findNode();
        switch (node?.Condition)
        {
            case null or NodeCondition.Dead:
                return (null, new(FailureKind.Unreachable, "connection refused"));
            case NodeCondition.Frozen:
                await Task.Delay(KeepAliveTimeout, time);
                return (null, new(FailureKind.Unreachable, "unresponsive"));
            case NodeCondition.Starting:
                return (null, new(FailureKind.NotReady, "not ready"));
            case NodeCondition.RejectsCredentials:
                return (null, new(FailureKind.Rejected, "another secret"));
            default:
                node.Links.Add(new(world, node, check, bug));
                return (node.Links[^1], null);
        }
    }

    public Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken) => CallAsync(() =>
    {
        check.Applied(request.Transaction.Then[0].Path);
        return node.Cluster.Apply(request);
    });

    public async Task<WriteReply[]> WriteAll(WriteRequest[] requests) =>
        await Task.WhenAll(requests.Select(request => Write(request, CancellationToken.None)));

    public Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken) =>
        CallAsync(() => node.Cluster.Status);

    public Task<RouteReply> Route() => CallAsync(() => new RouteReply(node.Id, [], node.Cluster.Status));

    public void Break()
    {
        Close();
        if (bug != InjectedBug.ClosedConnectionNotReported)
        {
            _closed.TrySetResult();
        }
    }

    public void Dispose()
    {
        Close();
        _closed.TrySetResult();
    }

    public Task<LeaseReply> Leases(LeaseRequest request) => throw new NotSupportedException();

    public Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<GetReply?[]> GetAll(PathRequest[] requests) => throw new NotSupportedException();

    public Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<ListReply> List(PathRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<WatchStreamChanged> Change(WatchStreamChange change) => throw new NotSupportedException();

    public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    private static TimeSpan DelayOf(World world, ModelNode? node) =>
        node?.Condition == NodeCondition.Slow ? world.Seconds(0.05, 0.9) : world.Seconds(0.001, 0.01);

    private void Close()
    {
        IsOpen = false;
        node.Links.Remove(this);
        Action[] pending = [.. _failPending];
        _failPending.Clear();
        Array.ForEach(pending, fail => fail());
    }

    private Task<T> CallAsync<T>(Func<T> handle)
    {
        if (!IsOpen)
        {
            return Task.FromException<T>(new NotSentException("the connection is closed"));
        }

        check.Used(this);
        var reply = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var isSent = bug != InjectedBug.SentWriteReportedAsUnsent;
        _failPending.Add(() => reply.TrySetException(new ConnectionLostException(new("node", 1), "closed", isSent)));
        world.Scheduler.After(DelayOf(world, node), () => node.Run(() =>
        {
            var answer = handle();
            world.Scheduler.After(DelayOf(world, node), () => reply.TrySetResult(answer));
        }));
        KeepAliveLater(reply.Task);
        return reply.Task;
    }

    private void KeepAliveLater(Task reply) => world.Scheduler.After(KeepAliveTimeout, () =>
    {
        if (reply.IsCompleted)
        {
            return;
        }

        if (node.Condition == NodeCondition.Frozen)
        {
            Break();
            return;
        }

        KeepAliveLater(reply);
    });
}
