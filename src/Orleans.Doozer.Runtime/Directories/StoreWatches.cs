using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// Connects a store's replica to the directory grains below it. The subscriptions belong to the silo, so they outlive the
/// activations of both.
/// </summary>
internal sealed class StoreWatches : IDisposable
{
    public StoreWatches(ReplicaHost host, ReplicaServices services, IDirectoryGrains grains)
    {
        Directories = new(host.Store, () => host.Machine, services, grains);
        Observers = new(host, Directories, services);
        Streams = new(host, Directories, services);
        Polls = new(host, Directories, services.Time);
        host.HasWatches = () => Directories.Count > 0;
        host.StateChanged += Directories.RouteAppliedChanges;
        host.Failed += Directories.WakeAll;
        Directories.RouteAppliedChanges();
    }

    public DirectoryTree Directories { get; }

    public ObserverSubscriptions Observers { get; }

    public WatchStreams Streams { get; }

    public WatchReader Polls { get; }

    public void Dispose()
    {
        Streams.Dispose();
        Observers.Dispose();
        Directories.Dispose();
    }
}
