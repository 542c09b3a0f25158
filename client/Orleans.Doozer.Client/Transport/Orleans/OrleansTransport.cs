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
    : IStoreTransport
{
    private readonly StoreChannel?[] _channels = new StoreChannel?[options.FrontDoors];

    /// <summary>Gets the function that returns why the underlying host can no longer make calls, or null while it can.</summary>
    public Func<string?> GetShutdownReason { get; init; } = () => null;

    public IStoreChannel this[int index] => _channels[index] ??= CreateChannel(index);

    public CallContext? CaptureContext() => clearsContext ? null : CallContext.Capture();

    public IWatchChannel GetWatchChannel(string node)
    {
        foreach (var channel in _channels)
        {
            // The call filters of an application's own cluster may admit only the public grain interfaces.
            if (clearsContext && channel?.Watches is { } direct && direct.Node == node)
            {
                return direct;
            }
        }

        return new WatchChannel(grains().GetGrain<IWatchGrain>(NodeGrainKeys.Create(options.Store, node)), this);
    }

    public bool HasReceivedSince(int index, long timestamp) => false;

    public bool HasLargeTransfer(int index) => false;

    private StoreChannel CreateChannel(int index)
    {
        try
        {
            var key = StoreGrainKeys.Create(options.Store, index);
            return new(TranslateDisposed(() => grains().GetGrain<IStoreGrain>(key)), this);
        }
        catch (ArgumentException exception)
        {
            // Orleans knows only the grain types of the silos that it is connected to, and a storage silo may still be starting.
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
        // Orleans would log an error for each call that it can no longer address.
        if (GetShutdownReason() is { } reason)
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

    private sealed class StoreChannel(IStoreGrain grain, OrleansTransport transport) : IStoreChannel
    {
        /// <summary>Gets the watches of the node that this channel last led to, or null.</summary>
        public StoreWatchChannel? Watches { get; private set; }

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
            Watches = route.ServesWatches ? new(grain, route.Node, transport) : null;
            return route;
        }
    }

    private sealed class StoreWatchChannel(IStoreGrain grain, string node, OrleansTransport transport) : IWatchChannel
    {
        public string Node => node;

        private IStoreWatchGrain Grain => field ??= grain.AsReference<IStoreWatchGrain>();

        public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) =>
            transport.Send(() => Grain.Wait(node, request, cancellationToken));

        public Task<WatchStreamChanged> Change(WatchStreamChange change) => transport.Send(() => Grain.Change(node, change));

        public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) =>
            transport.Send(() => Grain.Follow(node, request, cancellationToken));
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
