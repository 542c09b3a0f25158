using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>A connection to one of the nodes A, B and C, which answers immediately or never.</summary>
internal sealed class FakeConnection(string id) : IConnectedChannel, IWatchChannel
{
    private static readonly ReadStatus Status = new(DoozerErrorCode.None, null, new(5), 7);

    public string NodeId => id;

    public bool IsSuspected { get; set; }

    public bool HasLargeTransfer { get; set; }

    /// <summary>Whether route queries and the probes of watches get no reply.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>Whether reads of the position get no reply.</summary>
    public bool IsIsolated { get; set; }

    /// <summary>The number of route queries.</summary>
    public int Routes { get; private set; }

    public Task<RouteReply> Route()
    {
        Routes++;
        return Answer(new RouteReply(id, ["A", "B", "C"], Status), IsBlocked);
    }

    public Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken) => Answer(Status, IsIsolated);

    public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) =>
        Answer(new WatchStreamReply(Status, [], default, 0), IsBlocked);

    public Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken) =>
        Task.FromResult(new WriteReply(DoozerErrorCode.None, null, Status.Revision, Status.Position));

    public Task<WriteReply[]> WriteAll(WriteRequest[] requests) => throw new NotSupportedException();

    public Task<LeaseReply> Leases(LeaseRequest request) => throw new NotSupportedException();

    public Task<GetReply?[]> GetAll(PathRequest[] requests) => throw new NotSupportedException();

    public Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<ListReply> List(PathRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<WatchStreamChanged> Change(WatchStreamChange change) => throw new NotSupportedException();

    private static Task<T> Answer<T>(T reply, bool isLost) =>
        isLost ? new TaskCompletionSource<T>().Task : Task.FromResult(reply);
}

/// <summary>A transport with fixed connections.</summary>
internal sealed class FakeConnections(params FakeConnection[] nodes) : IStoreTransport
{
    public IReadOnlyList<IConnectedChannel> Connections => nodes;

    public IStoreChannel this[int index] => nodes[index % nodes.Length];

    public IWatchChannel GetWatchChannel(string node) => nodes.Single(each => each.NodeId == node);
}
