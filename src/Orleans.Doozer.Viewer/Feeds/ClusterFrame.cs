namespace Orleans.Doozer.Viewer.Feeds;

internal sealed record ClusterFrame(
    string Type, long At, string ClusterName, string ClusterId, string Store, string Self, string? Leader,
    IReadOnlyList<ClusterNode> Nodes)
{
    public required string DisplayName { get; init; }

    public required string Standing { get; init; }

    public required string Sentence { get; init; }

    public string? NextStep { get; init; }

    public required string Summary { get; init; }

    public string? Remedy { get; init; }

    public long? Since { get; init; }

    /// <summary>Gets the warnings of <c>doozer status</c> about this store's nodes.</summary>
    public IReadOnlyList<string> Notices { get; init; } = [];

    public IReadOnlyList<CapacityRow> Capacity { get; init; } = [];
}

/// <summary>How full one store is. It has a remedy only if it needs a warning.</summary>
internal sealed record CapacityRow(string Store, string Resource, long UsedBytes, long LimitBytes, long Percent, string? Remedy);

internal sealed record ClusterNode
{
    public required string Node { get; init; }

    public required bool Self { get; init; }

    public required bool Reachable { get; init; }

    public string? Problem { get; init; }

    public string? Name { get; init; }

    public string? State { get; init; }

    public string? StateText { get; init; }

    public bool? NeedsAttention { get; init; }

    public long? AwaySince { get; init; }

    public bool? AwayLonger { get; init; }

    public IReadOnlyList<string>? Notices { get; init; }

    public string? ClusterRole { get; init; }

    public string? Address { get; init; }

    public string? Web { get; init; }

    public string? Hostname { get; init; }

    public string? Version { get; init; }

    public string? Zone { get; init; }

    public bool? Joined { get; init; }

    public required bool Voter { get; init; }

    public string? CalSlot { get; init; }

    public bool? IsBehind { get; init; }

    public string? Leader { get; init; }

    public string? Ballot { get; init; }

    public string? Promised { get; init; }

    public long? Decided { get; init; }

    public long? Applied { get; init; }

    public long? Accepted { get; init; }

    public long? Lag { get; init; }

    public long? Revision { get; init; }

    public long? OldestRevision { get; init; }

    public long? Files { get; init; }

    public long? Bytes { get; init; }

    public long? UptimeMs { get; init; }

    public string? Journal { get; init; }

    public long? DataBytes { get; init; }

    public long? FreeBytes { get; init; }
}
