using System.Collections.Concurrent;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>The Orleans transport. It calls the store grains and the nodes' watch grains.</summary>
/// <param name="grains">
/// Returns the grain factory. It is called only after connecting, when Orleans knows the grain types.
/// </param>
/// <param name="options">Specifies the store and the number of channels.</param>
/// <param name="clearsContext">
/// True to omit the application's <see cref="RequestContext"/>, which doozerd does not use and may be unable to read. In the
/// application's own cluster, call filters may need it.
/// </param>
internal sealed class OrleansTransport(Func<IGrainFactory> grains, DoozerClientOptions options, bool clearsContext = false)
    : IStoreTransport, IPinnedRoutes
{
    private readonly StoreChannel?[] _channels = new StoreChannel?[options.FrontDoors];
    private readonly ConcurrentDictionary<string, StoreWatchChannel> _directWatches = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, WatchChannel> _watches = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Type, GrainType> _grainTypes = new();

    /// <summary>Gets the function that returns why the underlying host cannot address a call, or null if it can.</summary>
    public Func<string?> FindHostProblem { get; init; } = () => null;

    /// <summary>
    /// Gets the receiver of pushed pages, or null to poll. In an application's own cluster, call filters may admit only the
    /// public grain interfaces.
    /// </summary>
    public PageObserver? Pages { get; init; }

    public IPinnedRoutes PinnedRoutes => this;

    // An Orleans client pins its gateways in 8,192 buckets, so many more keys would not yield more routes.
    public int SpareKeys => 4096;

    public IStoreChannel this[int index] => _channels[index] ??= Open(index);

    public CallContext? CaptureContext() => clearsContext ? null : CallContext.Capture();

    public IStoreChannel OpenSpare(int key) => Open(_channels.Length + key);

    public IStoreChannel OpenRelay(string node) =>
        new StoreChannel(Resolve<IStoreGrain>(RelayKeys.Create(options.Store, node)), this, isDirect: false);

    public IWatchChannel? FindDirectWatches(string node) => _directWatches.GetValueOrDefault(node);

    public IWatchChannel GetWatchChannel(string node)
    {
        // The call filters of an application's own cluster may admit only the public grain interfaces.
        if (clearsContext && FindDirectWatches(node) is { } direct)
        {
            return direct;
        }

        return _watches.GetOrAdd(node, static (node, transport) => transport.OpenWatches(node), this);
    }

    private WatchChannel OpenWatches(string node) => new(Resolve<IWatchGrain>(NodeGrainKeys.Create(options.Store, node)), this);

    private StoreChannel Open(int index) =>
        new(Resolve<IStoreGrain>(StoreGrainKeys.Create(options.Store, index)), this, isDirect: true);

    /// <summary>Remembers the grain that has reached a node, and forgets the routes that the reply shows to be gone.</summary>
    private void RecordRoute(IStoreGrain grain, RouteReply route)
    {
        var isServing = route.Status.Error == DoozerErrorCode.None;
        foreach (var (node, watches) in _directWatches)
        {
            var isGone = node == route.Node ? !isServing : watches.Uses(grain) || !route.Nodes.Contains(node);
            if (isGone)
            {
                _directWatches.TryRemove(node, out _);
            }
        }

        if (isServing)
        {
            _directWatches[route.Node] = new(grain, route.Node, this);
        }
    }

    /// <summary>Resolves a grain by its interface. Orleans knows only the grain types of the silos that are active.</summary>
    private TGrain Resolve<TGrain>(string key)
        where TGrain : IGrainWithStringKey
    {
        try
        {
            var grain = TranslateDisposed(() => grains().GetGrain<TGrain>(key));
            if (grain is GrainReference reference)
            {
                _grainTypes[typeof(TGrain)] = reference.GrainId.Type;
            }

            return grain;
        }
        catch (ArgumentException) when (_grainTypes.TryGetValue(typeof(TGrain), out var type))
        {
            // An Orleans client learns of a storage silo's return up to a minute late.
            return TranslateDisposed(() => grains().GetGrain<TGrain>(GrainId.Create(type, key)));
        }
        catch (ArgumentException exception)
        {
            throw new NotSentException(
                "no known silo hosts the store; wait until the application's host has started, "
                    + $"or {StoreMissingException.Remedy}",
                exception);
        }
    }

    /// <summary>Reports a synchronous failure of a disposed Orleans client as a request that was not sent.</summary>
    private static T TranslateDisposed<T>(Func<T> call)
    {
        try
        {
            return call();
        }
        catch (ObjectDisposedException exception)
        {
            throw new NotSentException(exception.Message, exception);
        }
    }

    /// <summary>
    /// Starts a call, without the application's <see cref="RequestContext"/> if this transport omits it. Outgoing call filters
    /// run afterwards, so Orleans' trace propagation still works.
    /// </summary>
    private T Send<T>(Func<T> call)
    {
        // Orleans would log an error for each call that it cannot address.
        if (FindHostProblem() is { } reason)
        {
            throw new NotSentException(reason);
        }

        var context = clearsContext ? RequestContext.Entries.ToArray() : [];
        if (context.Length == 0)
        {
            return call();
        }

        RequestContext.Clear();
        try
        {
            return call();
        }
        finally
        {
            foreach (var (key, value) in context)
            {
                RequestContext.Set(key, value);
            }
        }
    }

    private sealed class StoreChannel(IStoreGrain grain, OrleansTransport transport, bool isDirect) : IStoreChannel
    {
        public Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken) =>
            TranslateDisposed(() => transport.Send(() => grain.Write(request, cancellationToken)));

        public Task<WriteReply[]> WriteAll(WriteRequest[] requests) =>
            TranslateDisposed(() => transport.Send(() => grain.WriteAll(requests)));

        public Task<LeaseReply> Leases(LeaseRequest request) => transport.Send(() => grain.Leases(request));

        public Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken) =>
            transport.Send(() => grain.Get(request, cancellationToken));

        public Task<GetReply?[]> GetAll(PathRequest[] requests) => transport.Send(() => grain.GetAll(requests));

        public Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken) =>
            transport.Send(() => grain.Stat(request, cancellationToken));

        public Task<ListReply> List(PathRequest request, CancellationToken cancellationToken) =>
            transport.Send(() => grain.List(request, cancellationToken));

        public Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken) =>
            transport.Send(() => grain.Walk(request, cancellationToken));

        public Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken) =>
            transport.Send(() => grain.Position(read, cancellationToken));

        public async Task<RouteReply> Route()
        {
            var route = await transport.Send(() => grain.Route()).ConfigureAwait(false);
            if (isDirect)
            {
                transport.RecordRoute(grain, route);
            }

            return route;
        }
    }

    private sealed class StoreWatchChannel(IStoreGrain grain, string node, OrleansTransport transport) : IWatchChannel
    {
        private IStoreWatchGrain Grain => field ??= grain.AsReference<IStoreWatchGrain>();

        public bool Uses(IStoreGrain other) => ReferenceEquals(grain, other);

        public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) =>
            transport.Send(() => Grain.Wait(node, request, cancellationToken));

        public Task<WatchStreamChanged> Change(WatchStreamChange change) => transport.Send(() => Grain.Change(node, change));

        public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) =>
            transport.Send(() => Grain.Follow(node, request, cancellationToken));

        public Task<WatchStreamReply> FollowWithCredit(WatchStreamRequest request, Action<WatchStreamReply> onPushed) =>
            transport.Pages?.FollowAsync(request, each => Follow(each, CancellationToken.None), onPushed)
                ?? Follow(request, CancellationToken.None);
    }

    private sealed class WatchChannel(IWatchGrain grain, OrleansTransport transport) : IWatchChannel
    {
        public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) =>
            transport.Send(() => grain.Wait(request, cancellationToken));

        public Task<WatchStreamChanged> Change(WatchStreamChange change) => transport.Send(() => grain.Change(change));

        public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) =>
            transport.Send(() => grain.Follow(request, cancellationToken));
    }
}
