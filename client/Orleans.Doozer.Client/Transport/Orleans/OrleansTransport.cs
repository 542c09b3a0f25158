using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>The Orleans transport. It calls the store grains and the nodes' watch grains.</summary>
/// <param name="grains">
/// Returns the grain factory. It is called only after connecting, when Orleans knows the grain types.
/// </param>
/// <param name="options">Specifies the store and the number of channels.</param>
internal sealed class OrleansTransport(Func<IGrainFactory> grains, DoozerClientOptions options) : IStoreTransport
{
    private readonly StoreChannel?[] _channels = new StoreChannel?[options.FrontDoors];

    public IStoreChannel this[int index] => _channels[index] ??= CreateChannel(index);

    public IWatchChannel GetWatchChannel(string node) =>
        new WatchChannel(grains().GetGrain<IWatchGrain>(NodeGrainKeys.Create(options.Store, node)));

    public bool HasReceivedSince(int index, long timestamp) => false;

    public bool HasLargeTransfer(int index) => false;

    private StoreChannel CreateChannel(int index)
    {
        try
        {
            return new(TranslateDisposed(() => grains().GetGrain<IStoreGrain>(StoreGrainKeys.Create(options.Store, index))));
        }
        catch (ArgumentException exception)
        {
            // Orleans knows only the grain types of the silos that it is connected to.
            throw new DoozerException(
                DoozerErrorCode.Other,
                "no silo is known that has the store; wait until the application's host has started, "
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
    /// Starts a call without the application's <see cref="RequestContext"/>, which a node does not use and may be unable to
    /// read. Outgoing call filters run afterwards, so Orleans' trace propagation still works.
    /// </summary>
    private static T Send<T>(Func<T> call)
    {
        var context = RequestContext.Entries.ToArray();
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

    private sealed class StoreChannel(IStoreGrain grain) : IStoreChannel
    {
        public Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken) =>
            TranslateDisposed(() => Send(() => grain.Write(request, cancellationToken)));

        public Task<WriteReply[]> WriteAll(WriteRequest[] requests) =>
            TranslateDisposed(() => Send(() => grain.WriteAll(requests)));

        public Task<LeaseReply> Leases(LeaseRequest request) => Send(() => grain.Leases(request));

        public Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken) =>
            Send(() => grain.Get(request, cancellationToken));

        public Task<GetReply?[]> GetAll(PathRequest[] requests) => Send(() => grain.GetAll(requests));

        public Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken) =>
            Send(() => grain.Stat(request, cancellationToken));

        public Task<ListReply> List(PathRequest request, CancellationToken cancellationToken) =>
            Send(() => grain.List(request, cancellationToken));

        public Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken) =>
            Send(() => grain.Walk(request, cancellationToken));

        public Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken) =>
            Send(() => grain.Position(read, cancellationToken));

        public Task<RouteReply> Route() => Send(() => grain.Route());
    }

    private sealed class WatchChannel(IWatchGrain grain) : IWatchChannel
    {
        public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) =>
            Send(() => grain.Wait(request, cancellationToken));

        public Task<WatchStreamChanged> Change(WatchStreamChange change) => Send(() => grain.Change(change));

        public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) =>
            Send(() => grain.Follow(request, cancellationToken));
    }
}
