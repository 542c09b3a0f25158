using Orleans.Doozer;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;

namespace Orleans.Hosting;

/// <summary>Options for a Doozer node.</summary>
public sealed class DoozerOptions
{
    internal const string DefaultStore = "default";

    private const string DefaultClusterName = "local";
    private static readonly string FallbackAddress = new("127.0.0.1:8046".AsSpan());
    private string? _address;

    /// <summary>Gets or sets the directory for the node's identity, votes, log and snapshots. Never copy it or share it between
    /// nodes. Required unless <see cref="InMemory"/> is true.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>Gets or sets whether the node stores nothing on disk and gets a new identity at each start. Intended for tests
    /// and demos. The default is false.</summary>
    public bool InMemory { get; set; }

    /// <summary>Gets or sets whether the data in <see cref="DataDirectory"/> may be lost, as in a test. Otherwise, a silo outside
    /// the Development environment refuses to create its data in memory-backed storage, a container's own file system or an
    /// <c>emptyDir</c>. The default is false.</summary>
    public bool IsTemporary { get; set; }

    /// <summary>Gets or sets whether the node only joins and never bootstraps a store, even if none exists. This is rarely
    /// needed: the silos use their membership table to bootstrap each store exactly once, regardless of start order or lost
    /// disks. The default is false.</summary>
    public bool Join { get; set; }

    /// <summary>Gets or sets whether <see cref="Join"/> applies to the store <c>default</c> alone. The node must know its cluster
    /// before the silo starts, or another store could bootstrap a second cluster.</summary>
    internal bool JoinsDefaultStore { get; set; }

    /// <summary>Gets or sets the cluster name, which is stored in <c>/ctl/name</c>. The default is <c>local</c>.</summary>
    public string ClusterName { get; set; } = DefaultClusterName;

    /// <summary>Gets the names of the stores. The default is one store named <c>default</c>. The votes and leaders
    /// of several stores are spread over the silos while all silos have the same list.</summary>
    public IList<string> Stores { get; } = [DefaultStore];

