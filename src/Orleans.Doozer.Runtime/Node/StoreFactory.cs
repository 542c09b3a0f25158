using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Loads a store, and connects it to this silo's grains, connections and faults.</summary>
internal sealed class StoreFactory(
    IGrainFactory grains, NodeLocator locator, ILocalSiloDetails silo, SiloConnections connections, NodeFault fault,
    AuditTrail audit, ISiloList? silos = null, HostHooks? hooks = null)
{
    /// <summary>Loads a store from the journal in <paramref name="services"/>. If that has no state, the store joins.</summary>
    public OpenStore Create(string name, ReplicaServices services)
    {
        var directories = new DirectoryGrains(grains, locator, silo.SiloAddress, name, services.Self);
        var store = new OpenStore(name, services, CreateReplicaOptions(name, services), directories, audit, hooks);
        var detector = new LeaderFailureDetector(store.Host, services);
        connections.Closed += detector.Probe;
        fault.Reported += store.Host.Stop;
        store.Host.Stopping.Register(() =>
        {
            connections.Closed -= detector.Probe;
            fault.Reported -= store.Host.Stop;
        });
        return store;
    }

    private ReplicaOptions CreateReplicaOptions(string store, ReplicaServices services)
    {
        var options = services.Options;
        var voters = options.VotersOf(store);
        var replica = new ReplicaOptions
        {
            Times = options.Times,
            Voters = new VoterOptions
            {
                Count = voters,
                InitialCount = Math.Min(
                    options.FirstVoters ?? IdentityRules.InitialVoters(silos?.Count ?? 0, isRecovered: false), voters),
                SilenceMs = (long)options.VoterTimeout.TotalMilliseconds,
                DeregisterMs = 10 * (long)options.VoterTimeout.TotalMilliseconds,

                // The policy balances only the stores that the options list.
                Placement = options.Stores.Contains(store) ? options.Placement : null,
                Store = store,
            },
            State = new StateMachineOptions { History = options.History },
            SnapshotSlots = Math.Max(1000, options.History / 4),

            // However small the store is, a snapshot holds the results of the last 100,000 requests. At a high write rate, one
            // snapshot per quarter of the history used 10% of the CPU and much of the disk.
            SnapshotRevisions = Math.Max(1000, options.History),
        };
        return services.Memory.Limit(replica, DiskSpace.Capacity(services.Identity.Directory?.Path)?.Total ?? long.MaxValue);
    }
}
