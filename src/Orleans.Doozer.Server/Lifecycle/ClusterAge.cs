using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Server;

/// <summary>The age of a one-node cluster, which yields to a claim of its address only while it is new.</summary>
internal static class ClusterAge
{
    /// <summary>Determines the age of the cluster, or null if it is unknown.</summary>
    /// <param name="store">The store, or null until it is open.</param>
    /// <param name="isNew">Whether this process created the cluster or found no data.</param>
    /// <param name="time">The clock.</param>
    public static TimeSpan? Of(StoreView? store, bool isNew, TimeProvider time) =>
        store is not null && BootstrappedAt(store) is { } start ? time.GetUtcNow() - start : isNew ? TimeSpan.Zero : null;

    // Bootstrap entries have no timestamp, but the first node writes this file once, right after them.
    private static DateTimeOffset? BootstrappedAt(StoreView view) =>
        ControlFiles.Voters(view) is [var first]
            ? view.GetEntry(ControlFiles.NodeFile(first, NodeFileNames.Writable))?.Time : null;
}
