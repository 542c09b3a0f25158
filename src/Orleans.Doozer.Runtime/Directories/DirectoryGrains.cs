using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>Reaches the directory grains of one store on this node. Simulations replace it.</summary>
internal interface IDirectoryGrains
{
    /// <summary>Gets whether grains can be activated on this node.</summary>
    bool AreReachable { get; }

    /// <summary>Returns a function that calls <see cref="IDirectoryLogGrain.Apply"/> on a directory's grain.</summary>
    Func<ChangeBatch, Task<Revision>> Connect(string path);

    /// <summary>Starts a directory's feed on the thread pool, so that the caller's turn does no messaging.</summary>
    void Schedule(IThreadPoolWorkItem feed, bool preferLocal) => ThreadPool.UnsafeQueueUserWorkItem(feed, preferLocal);
}

/// <summary>Reaches the directory grains through Orleans.</summary>
internal sealed class DirectoryGrains(IGrainFactory grains, NodeLocator locator, SiloAddress silo, string store, NodeId node)
    : IDirectoryGrains
{
    // After a crash, the membership can still list the node's previous process as active.
    public bool AreReachable => silo.Equals(locator.Find(node.Value));

    public Func<ChangeBatch, Task<Revision>> Connect(string path) =>
        grains.GetGrain<IDirectoryLogGrain>(DirectoryGrainKeys.Create(store, node.Value, path)).Apply;
}
