namespace Orleans.Doozer;

/// <summary>
/// The paths below <c>/ctl</c>, where a cluster describes itself. The Security package does not reference this one, and defines
/// the two directories of access tokens in <c>AccessEntry</c> and <c>KnownKeys</c>.
/// </summary>
internal static class ControlPaths
{
    /// <summary>The directory that is reserved for the cluster.</summary>
    public const string Root = "/ctl";

    /// <summary>The file with the cluster's name.</summary>
    public const string Name = Root + "/name";

    /// <summary>The voter slots. Each file contains a node id, or is empty while the slot is free.</summary>
    public const string Voters = Root + "/cal";

    /// <summary>Records the voter slots that a client wrote, which rebalancing leaves alone.</summary>
    public const string Pinned = Root + "/pinned";

    /// <summary>One file per standby that the cluster has forgotten, so that it is a standby again if it returns.</summary>
    public const string Removed = Root + "/removed";

    /// <summary>One directory per node, with the files of <see cref="NodeFileNames"/>.</summary>
    public const string Nodes = Root + "/node";

    /// <summary>One file per lease; see <see cref="LeaseFile"/>.</summary>
    public const string Leases = Root + "/lease";

    /// <summary>One directory per cluster name, with the address of each voter.</summary>
    public const string Addresses = Root + "/ns";

    /// <summary>One file per access token that has limits; see <c>TokenLimits</c>.</summary>
    public const string TokenLimits = Root + "/quota";

    /// <summary>The file that lists the versioned directories and their limits; see <c>VersionList</c>.</summary>
    public const string VersionedDirectories = Root + "/versions/directories";

    /// <summary>Writing a path to this file removes the versions and the history at and below that path.</summary>
    public const string PurgedVersions = Root + "/versions/purge";

    /// <summary>The value of <see cref="PurgedVersions"/> between purges. No file can have this path.</summary>
    public const string NoPurge = PurgedVersions + "/done";

    /// <summary>The leader's limit on the size of the versions, which exists only while its memory is short.</summary>
    public const string VersionLimit = Root + "/versions/limit";

    /// <summary>Determines whether a path is below <see cref="Root"/>.</summary>
    public static bool Contains(string path) => path.StartsWith(Root + "/", StringComparison.Ordinal);

    /// <summary>Returns the path of a node's file.</summary>
    public static string NodeFile(string node, string name) => $"{Nodes}/{node}/{name}";

    /// <summary>Returns the directory with the addresses of a cluster.</summary>
    public static string AddressesOf(string? cluster) => $"{Addresses}/{cluster}";

    /// <summary>Returns the file with the address of one voter of a cluster.</summary>
    public static string AddressOf(string? cluster, string node) => $"{AddressesOf(cluster)}/{node}";

    /// <summary>Returns the file in a boot cluster that names the node that bootstraps another cluster.</summary>
    public static string BootstrapNodeOf(string cluster) => $"{Root}/boot/{cluster}";
}

/// <summary>The files in a node's directory below <see cref="ControlPaths.Nodes"/>.</summary>
internal static class NodeFileNames
{
    /// <summary>The address of its client port. A node is a member while this file exists.</summary>
    public const string Address = "addr";

    public const string HostName = "hostname";

    public const string Version = "version";

    public const string Zone = "zone";

    /// <summary>Contains <c>true</c> if an operator keeps the node from voting.</summary>
    public const string Standby = "standby";

    /// <summary>Has content from the beginning of a graceful stop until the next start.</summary>
    public const string Leaving = "leaving";

    /// <summary>Exists if the node loses its votes when it stops.</summary>
    public const string InMemory = "in-memory";

    /// <summary>Contains <c>true</c> while the node is a voter.</summary>
    public const string Writable = "writable";

    /// <summary>Its applied revision, if it is configured to write that periodically.</summary>
    public const string Applied = "applied";

    /// <summary>The address of its membership register.</summary>
    public const string Register = "register";

    /// <summary>Marks a silo of an application. It holds the silo's ID in the membership register, if there is one.</summary>
    public const string Embedded = "embedded";

    /// <summary>The newest store format that it can read.</summary>
    public const string Format = "format";

    /// <summary>Contains <c>ok</c>, <c>full</c> or <c>failing</c>, once the disk has had a problem.</summary>
    public const string DiskState = "disk-state";
}
