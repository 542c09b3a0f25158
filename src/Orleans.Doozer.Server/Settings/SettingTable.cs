using Orleans.Doozer.Protocol.Wire;
using static Orleans.Doozer.Server.SettingKind;

namespace Orleans.Doozer.Server;

// This part is the table of all settings. The readers, doozerd's options and the search for misspelled names follow from it.
internal sealed partial record Setting
{
    private static readonly List<Setting> Rows = [];

    public static readonly Setting Listen = Add(new("Listen", "-l --listen host:port",
        "Listen address for Doozer clients. Peers identify this node by it.")
    { Default = "127.0.0.1:8046" });

    public static readonly Setting Advertise = Add(new("Advertise", "--advertise host",
        "Address at which peers and clients reach this node, if it differs from -l (NAT, or -l 0.0.0.0). "
        + "The port must match -l."));

    public static readonly Setting Peers = Add(new("Attach", "-a --attach host:port",
        "Addresses (-l) of the nodes of the cluster, separated by commas. Give all nodes the same list, their own address "
        + "included: the first one bootstraps the cluster when none of them has one, and a node that lost its disk joins again. "
        + "A node that is not on its list only joins. Without -a, a node with an empty data directory bootstraps a new cluster.")
    { SiloKey = "Peers", Kind = List, IsVital = true });

    public static readonly Setting BootUri = Add(new("BootUri", "-b --boot uri",
        "Another Doozer cluster, in which the nodes of this one find each other by the cluster's name (-c). The first node with "
        + "a new name bootstraps the cluster, the others join it. If -a is given too, the node joins at -a.")
    { IsVital = true });

    public static readonly Setting DynamicPorts = Add(new("DynamicPorts", "--dynamic-ports",
        "For a launcher that reassigns addresses among clusters, as Aspire does. The node then ignores a cluster that is not on "
        + "its -a list, even if that cluster had a member at this address. The list must name all nodes.")
    { Kind = Flag });

    public static readonly Setting SiloPort = Add(new("SiloPort", "--silo-port port",
        $"Port for the other nodes; by default the port of -l + {NodePorts.SiloOffset}."));

    public static readonly Setting GatewayPort = Add(new("GatewayPort", "--gateway-port port",
        $"Port for Orleans clients; by default the port of -l + {NodePorts.GatewayOffset}."));

    public static readonly Setting Web = Add(new("Web", "-w --web host:port|false",
        "Address of the web UI and HTTP API; false disables them.")
    { Default = "127.0.0.1:8000" });

    public static readonly Setting WebRemote = Add(new("WebRemote", "--web-remote",
        "Let other machines read the web UI without signing in. By default only this machine may. If the node has any "
        + "credentials, all users must sign in.")
    { Kind = Flag });

    public static readonly Setting WebHost = Add(new("WebHost", "--web-host names",
        "Other host names under which browsers may open the web UI, separated by commas. IP addresses, localhost and the "
        + "machine's name always work.")
    { Kind = List });

    public static readonly Setting Cluster = Add(new("Cluster", "-c --cluster name",
        "Name of the cluster. Use the same name on all its nodes.")
    { Default = "local" });

    public static readonly Setting DataDirectory = Add(new("Data", "-d --data directory",
        "Data directory of this node; by default ./doozerd-PORT. Never copy it, and never let two nodes use the same one.")
    { SiloKey = "DataDirectory", IsVital = true });

    public static readonly Setting Memory = Add(new("Memory", "--memory",
        "Keep no data on disk. When the node stops, its data is lost; it starts as a new node.")
    { Kind = Flag });

    public static readonly Setting Temporary = Add(new("Temporary", "--temporary",
        "The data may be lost, as in a test. Otherwise, a node that other machines can reach creates no data in tmpfs, a "
        + "container's own file system or an emptyDir.")
    { SiloKey = "Temporary", Kind = Flag });

    public static readonly Setting ReplaceDamaged = Add(new("ReplaceDamaged", "--replace-damaged",
        "If the journal is damaged and the other nodes have a quorum, move it aside and join as a new node.")
    { SiloKey = "ReplaceDamaged", Kind = Flag, IsTuning = true });

    public static readonly Setting Stores = Add(new("Stores", "--stores names",
        "Names of the stores, separated by commas. Each has its own log, voters and leader. The list must include 'default', "
        + "which is otherwise the only store. Use the same list on all nodes.")
    { Kind = List });

