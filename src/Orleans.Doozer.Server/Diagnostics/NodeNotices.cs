using Orleans.Doozer.Runtime;

namespace Orleans.Doozer.Server;

/// <summary>The warnings that every node adds to its status.</summary>
internal static class NodeNotices
{
    /// <param name="settings">The node's settings.</param>
    /// <param name="store">The store that holds the access tokens, or null while the node is starting.</param>
    public static IEnumerable<string> Of(NodeSettings settings, IStoreNode? store) =>
        SecurityWarnings.Of(settings, TimeProvider.System)
            .Concat(store is null ? [] : TokenWarnings.Of(settings.Identity, store))
            .Concat(DiskWarnings.Of($"{settings.Name}", settings.DataDirectory));
}
