using System.ComponentModel;
using System.Globalization;
using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>Doozer's conventions below <c>/ctl</c>: the cluster's name, its voters and nodes are ordinary files.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ControlFiles
{
    /// <summary>
    /// The directory of CAL slots. Each file is one vote, and contains the voter's id or is empty while unassigned.
    /// </summary>
    public const string VotersDirectory = ControlPaths.Voters;

    /// <summary>The file with the cluster's name.</summary>
    public const string Name = ControlPaths.Name;

    private static readonly Glob VoterFiles = Glob.Parse(VotersDirectory + "/*");

    /// <summary>Whether a file belongs to the cluster and not to its users.</summary>
    public static bool Contains(string path) => ControlPaths.Contains(path);

    /// <summary>
    /// Returns the distinct nodes that hold a CAL slot, ordered by slot name. Content that is not a node id is ignored.
    /// </summary>
    public static IReadOnlyList<NodeId> Voters(StoreView view)
    {
        var voters = new List<NodeId>();
        foreach (var slot in VoterSlots(view))
        {
            if (!slot.Voter.IsNone && !voters.Contains(slot.Voter))
            {
                voters.Add(slot.Voter);
            }
        }

        return voters;
    }

    /// <summary>All CAL slots, in order of their names.</summary>
    public static IReadOnlyList<VoterSlot> VoterSlots(StoreView view)
    {
        var slots = new List<VoterSlot>();
        foreach (var file in view.Walk(VoterFiles))
        {
            var isVoter = NodeId.TryParse(Encoding.UTF8.GetString(file.Value.Span), out var voter);
            slots.Add(new(file.Path, file.Revision, isVoter ? voter : NodeId.None, file.Value.IsEmpty));
        }

        return slots;
    }

    /// <summary>Returns the nodes that have registered, in order.</summary>
    public static IReadOnlyList<NodeId> Nodes(StoreView view)
    {
        var nodes = new List<NodeId>();
        foreach (var name in view.List(ControlPaths.Nodes, null, int.MaxValue).Names)
        {
            if (NodeId.TryParse(name, out var node))
            {
                nodes.Add(node);
            }
        }

        return nodes;
    }

    /// <summary>The path of a node's file, as <c>/ctl/node/ID/addr</c>.</summary>
    public static string NodeFile(NodeId node, string name) => ControlPaths.NodeFile(node.Value, name);

    /// <summary>The address that a node wrote for itself; null when it wrote none.</summary>
    public static string? Address(StoreView view, NodeId node) => Text(view, NodeFile(node, NodeFileNames.Address));

    /// <summary>
    /// Determines whether the operator excluded a node from voting by setting its <c>standby</c> file to <c>true</c>.
    /// </summary>
    public static bool IsStandby(StoreView view, NodeId node) =>
        Text(view, NodeFile(node, NodeFileNames.Standby))?.Trim() == "true";

    /// <summary>
    /// The file in which a node reports its disk's state after the first problem: <c>ok</c>, <c>full</c> or <c>failing</c>.
    /// </summary>
    public const string DiskState = NodeFileNames.DiskState;

    /// <summary>Determines whether a node reports a full or failing disk, and so cannot reliably persist its votes.</summary>
    public static bool IsDiskBad(StoreView view, NodeId node) => Text(view, NodeFile(node, DiskState)) is "full" or "failing";

    /// <summary>
    /// Returns the addresses of voters with a full or failing disk, which may explain why no majority accepts writes.
    /// </summary>
    public static IReadOnlyList<string> VotersWithBadDisks(StoreView view) =>
        [.. Voters(view).Where(voter => IsDiskBad(view, voter)).Select(voter => Address(view, voter) ?? voter.Value)];

    /// <summary>A file's text; null when there is no file.</summary>
    public static string? Text(StoreView view, string path) =>
        view.GetEntry(path) is { } file ? Encoding.UTF8.GetString(file.Value.Span) : null;

    /// <summary>Returns the commands that delete a departed node's files. If the node returns, it writes them again.</summary>
    public static IEnumerable<Command> Deregister(StoreView view, NodeId node)
    {
        var files = view.Walk(Glob.Parse(NodeFile(node, "**"))).ToList();
        if (view.GetEntry(ControlPaths.AddressOf(Text(view, Name), node.Value)) is { } name)
        {
            files.Add(name);
        }

        return files.Select(file => new Command(null, WriteKind.Delete, file.Path, default, file.Revision));
    }

    /// <summary>Returns the commands that bootstrap a cluster, in Doozer's order (peer/peer.go).</summary>
    /// <exception cref="DoozerBadPathException">The cluster name is not a valid path segment.</exception>
    public static IReadOnlyList<Command> Genesis(
        string clusterName, NodeId self, string address, string hostname, string version) =>
    [
        Create(Name, clusterName),
        Create(NodeFile(self, NodeFileNames.Address), address),
        Create(NodeFile(self, NodeFileNames.HostName), hostname),
        Create(NodeFile(self, NodeFileNames.Version), version),
        Create(VotersDirectory + "/0", self.Value),
        Create(ControlPaths.AddressOf(clusterName, self.Value), address),
    ];

    /// <summary>Returns the command with which a new node records the newest format that it can read.</summary>
    public static Command RecordFormat(NodeId self) =>
        Create(NodeFile(self, StoreFormat.FileName), StoreFormat.Newest.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the command with which a new store versions <c>/config</c>.</summary>
    public static Command VersionConfiguration() =>
        new(null, WriteKind.Set, ControlPaths.VersionedDirectories, VersionList.Default.Encode(), Revision.Missing);

    private static Command Create(string path, string text)
    {
        DoozerPath.Require(path);
        return new(null, WriteKind.Set, path, Encoding.UTF8.GetBytes(text), Revision.Missing);
    }
}