    public static readonly Setting History = Add(new("History", "--history --hist -hist revisions",
        "How many past revisions clients can read and watch; they take at most 256 MiB.")
    { Default = "100000" });

    public static readonly Setting Pulse = Add(new("Pulse", "--pulse -pulse seconds",
        "Writes the node's progress to /ctl/node/ID/applied every so many seconds, which takes a revision each time; "
        + "0 means never.")
    { Default = "0" });

    public static readonly Setting Voters = Add(new("Voters", "--voters count",
        "Maximum number of voters, an odd number. Other nodes are non-voting replicas. With 0, only 'doozer members' changes "
        + "the voters. Use the same value on all nodes.")
    { Default = "3" });

    public static readonly Setting Timeout = Add(new("Timeout", "--timeout -timeout seconds",
        "How long a voter may be unresponsive before another node replaces it; 0 means never. Use the same value on all nodes.")
    { Default = "60" });

    public static readonly Setting ElectionTimeout = Add(new("ElectionTimeout", "--election-timeout milliseconds",
        "How long the leader may be silent before the voters elect another. Allow at least three round trips between the nodes, "
        + "and use the same value on all of them.")
    { Default = "300" });

    public static readonly Setting Zone = Add(new("Zone", "--zone name",
        "The rack or data center of this node. The cluster spreads its votes over different zones."));

    public static readonly Setting Insecure = Add(new("Insecure", "--insecure",
        "Accept remote connections without authentication, or credentials that protect only some ports. Anyone who can reach "
        + "the ports has full access.")
    { Kind = Flag });

    public static readonly Setting SecretFile = Add(new("SecretFile", "--secret-file file",
        "A file with the cluster's secret, instead of DOOZER_SECRET. It is reloaded when it changes.")
    { IsVital = true });

    public static readonly Setting TlsCa = Add(new("Tlsca", "--tlsca file",
        "PEM certificate of a CA, for mTLS. Only nodes and clients with a certificate from it may connect, to any port. An "
        + "alternative to DOOZER_SECRET.")
    { IsVital = true });

    public static readonly Setting TlsCertificate = Add(new("Tlscert", "--tlscert -tlscert file",
        "This node's certificate, a PEM file; needs --tlskey. Without --tlsca only Doozer clients and the web UI use it.")
    { IsVital = true });

    public static readonly Setting TlsKey = Add(new("Tlskey", "--tlskey -tlskey file", "PEM key for --tlscert.")
    { IsVital = true });

    public static readonly Setting TlsName = Add(new("Tlsname", "--tlsname name",
        "A name that peer and client certificates must carry, if the CA also issues other certificates.")
    { IsVital = true });

    public static readonly Setting Secret = Add(new("Secret") { SiloKey = "Secret", Kind = SettingKind.Secret, IsVital = true });
    public static readonly Setting ReadWriteSecret = Add(new("Rwsecret") { Kind = SettingKind.Secret, IsVital = true });
    public static readonly Setting ReadOnlySecret = Add(new("Rosecret") { Kind = SettingKind.Secret, IsVital = true });

    public static readonly Setting Address = Add(new(Key: null) { SiloKey = "Address" });
    public static readonly Setting EncryptState = Add(new(Key: null) { SiloKey = "EncryptState", Kind = Flag, IsVital = true });

    public static readonly Setting CompressState =
        Add(new(Key: null) { SiloKey = "CompressState", Kind = Flag, IsTuning = true });

    public static readonly Setting GrainPrefix = Add(new(Key: null) { SiloKey = "GrainPrefix", Kind = Flag, IsTuning = true });
    public static readonly Setting HistoryBytes = Add(new(Key: null) { SiloKey = "HistoryBytes", IsTuning = true });

    public static IEnumerable<Setting> OfDoozerd => Rows.Where(setting => setting.Key is not null);

    public static IEnumerable<Setting> OfSilo => Rows.Where(setting => setting.SiloKey is not null);

    /// <summary>Gets the settings whose variables both hosts read from the environment of their process.</summary>
    public static IEnumerable<Setting> Credentials =>
        [Secret, SecretFile, ReadWriteSecret, ReadOnlySecret, TlsCa, TlsCertificate, TlsKey, TlsName];

    private static Setting Add(Setting setting)
    {
        Rows.Add(setting);
        return setting;
    }
}