    /// <summary>Gets the stores to create again, empty, because all their copies are permanently lost. Each name maps to the ID
    /// of the node that created the lost store, which the log reports. An entry takes effect only once.</summary>
    public IDictionary<string, string> AbandonedStores { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Gets or sets the address that the node publishes in <c>/ctl/node/ID/addr</c>: its TCP endpoint, if it has one. It
    /// must be unique, because a node with the address of an unresponsive voter takes over that vote. The default is the silo's
    /// endpoint.</summary>
    public string Address
    {
        get => _address ?? SiloEndpoint ?? FallbackAddress;
        set
        {
            // The configuration binder assigns each property its own value if it has no key for it. The getter returns only
            // private copies, so that this differs from an assignment of equal text.
            if (ReferenceEquals(value, Address))
            {
                return;
            }

            _address = value is null ? null : new(value.AsSpan());
            EndpointsChooseAddress = false;
        }
    }

    /// <summary>Gets or sets the silo's endpoint, which is null until the silo has been created.</summary>
    internal string? SiloEndpoint { get; set; }

    /// <summary>Gets or sets the registered placement policy with <see cref="Stores"/>; null if there is nothing to
    /// balance.</summary>
    internal ClusterPlacement? Placement { get; set; }

    /// <summary>Gets the names and contents of additional files that the node maintains under <c>/ctl/node/ID</c>.</summary>
    public IDictionary<string, string> NodeFiles { get; } = new SortedDictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Gets or sets the number of revisions that remain readable and watchable. Each costs a few hundred bytes of memory
    /// plus its value. The default is 100,000. Unless it is raised or <see cref="HistoryBytes"/> is set, the histories of all
    /// stores together are also limited to one eighth of the available memory.</summary>
    public int History { get; set; } = 100_000;

    /// <summary>Gets or sets the maximum size in bytes of the readable and watchable log. With large values, this retains fewer
    /// revisions than <see cref="History"/>. The log in memory and on disk can exceed the limit by 25% or by the size of the
    /// store, whichever is larger. The default is 256 MiB, capped at one eighth of the memory available to the process.</summary>
    public long HistoryBytes { get; set; } = MemoryBudget.DefaultHistoryBytes;

    /// <summary>Gets or sets the maximum number of voters that the leader assigns automatically. It must be odd, or 0 to manage
    /// voters manually. An operator can add more by creating empty slots under <c>/ctl/cal</c>. Use the same value on all nodes.
    /// The default is 3.</summary>
    public int Voters { get; set; } = 3;

    /// <summary>Gets or sets the stores whose voters this node never changes while it leads. The register's acceptors stay
    /// too, if the store that they follow is among them.</summary>
    internal IReadOnlyList<string> StoresWithFixedVoters { get; set; } = [];

    /// <summary>Gets or sets the number of voters that a new store waits for. With 3, the store accepts its first client write
    /// when three nodes vote, so that no disk holds the only copy, or after 10 seconds if they do not join. With 1, it accepts
    /// writes immediately. The default is 3 if <c>UseDoozerClustering</c> lists at least three silos, and 1 otherwise. Set it
    /// explicitly with other clustering providers.</summary>
    public int? FirstVoters { get; set; }

    /// <summary>Gets or sets how long a voter may be unresponsive before the leader reassigns its vote. Zero disables
    /// reassignment, except to a new node at the voter's address. Use the same value on all nodes.
    /// The default is 60 seconds.</summary>
    public TimeSpan VoterTimeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>Gets or sets whether a graceful stop first moves votes to other nodes, for up to 15 seconds, if a quorum would
    /// otherwise be lost. The default is true.</summary>
    public bool HandOverVotes { get; set; } = true;

    /// <summary>Gets or sets the node's failure zone, such as a rack or data center. Voters are spread across zones first. The
    /// default is none.</summary>
    public string? Zone { get; set; }

    /// <summary>Gets or sets how often the node writes its applied revision to <c>/ctl/node/ID/applied</c> for external watchers.
    /// Each write uses a revision, and the nodes do not need it. The default is zero, which disables it.</summary>
    public TimeSpan Pulse { get; set; }

    /// <summary>Gets or sets how long a request is retried before it fails as unavailable or with an unknown outcome. The default
    /// is 10 seconds.</summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets or sets the maximum size of a value in bytes. The default is 1 MiB.</summary>
    public int MaxValueBytes { get; set; } = 1 << 20;

    /// <summary>Gets or sets the maximum length of a path in characters. The default is 1,024.</summary>
    public int MaxPathLength { get; set; } = DoozerPath.DefaultMaxLength;

    /// <summary>Gets or sets the maximum number of in-flight writes on this node. Further writes are rejected. The default is
    /// 20,000.</summary>
    public int MaxPendingRequests { get; set; } = 20_000;

    /// <summary>Gets or sets the maximum total size in bytes of in-flight writes on this node. Further writes are rejected. The
    /// default is 256 MiB, capped at one sixteenth of the available memory, and lower if that is below 192 MiB.</summary>
    public long MaxPendingBytes { get; set; } = MemoryBudget.DefaultPendingBytes;

    /// <summary>Gets or sets the maximum number of concurrent watches on this node. Further watches are rejected. The default is
    /// 200,000, or as many as fit in one sixteenth of the available memory.</summary>
    public int MaxWatchers { get; set; } = 200_000;

    /// <summary>Gets or sets the maximum total size in bytes of a store's paths and values. Above it, only writes that do
    /// not enlarge the store, and coordination such as locks and leases, are accepted.
    /// The default is 2 GiB, capped at one eighth of the memory available to the process, because a node whose store does not fit
    /// in memory would fail at every start. Independently of this limit, a write is rejected if the memory or the disk
    /// cannot hold the additional files.</summary>
    public long MaxStoreBytes { get; set; } = MemoryBudget.DefaultStoreBytes;

    /// <summary>Gets or sets whether external Orleans clients are restricted to the store's public grains. Intended for silos
    /// that host only the store. The default is false.</summary>
    public bool RefuseOtherGrains { get; set; }

    /// <summary>Gets or sets whether the silo belongs to an application, whose cluster may run grains of its own.</summary>
    internal bool HasApplication { get; set; } = true;

    /// <summary>Gets or sets whether each silo normally stops only after the previous one, as in Orleans' test clusters.</summary>
    internal bool SilosStopInTurn { get; set; }

    /// <summary>Gets or sets the timing of the consensus protocol. Change the values together, and identically on all
    /// nodes.</summary>
    public ConsensusTimes Times { get; set; } = new();

    /// <summary>Gets or sets whether the endpoints may still set <see cref="Address"/>. Any later assignment ends that.</summary>
    internal bool EndpointsChooseAddress { get; set; }

    /// <summary>Gets or sets the name under which the application sets <see cref="IsTemporary"/>, for messages.</summary>
    internal string TemporarySetting { get; set; } = $"{nameof(DoozerOptions)}.{nameof(IsTemporary)}";

    /// <summary>Gets or sets the silo's <c>ClusterId</c>, which is null until the silo has been created.</summary>
    internal string? OrleansClusterId { get; set; }

    /// <summary>Gets the name that operators see instead of a default <see cref="ClusterName"/>, or null.</summary>
    internal string? DisplayName => ClusterName == DefaultClusterName ? OrleansClusterId : null;

    /// <summary>Returns the value of <see cref="Voters"/> that applies to a store.</summary>
    internal int VotersOf(string store) => StoresWithFixedVoters.Contains(store) ? 0 : Voters;

    /// <summary>Determines whether this node must not create a store.</summary>
    internal bool MustJoin(string store) => Join || (JoinsDefaultStore && store == DefaultStore);

    /// <summary>Determines whether a store, when it is new, takes the facts about the nodes from the default store.</summary>
    internal bool InheritsFromDefault(string store) => store != DefaultStore && Stores.Contains(DefaultStore);
}
