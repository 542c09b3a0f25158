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

    /// <summary>
    /// Determines whether a store of the given size admits a transaction. Coordination has a reserve, and a node with less memory
    /// than the leader uses the leader's limit.
    /// </summary>
    ValueTask<bool> HasRoomAsync(DoozerTransaction transaction, long bytes);

    /// <summary>Submits an authorized write of an access token, within the token's rate and quota.</summary>
    Task<WriteReply> WriteAsTokenAsync(string token, WriteRequest request);
}
