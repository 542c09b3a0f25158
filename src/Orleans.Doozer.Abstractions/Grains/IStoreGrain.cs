using Orleans.Concurrency;

namespace Orleans.Doozer.Grains;

/// <summary>
/// The client API of a store, a stateless worker on every silo. Replies carry rejections as values. An exception means that the
/// call itself failed, and that the outcome of a write is unknown.
/// </summary>
/// <remarks>
/// The key is the store's name, or <c>name#n</c>. Orleans sends all of a client's calls to one key through one gateway, so a busy
/// client uses several values of n.
/// </remarks>
[Alias("doozer.IStoreGrain")]
public interface IStoreGrain : IGrainWithStringKey
{
    /// <summary>Submits a write, and returns when it is applied or rejected.</summary>
    [Alias("Write"), ResponseTimeout("00:00:20")]
    Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken);

    /// <summary>Submits several independent writes, and returns when all outcomes are known.</summary>
    /// <param name="requests">At most 256; more are refused.</param>
    /// <returns>A reply to each, in the same order.</returns>
    [Alias("WriteAll"), ResponseTimeout("00:00:20")]
    Task<WriteReply[]> WriteAll(WriteRequest[] requests);

    /// <summary>Renews leases. Returns after a majority has confirmed the leader, which tracks their expiry.</summary>
    [Alias("Leases"), ResponseTimeout("00:00:10")]
    Task<LeaseReply> Leases(LeaseRequest request);

    /// <summary>Reads a file.</summary>
    [Alias("Get"), ReadOnly, ResponseTimeout("00:00:20")]
    Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken);

    /// <summary>Reads several files independently. A request must not wait for a future revision.</summary>
    /// <param name="requests">At most 256; more are refused.</param>
    /// <returns>The replies in request order. Null means that the response was full and the request must be repeated.</returns>
    [Alias("GetAll"), ReadOnly, ResponseTimeout("00:00:20")]
    Task<GetReply?[]> GetAll(PathRequest[] requests);

    /// <summary>Reads the metadata of a path.</summary>
    [Alias("Stat"), ReadOnly, ResponseTimeout("00:00:20")]
    Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken);

    /// <summary>Reads a page of the names in a directory.</summary>
    [Alias("List"), ReadOnly, ResponseTimeout("00:00:20")]
    Task<ListReply> List(PathRequest request, CancellationToken cancellationToken);

    /// <summary>Reads a page of the files that match a glob.</summary>
    [Alias("Walk"), ReadOnly, ResponseTimeout("00:00:20")]
    Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken);

    /// <summary>Reads the store's revision and log position.</summary>
    [Alias("Position"), ReadOnly, ResponseTimeout("00:00:20")]
    Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken);

    /// <summary>Returns this grain's node and the known nodes, immediately and from local state.</summary>
    [Alias("Route"), ReadOnly, ResponseTimeout("00:00:05")]
    Task<RouteReply> Route();
}

/// <summary>Defines the limits of batched calls.</summary>
internal static class StoreBatches
{
    /// <summary>The maximum number of requests in one call.</summary>
    public const int MaxRequests = 256;

    /// <summary>The maximum number of leases that one call renews.</summary>
    public const int MaxLeases = 10_000;

    /// <summary>The total size of values, in bytes, at which a call or response is full.</summary>
    public const int FullBytes = 1 << 20;
}

/// <summary>Builds and parses the keys of <see cref="IStoreGrain"/>.</summary>
internal static class StoreGrainKeys
{
    /// <summary>Returns the key of a store's grain with the given index.</summary>
    public static string Create(string store, int index) => index == 0 ? store : $"{store}#{index}";

    /// <summary>Returns the name of the store in a key.</summary>
    public static string StoreOf(string key)
    {
        var mark = key.IndexOf('#');
        return mark < 0 ? key : key[..mark];
    }
}
