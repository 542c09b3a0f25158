using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>The Orleans transport. It calls the store grains and the nodes' watch grains.</summary>
/// <param name="grains">
/// Returns the grain factory. It is called only after connecting, when Orleans knows the grain types.
/// </param>
/// <param name="options">Specifies the store and the number of channels.</param>
internal sealed class OrleansDoors(Func<IGrainFactory> grains, DoozerClientOptions options) : IStoreDoors
{
    private readonly StoreDoor?[] _doors = new StoreDoor?[options.FrontDoors];

    public IStoreDoor this[int index] => _doors[index] ??= Find(index);

    public IWatchDoor WatchAt(string node) =>
        new WatchDoor(grains().GetGrain<IWatchGrain>(NodeGrainKeys.Create(options.Store, node)));

    public bool HasMovedSince(int index, long timestamp) => false;

    public bool IsLoaded(int index) => false;

    private StoreDoor Find(int index)
    {
        try
        {
            return new(Here(() => grains().GetGrain<IStoreGrain>(StoreGrainKeys.Create(options.Store, index))));
        }
        catch (ArgumentException exception)
        {
            // Orleans knows only the grain types of the silos that it is connected to.
            throw new DoozerException(
                DoozerErrorCode.Other,
                "no silo is known that has the store; wait until the application's host has started, "
                    + $"or {StoreMissingException.Advice}",
                exception);
        }
    }

    /// <summary>Reports a synchronous failure of a disposed Orleans client as a request that was not sent.</summary>
    private static T Here<T>(Func<T> call)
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

    private sealed class StoreDoor(IStoreGrain grain) : IStoreDoor
    {
        public Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken) =>
            Here(() => Send(() => grain.Write(request, cancellationToken)));

        public Task<WriteReply[]> WriteAll(WriteRequest[] requests) =>
            Here(() => Send(() => grain.WriteAll(requests)));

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

    private sealed class WatchDoor(IWatchGrain grain) : IWatchDoor
    {
        public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) =>
            Send(() => grain.Wait(request, cancellationToken));

        public Task<WatchStreamChanged> Change(WatchStreamChange change) => Send(() => grain.Change(change));

        public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) =>
            Send(() => grain.Follow(request, cancellationToken));
    }
}
