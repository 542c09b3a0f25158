using System.ComponentModel;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime;

/// <summary>
/// One store on this node, as the store grain, the directory grains and the TCP gateway use it. Writes and watches return
/// rejections as values; reads throw a <see cref="DoozerException"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreNode
{
    /// <summary>Gets the store's name.</summary>
    string Store { get; }

    /// <summary>Gets this node's id.</summary>
    NodeId Self { get; }

    /// <summary>Gets the leader as this node knows it, or <see cref="NodeId.None"/>.</summary>
    NodeId Leader { get; }

    /// <summary>Gets whether this node has joined the store, so that it knows the voters and has a state.</summary>
    bool HasJoined { get; }

    /// <summary>Gets the latest applied state. It is immutable, so any thread may read it without a lock.</summary>
    StoreView Current { get; }

    /// <summary>Gets this node's local status, which is available without a quorum and before the node has joined.</summary>
    NodeStatus Status { get; }

    /// <summary>Gets the retained changes, including purged ones. Any thread may read them.</summary>
    internal History History { get; }

    /// <summary>Gets the watch streams, each of which multiplexes the watches of one client.</summary>
    internal WatchStreams Streams { get; }

    /// <summary>Gets the account of the watches.</summary>
    internal MemoryAccount WatchMemory { get; }

    /// <summary>
    /// Returns the state at the requested consistency level. A linearizable read costs one round trip to a majority, which
    /// concurrent readers share.
    /// </summary>
    /// <exception cref="DoozerTooLateException">The revision is older than the retained history.</exception>
    /// <exception cref="DoozerUnavailableException">No majority answered in time.</exception>
    Task<StoreView> ReadAsync(DoozerRead read, CancellationToken cancellationToken);

    /// <summary>
    /// Reads like <see cref="ReadAsync"/>, for a caller that looks only at <paramref name="scope"/> and the paths below it. If they
    /// are within one versioned directory, the revision may be older than the history. The view may then lack all other files.
    /// </summary>
    /// <exception cref="DoozerTooLateException">The revision is older than the history and the versions.</exception>
    /// <exception cref="DoozerUnavailableException">No majority answered in time.</exception>
    Task<StoreView> ReadWithinAsync(string scope, DoozerRead read, CancellationToken cancellationToken);

    /// <summary>Reads likewise, for a caller that specifies more precisely what it looks at.</summary>
    internal Task<StoreView> ReadWithinAsync(ReadScope scope, DoozerRead read, CancellationToken cancellationToken);

    /// <summary>Creates the id for a write that originates on this node.</summary>
    RequestId NewRequestId();

    /// <summary>
    /// Submits a write to the leader, and retries with the same id until the outcome is known or the request timeout expires.
    /// </summary>
    Task<WriteReply> WriteAsync(WriteRequest request, CancellationToken cancellationToken);

    /// <summary>Renews or queries leases at the leader.</summary>
    Task<LeaseReply> RequestLeasesAsync(LeaseRequest request);

    /// <summary>Returns the next matching changes, waiting at most <see cref="WatchRequest.MaxWait"/>.</summary>
    Task<WatchReply> WatchAsync(WatchRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Determines whether a store of the given size admits a transaction. A write that does not enlarge it always fits,
    /// coordination has a reserve, and a node with less memory than the leader uses the leader's limit.
    /// </summary>
    internal ValueTask<bool> HasRoomAsync(DoozerTransaction transaction, long bytes);

    /// <summary>Lazily encodes a backup of a view that this node has returned, and verifies its checksum.</summary>
    /// <remarks>From this call on, the view's values stay readable, however far the history moves on.</remarks>
    internal IAsyncEnumerable<byte[]> EncodeBackup(StoreView view, Glob glob, bool withVersions);

    /// <summary>Submits an authorized write of an access token, within the token's rate and quota.</summary>
    internal Task<WriteReply> WriteAsTokenAsync(string token, WriteRequest request);

    /// <summary>Serves a long poll within its owner's part of the watches' share.</summary>
    internal Task<WatchReply> WatchAsync(WatchOwner owner, WatchRequest request, CancellationToken cancellationToken);

    /// <summary>Reads a page of the history for a scan, whose changes do not count as events of a watch.</summary>
    /// <remarks>The caller needs no change after <paramref name="last"/>, so the page may end there.</remarks>
    internal Task<WatchReply> ScanAsync(WatchRequest request, Revision last, CancellationToken cancellationToken) =>
        WatchAsync(request, cancellationToken);

    /// <summary>Renews or queries leases within an access token's part of the memory for that.</summary>
    internal Task<LeaseReply> RequestLeasesAsync(string? token, LeaseRequest request);
}

/// <summary>Provides the stores on this node.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreNodes
{
    /// <summary>Gets this node's id.</summary>
    NodeId Self { get; }

    /// <summary>Returns the store with the given name.</summary>
    /// <exception cref="DoozerException">This node does not host the store.</exception>
    IStoreNode Get(string store);
}
