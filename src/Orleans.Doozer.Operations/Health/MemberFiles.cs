namespace Orleans.Doozer.Operations.Health;

/// <summary>A CAL slot: a file below <c>/ctl/cal</c> that holds the id of a voter, or nothing.</summary>
internal sealed record VoteSlot(string Name, string Holder, long Revision)
{
    internal const string Directory = ControlPaths.Voters;

    internal string Path => PathOf(Name);

    /// <summary>Gets the slot number, or null if the slot's name is not a number.</summary>
    internal int? Number { get; } = int.TryParse(Name, out int number) && number >= 0 ? number : null;

    internal static string PathOf(string name) => $"{Directory}/{name}";
}

/// <summary>The information that a node published below <c>/ctl/node</c>.</summary>
internal sealed record NodeEntry(string Id)
{
    internal string Address { get; init; } = "";

    internal string HostName { get; init; } = "";

    internal string Version { get; init; } = "";

    internal string Zone { get; init; } = "";

    /// <summary>
    /// Gets the ID of an embedded silo in the membership register, which is empty with another membership provider. It is null
    /// for doozerd.
    /// </summary>
    internal string? EmbeddedAs { get; init; }

    /// <summary>Gets whether the node has published the address of its membership register.</summary>
    internal bool HasRegister { get; init; }

    internal bool IsInMemory { get; init; }

    /// <summary>Gets whether an operator demoted the node, so that it is never assigned a slot automatically.</summary>
    internal bool IsStandby { get; init; }

    /// <summary>Gets the revision of the standby file, or 0 if there is none.</summary>
    internal long StandbyRevision { get; init; }

    internal static string StandbyPath(string id) => ControlPaths.NodeFile(id, NodeFileNames.Standby);
}

/// <summary>A file that describes the cluster's members.</summary>
internal readonly record struct ControlFile(string Path, string Text, long Revision)
{
    internal string Name => Path[(Path.LastIndexOf('/') + 1)..];
}

/// <summary>The membership information in the store at one revision.</summary>
internal sealed record MemberFiles(long Revision, IReadOnlyList<VoteSlot> Slots, IReadOnlyList<NodeEntry> Nodes)
{
    internal const string SlotsGlob = $"{VoteSlot.Directory}/*";
    internal const string NodesGlob = ControlPaths.Nodes + "/*/*";

    internal static MemberFiles None { get; } = new(0, [], []);

    /// <summary>Parses the files that match <see cref="SlotsGlob"/>.</summary>
    internal static IReadOnlyList<VoteSlot> ReadSlots(IEnumerable<ControlFile> files) =>
    [
        .. files.Select(file => new VoteSlot(file.Name, file.Text, file.Revision))
            .OrderBy(slot => slot.Number ?? int.MaxValue).ThenBy(slot => slot.Name, StringComparer.Ordinal),
    ];

    /// <summary>Parses the files that match <see cref="NodesGlob"/>.</summary>
    internal static IReadOnlyList<NodeEntry> ReadNodes(IEnumerable<ControlFile> files)
    {
        var nodes = new SortedDictionary<string, NodeEntry>(StringComparer.Ordinal);
        foreach (ControlFile file in files)
        {
            string id = file.Path.Split('/')[^2];
            NodeEntry node = nodes.GetValueOrDefault(id) ?? new NodeEntry(id);
            nodes[id] = file.Name switch
            {
                NodeFileNames.Address => node with { Address = file.Text },
                NodeFileNames.HostName => node with { HostName = file.Text },
                NodeFileNames.Version => node with { Version = file.Text },
                NodeFileNames.Zone => node with { Zone = file.Text },
                NodeFileNames.Embedded => node with { EmbeddedAs = file.Text },
                NodeFileNames.Register => node with { HasRegister = true },
                NodeFileNames.InMemory => node with { IsInMemory = true },
                NodeFileNames.Standby => node with { IsStandby = file.Text == "true", StandbyRevision = file.Revision },
                _ => node,
            };
        }

        return [.. nodes.Values];
    }
}
