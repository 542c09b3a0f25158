using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Provides the channels to one cluster. Channel selection, retries, batching and watches are the same for every transport.
/// </summary>
internal interface IStoreTransport
{
    /// <summary>Gets the channel with a zero-based index. Several channels may lead to the same node.</summary>
    /// <exception cref="NotSentException">No channel is available now.</exception>
    IStoreChannel this[int index] { get; }

    /// <summary>Gets further routes, or null if the transport itself spreads its channels over the nodes.</summary>
    IPinnedRoutes? PinnedRoutes => null;

    /// <summary>
    /// Gets the open connections, which replace the indexed channels, or null if the transport does not connect to nodes itself.
    /// Each change creates a new list.
    /// </summary>
    IReadOnlyList<IConnectedChannel>? Connections => null;

    /// <summary>
    /// Gets whether the only channel applies its own timeouts and retries, and gives each attempt of a write its log position.
    /// The client then calls it once, and every error is its exception. Such a transport supports neither watches nor locks.
    /// </summary>
    bool RetriesItself => false;

    /// <summary>Captures the context that a call made now would carry, or returns null if it would carry none.</summary>
    CallContext? CaptureContext() => null;

    /// <summary>Returns the watch channel of a node.</summary>
    /// <exception cref="NotSentException">There is no connection to the node now.</exception>
    IWatchChannel GetWatchChannel(string node);

    /// <summary>Connects before a retry, if the transport does not reconnect in the background.</summary>
    Task ReconnectAsync() => Task.CompletedTask;

    /// <summary>Reports that an attempt timed out.</summary>
    void OnSilent()
    {
    }
}

/// <summary>The further routes of a transport whose channels stay with their first node or gateway until it fails.</summary>
internal interface IPinnedRoutes
{
    /// <summary>Gets the number of spare keys.</summary>
    int SpareKeys { get; }

    /// <summary>Opens the channel of a zero-based spare key. Its first call pins it to any live node.</summary>
    /// <exception cref="NotSentException">No channel is available now.</exception>
    IStoreChannel OpenSpare(int key);

    /// <summary>Opens a channel that leads to a node, possibly through another silo.</summary>
    /// <exception cref="NotSentException">No channel is available now.</exception>
    IStoreChannel OpenRelay(string node);

    /// <summary>Returns a node's watches through the store channel that last reached it, or null if there is none.</summary>
    IWatchChannel? FindDirectWatches(string node);
}

/// <summary>
/// Makes single attempts at the calls of <see cref="IStoreGrain"/>. The store's errors are returned in the replies. An exception
/// means that the reply was lost and a write may have been applied, unless it is a <see cref="NotSentException"/>.
/// </summary>
/// <remarks>Channels must not implement the grain interface, because a silo would treat them as grain classes.</remarks>
internal interface IStoreChannel
{
    Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken);

    Task<WriteReply[]> WriteAll(WriteRequest[] requests);

    Task<LeaseReply> Leases(LeaseRequest request);

    Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken);

    Task<GetReply?[]> GetAll(PathRequest[] requests);

    Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken);

    Task<ListReply> List(PathRequest request, CancellationToken cancellationToken);

    Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken);

    Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken);

    Task<RouteReply> Route();
}

/// <summary>A channel that has its own connection to one node.</summary>
internal interface IConnectedChannel : IStoreChannel
{
    string NodeId { get; }

    /// <summary>Gets whether the node has missed a ping.</summary>
    bool IsSuspected { get; }

    /// <summary>Gets whether a large message is in flight. On a slow link, a retry would only add to the delay.</summary>
    bool HasLargeTransfer { get; }
}

/// <summary>Makes the calls of <see cref="IWatchGrain"/> on one node.</summary>
internal interface IWatchChannel
{
    Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken);

    Task<WatchStreamChanged> Change(WatchStreamChange change);

    Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Requests a stream's next page. If the node and the transport support it, earlier pages are pushed to a handler in order.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="onPushed">Runs on the connection's reader, so it must neither block nor call application code.</param>
    Task<WatchStreamReply> FollowWithCredit(WatchStreamRequest request, Action<WatchStreamReply> onPushed) =>
        Follow(request, CancellationToken.None);
}

/// <summary>The request never left this process, so it has certainly not been applied.</summary>
internal sealed class NotSentException(string reason, Exception? cause = null) : IOException(reason, cause);

/// <summary>The connection to a gateway has closed. The request may have used another gateway.</summary>
internal sealed class GatewayLostException() : IOException("the connection to an Orleans gateway closed during the call");

/// <summary>A page that a node pushed did not arrive. It may have taken another route than the request.</summary>
internal sealed class PageLostException() : IOException("a page of the watch stream was lost");
