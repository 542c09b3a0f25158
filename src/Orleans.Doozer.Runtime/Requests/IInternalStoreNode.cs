using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// The store features that the gateway needs beyond <see cref="IStoreNode"/>, which is public and may have other implementations.
/// </summary>
internal interface IInternalStoreNode
{
    /// <summary>Gets the watch streams, each of which multiplexes the watches of one client.</summary>
    WatchStreams Streams { get; }

    /// <summary>Gets the account of the watches.</summary>
    MemoryAccount WatchMemory { get; }

    /// <summary>
    /// Determines whether a store of the given size admits a transaction. Coordination has a reserve, and a node with less memory
    /// than the leader uses the leader's limit.
    /// </summary>
    ValueTask<bool> HasRoomAsync(DoozerTransaction transaction, long bytes);

    /// <summary>Submits an authorized write of an access token, within the token's rate and quota.</summary>
    Task<WriteReply> WriteAsTokenAsync(string token, WriteRequest request);

    /// <summary>Serves a long poll within its owner's part of the watches' share.</summary>
    Task<WatchReply> WatchAsync(WatchOwner owner, WatchRequest request, CancellationToken cancellationToken);

    /// <summary>Renews or queries leases within an access token's part of the memory for that.</summary>
    Task<LeaseReply> RequestLeasesAsync(string? token, LeaseRequest request);
}

/// <summary>Charges a request to its owner, if the node has a memory budget.</summary>
internal static class OwnedRequests
{
    public static Task<WatchReply> WatchForAsync(
        this IStoreNode node, WatchOwner owner, WatchRequest request, CancellationToken cancellationToken) =>
        (node as IInternalStoreNode)?.WatchAsync(owner, request, cancellationToken)
            ?? node.WatchAsync(request, cancellationToken);

    public static Task<LeaseReply> RequestLeasesForAsync(this IStoreNode node, string? token, LeaseRequest request) =>
        (node as IInternalStoreNode)?.RequestLeasesAsync(token, request) ?? node.RequestLeasesAsync(request);
}
