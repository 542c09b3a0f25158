using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Concurrency;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Runtime.Shutdown;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// Passes client requests to this silo's <see cref="IStoreNode"/>. Orleans also activates this grain in silos without
/// <c>AddDoozer</c>, which is why its dependencies are optional.
/// </summary>
[StatelessWorker, Reentrant]
internal sealed class StoreGrain(
    IStoreNodes? stores = null, NodeLocator? locator = null, IOptions<DoozerOptions>? options = null,
    [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider? time = null, ShutdownDrain? drain = null,
    StoppingSilos? stopping = null)
    : Grain, IStoreGrain, IStoreWatchGrain
{
    private IStoreNode? _node;
    private ReadRequests? _reads;

    private IStoreNodes Stores =>
        stores ?? throw new StoreMissingException($"the store is missing in the silos; {StoreMissingException.Remedy}");

    private IStoreNode Node => _node ??= Stores.Get(StoreGrainKeys.StoreOf(this.GetPrimaryKeyString()));

    private ReadRequests Reads => _reads ??= new ReadRequests(Node, time!);

    public Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken) =>
        Node.WriteAsync(SanitizeAuthor(request), cancellationToken);

    public Task<WriteReply[]> WriteAll(WriteRequest[] requests) =>
        BatchRequests.WriteAsync(Node, Array.ConvertAll(requests, SanitizeAuthor));

    public Task<LeaseReply> Leases(LeaseRequest request) => Node.RequestLeasesAsync(request);

    public Task<GetReply?[]> GetAll(PathRequest[] requests) => BatchRequests.ReadAsync(Reads, requests);

    public Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken) =>
        Reads.GetAsync(request, cancellationToken);

    public Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken) =>
        Reads.StatAsync(request, cancellationToken);

    public Task<ListReply> List(PathRequest request, CancellationToken cancellationToken) =>
        Reads.ListAsync(request, cancellationToken);

    public Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken) =>
        Reads.WalkAsync(request, cancellationToken);

    public Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken) =>
        Reads.PositionAsync(read, cancellationToken);

    public Task<RouteReply> Route()
    {
        if (RequestContext.Get(CallingSilo.StoppingKey) is string silo)
        {
            stopping?.Add(silo);
        }

        var route = new RouteReply(Node.Self.Value, [.. locator!.ConfirmedNodes().Select(node => node.Value)], default);
        try
        {
            var now = Node.Current;
            return Task.FromResult(route with
            {
                Status = new(DoozerErrorCode.None, null, now.Revision, now.Position.Value, Node.Status.ClusterId),
                SupportsAdd = true,
                MaxValueBytes = options!.Value.MaxValueBytes,
            });
        }
        catch (DoozerUnavailableException exception)
        {
            return Task.FromResult(route with { Status = new(exception.Code, exception.Message, default, 0) });
        }
    }

    public Task<WatchReply> Wait(string node, WatchRequest request, CancellationToken cancellationToken) =>
        node == Node.Self.Value
            ? Node.WatchAsync(request with { MaxWait = WatchGrain.Bounded(request.MaxWait) }, cancellationToken)
            : WatchGrainOf(node).Wait(request, cancellationToken);

    public Task<WatchStreamChanged> Change(string node, WatchStreamChange change) =>
        FindLocalStreams(node) is { } streams ? Task.FromResult(streams.Change(change)) : WatchGrainOf(node).Change(change);

    public Task<WatchStreamReply> Follow(string node, WatchStreamRequest request, CancellationToken cancellationToken)
    {
        if (FindLocalStreams(node) is not { } streams)
        {
            return WatchGrainOf(node).Follow(request, cancellationToken);
        }

        var bounded = request with { MaxWait = WatchGrain.Bounded(request.MaxWait) };
        if (!request.Observer.IsClient())
        {
            return streams.FollowAsync(bounded, cancellationToken);
        }

        var observer = GrainFactory.GetGrain<IPageObserver>(request.Observer);
        return streams.PushAsync(bounded, observer, drain!.Leaving, cancellationToken);
    }

    private WatchStreams? FindLocalStreams(string node) => node == Node.Self.Value ? Node.Streams : null;

    private IWatchGrain WatchGrainOf(string node) =>
        GrainFactory.GetGrain<IWatchGrain>(NodeGrainKeys.Create(StoreGrainKeys.StoreOf(this.GetPrimaryKeyString()), node));

    /// <summary>Sanitizes the author, which the client declares and the node has not authenticated.</summary>
    private static WriteRequest SanitizeAuthor(WriteRequest request)
    {
        var author = AuthorName.SanitizeClaimed(request.Author);
        return ReferenceEquals(author, request.Author) ? request : request with { Author = author };
    }
}
