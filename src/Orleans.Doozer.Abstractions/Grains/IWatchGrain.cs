using Orleans.Concurrency;

namespace Orleans.Doozer.Grains;

/// <summary>
/// Serves a store's watches on one node. A slow watcher reads the history at its own pace and never delays the replica.
/// </summary>
/// <remarks>The key is <c>store/node</c> (<see cref="NodeGrainKeys"/>).</remarks>
[Alias("doozer.IWatchGrain")]
public interface IWatchGrain : IGrainWithStringKey
{
    /// <summary>Returns the next matching changes, waiting at most <see cref="WatchRequest.MaxWait"/>.</summary>
    [Alias("Wait"), AlwaysInterleave, ResponseTimeout("00:00:08")]
    Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken);

    /// <summary>Changes a stream's patterns. A client uses one stream for all its watches of a store.</summary>
    [Alias("Change"), AlwaysInterleave, ResponseTimeout("00:00:08")]
    Task<WatchStreamChanged> Change(WatchStreamChange change);

    /// <summary>Returns a stream's next changes, waiting at most <see cref="WatchStreamRequest.MaxWait"/>.</summary>
    [Alias("Follow"), AlwaysInterleave, ResponseTimeout("00:00:08")]
    Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken);
}

/// <summary>Builds and parses the keys of grains that are pinned to a node: <c>store/node</c>.</summary>
public static class NodeGrainKeys
{
    /// <summary>Returns the key of a store's grains on a node.</summary>
    public static string Create(string store, string node) => $"{store}/{node}";

    /// <summary>Parses a key, or returns false if it is invalid.</summary>
    public static bool TryParse(string key, out string store, out string node)
    {
        var slash = key.IndexOf('/');
        (store, node) = slash < 0 ? ("", "") : (key[..slash], key[(slash + 1)..]);
        return store.Length > 0 && node.Length > 0;
    }
}
