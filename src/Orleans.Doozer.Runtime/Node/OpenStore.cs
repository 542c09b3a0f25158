using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// All that a silo keeps of one store. Production, the test cluster, the client simulation and the fuzzer build a store this way.
/// The constructor loads it from the journal, and a <see cref="ReplicaActivation"/> runs it.
/// </summary>
internal sealed class OpenStore : IAsyncDisposable
{
    public OpenStore(
        string name, ReplicaServices services, ReplicaOptions options, IDirectoryGrains directories, AuditTrail audit,
        HostHooks? hooks = null)
    {
        var (persisted, snapshot) = StoreLoader.Load(services.Journal, name, options.State);
        Services = services;
        Host = new ReplicaHost(name, services, options, persisted, snapshot);
        Watches = new(Host, services, directories);
        Node = new(Host, Watches, services, audit);
        Inspector = new(Host, Node, services, hooks);
        Comparison = new(Inspector, services.Time, services.Logger);
        Agent = new(Host, Node, services);
        Activator = new(Host, services, () => directories.AreReachable);
        IsJoining = Host.Machine is null;
    }

    public ReplicaServices Services { get; }

    public ReplicaHost Host { get; }

    public StoreWatches Watches { get; }

    public StoreRequests Node { get; }

    public StoreInspector Inspector { get; }

    public ChecksumMonitor Comparison { get; }

    public NodeAgent Agent { get; }

    public ReplicaActivator Activator { get; }

    /// <summary>Gets whether the journal had no usable state, so that the node must copy one.</summary>
    public bool IsJoining { get; }

    public async ValueTask DisposeAsync()
    {
        await Agent.DisposeAsync().ConfigureAwait(false);
        await Host.DisposeAsync().ConfigureAwait(false);
        Watches.Dispose();
    }
}
