using System.Net;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime;

namespace Doozer.Silo;

/// <summary>The validated settings from the command line, the environment and appsettings.json.</summary>
/// <param name="Listen">The listen address for Doozer clients.</param>
/// <param name="Name">The advertised address, as written.</param>
/// <param name="Attach">The register addresses of the cluster's nodes, possibly including this one; empty to bootstrap.</param>
/// <param name="Boot">The boot cluster in which the cluster's name is registered, or null.</param>
/// <param name="History">The number of past revisions that stay readable.</param>
/// <param name="Pulse">The interval at which the node writes its progress.</param>
/// <param name="Voters">The maximum number of voters.</param>
/// <param name="VoterTimeout">How long a voter may be unresponsive before it is replaced.</param>
/// <param name="Zone">The node's rack or data center, or null.</param>
/// <param name="SiloPort">The port for other silos.</param>
/// <param name="GatewayPort">The port for Orleans clients.</param>
/// <param name="RegisterPort">The port of the membership register.</param>
/// <param name="Notices">Messages for the operator about options that have no effect.</param>
internal sealed record SiloSettings(
    IPEndPoint Listen,
    ServerAddress Name,
    IReadOnlyList<ServerAddress> Attach,
    DoozerUri? Boot,
    int History,
    TimeSpan Pulse,
    int Voters,
    TimeSpan VoterTimeout,
    string? Zone,
    int SiloPort,
    int GatewayPort,
    int RegisterPort,
    IReadOnlyList<string> Notices) : NodeSettings(Name, Listen)
{
    public const int RegisterOffset = NodePorts.RegisterOffset;

    /// <summary>Gets the IP address advertised to other silos.</summary>
    public required IPAddress Address { get; init; }

    /// <summary>Gets whether addresses are reassigned among clusters (--dynamic-ports).</summary>
    public bool HasDynamicPorts { get; init; }

    /// <summary>Gets whether a node with a damaged journal replaces itself (--replace-damaged).</summary>
    public bool ReplacesDamaged { get; init; }

    /// <summary>Gets whether the data may be lost (--temporary).</summary>
    public bool IsTemporary { get; init; }

    /// <summary>Gets whether the embedded silo that owns the directory runs in the Development environment.</summary>
    public bool IsDevelopment { get; init; }

    /// <summary>Gets the election timeout, and the intervals that follow from it.</summary>
    public ConsensusTimes Times { get; init; } = new();

    /// <summary>Gets how long a restore or a recovery waits for another node before it considers that node stopped.</summary>
    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Gets where the settings come from, which a restore or a recovery prints.</summary>
    public string Source { get; init; } = "doozerd's own options, DOOZER_ variables, Doozer section and defaults";

    /// <summary>Gets the path of the backup to bootstrap a cluster from, or null.</summary>
    public string? Restore { get; init; }

    /// <summary>Gets whether to create a new cluster from this node's data.</summary>
    public bool Recover { get; init; }

    /// <summary>Gets the node id that confirms the recovery (--yes), or null to prompt.</summary>
    public string? Yes { get; init; }

    /// <summary>Gets whether the program restores or recovers the directory and exits, instead of serving.</summary>
    public bool IsOffline => Restore is not null || Recover;

    /// <summary>Gets whether the operator has confirmed that all nodes are stopped (--all-stopped).</summary>
    public bool AreAllStopped { get; init; }

    /// <summary>Gets whether a recovery may use the intact prefix of a damaged journal.</summary>
    public bool AcceptsPrefix { get; init; }

    /// <summary>Gets the copies of the other survivors' data directories, which a recovery also reads.</summary>
    public IReadOnlyList<string> Survivors { get; init; } = [];

    /// <summary>Gets the membership of the embedded silo that owns the directory, or null for doozerd.</summary>
    public NodeMembership? Embedded { get; init; }

    /// <summary>Gets the embedded silo whose directory this node serves, or null.</summary>
    public ServedSilo? Served { get; init; }

    /// <summary>Gets the name of the setting from which the node's ports follow, for messages.</summary>
    public string AddressSetting => Served?.AddressSetting ?? "-l";

    /// <summary>Gets the membership of the node whose directory is restored or recovered.</summary>
    public NodeMembership Membership => Embedded ?? new(RegisterAddress, [.. Attach.Select(address => address.ToString())]);

    /// <summary>Gets whether the node has a node list or a boot cluster, in which it looks for its cluster.</summary>
    public bool HasSource => Attach.Count > 0 || Boot is not null;

    public NodePlan Plan => new(DataDirectory, NodeLogging.Add, NodeLogging.Report)
    {
        Peers = [.. Membership.Peers.Except([RegisterAddress])],
        ClusterName = ClusterName,
        Doubts = Warnings,
        ReplacesDamaged = ReplacesDamaged,
        Restores = Restore is not null,
        IgnoresMarkerWithoutId = Embedded is not null,
        IsWebUiOpen = true,
        CreateListenError = (_, failure) => new SettingsException($"{failure}; choose another address with {AddressSetting}"),
    };

    /// <summary>Gets the warnings about settings that are unknown or probably do not have the intended effect.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Gets those of the <see cref="Warnings"/> that also keep a node with data from starting.</summary>
    public IReadOnlyList<string> FatalWarnings { get; init; } = [];

    /// <summary>Gets the advertised address of this node's membership register.</summary>
    public string RegisterAddress => new ServerAddress(Name.Host, RegisterPort).ToString();

    private bool IsDeployed => Embedded is null ? !IPAddress.IsLoopback(Listen!.Address) : !IsDevelopment;

    /// <summary>Returns the settings of this node at another IP address.</summary>
    public SiloSettings MoveTo(IPAddress next)
    {
        return this with
        {
            Address = next,
            Listen = Move(Listen!),
            Web = Web is null ? null : Web with { Address = Move(Web.Address) },
        };

        IPEndPoint Move(IPEndPoint endpoint) => endpoint.Address.Equals(Address) ? new(next, endpoint.Port) : endpoint;
    }

    /// <summary>Copies the settings to the node's options.</summary>
    public void Apply(DoozerOptions options)
    {
        options.DataDirectory = DataDirectory;
        options.InMemory = DataDirectory is null;
        options.IsTemporary = IsTemporary;

        // A silo's ClusterId may be any text, but this name becomes part of a path.
        if (Served is null || DoozerOptionsValidator.IsName(ClusterName))
        {
            options.ClusterName = ClusterName;
        }

        options.Address = Name.ToString();
        options.History = History;
        options.HistoryBytes = Served?.HistoryBytes ?? options.HistoryBytes;
        options.Pulse = Pulse;
        options.Voters = Voters;
        options.VoterTimeout = VoterTimeout;
        options.Times = Times;
        options.Zone = Zone;
        options.StoresWithFixedVoters = Served?.ExistingStores ?? [];

        // This option enlarges the memory for files, and a copy must be checked against the limit that the silo will have.
        options.RefuseOtherGrains = Served is null;
        options.HasApplication = false;
        options.Stores.Clear();
        foreach (var store in Stores)
        {
            options.Stores.Add(store);
        }
    }

    /// <summary>
    /// Validates the node's options before any is written to disk. A stored name that is rejected later would keep the node
    /// from ever starting again.
    /// </summary>
    /// <exception cref="SettingsException">An option is invalid.</exception>
    public SiloSettings Validate()
    {
        var options = new DoozerOptions();
        Apply(options);
        return DoozerOptionsValidator.Describe(options) is { } problem ? throw new SettingsException(problem) : this;
    }

    /// <summary>Verifies that the final settings of a start, a restore or a recovery can neither lose nor expose data.</summary>
    /// <exception cref="SettingsException">They can.</exception>
    public void RequireSafe()
    {
        if (FatalWarnings.Count > 0)
        {
            throw new SettingsException("not started, because an ignored setting could lose or expose data; "
                + "correct or remove it: " + string.Join("; ", FatalWarnings));
        }

        // A recovery needs an existing journal, and reports a missing one itself.
        if (IsDeployed && !IsTemporary && !Recover
            && VolatileDirectory.FindRefusal(DataDirectory, "add --temporary") is { } refusal)
        {
            throw new SettingsException($"not started: {refusal}");
        }
    }
}

/// <summary>A configuration error, with a one-line message for the operator.</summary>
internal sealed class SettingsException(string message) : Exception(message)
{
    /// <summary>Gets whether the error may be transient. For example, a container's name resolves only after it starts.</summary>
    public bool IsTransient { get; init; }
}
