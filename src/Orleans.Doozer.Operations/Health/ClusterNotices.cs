using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Health;

/// <summary>Warnings that do not affect a node's ability to vote, such as a certificate that expires soon.</summary>
internal static class ClusterNotices
{
    private const string MixedVersions =
        "The nodes run different versions. Upgrade all of them: what only the newer one can write is refused until then.";

    private const string QuorumInMemory =
        "The quorum depends on in-memory voters, so it would not survive their restart although the cluster has disks. "
        + "Move their votes to nodes with disks ('doozer members').";

    private const string FollowersInMemory =
        "The cluster has too few voters, because in-memory nodes neither replace nor outnumber voters with disks. "
        + "Add nodes with disks, or assign the votes with 'doozer members add'.";

    /// <summary>Returns the distinct notices of all nodes, then those about the cluster.</summary>
    internal static IEnumerable<string> Of(ClusterState state) =>
        state.Nodes.SelectMany(node => Of(state, node)).Distinct(StringComparer.Ordinal).Concat(OfCluster(state));

    /// <summary>Returns the same notices, those of nodes with their names.</summary>
    internal static IEnumerable<string> Named(ClusterState state) => state.Nodes
        .SelectMany(node => Of(state, node), (node, notice) => WithName(state.NameOf(node), ServerError.Printable(notice)))
        .Distinct(StringComparer.Ordinal)
        .Concat(OfCluster(state));

    /// <summary>Returns the warnings about data directories that will not last, which do not change the health status.</summary>
    internal static IEnumerable<string> OfDataDirectories(ClusterState state, Func<NodeState, string> nameOf) => state.Nodes
        .Where(node => node.Report is { DataWarning.Length: > 0 })
        .GroupBy(node => node.Report!.DataWarning, nameOf)
        .Select(nodes => $"{string.Join(", ", nodes)}: {ServerError.Printable(nodes.Key)}");

    /// <summary>Returns the notices about one node.</summary>
    internal static IEnumerable<string> Of(ClusterState state, NodeState node)
    {
        IEnumerable<string> reported = node.Report?.Notice ?? [];
        if (state is { Difference: { } difference, Split: null } && difference.Nodes.Contains(node.Id))
        {
            reported = reported.Prepend(difference.Describe(state));
        }

        // In a full store, the leader's limit is the one that rejects writes. A node that deletes would harm is named too.
        bool isReported = node.LacksRoom && (!state.IsStoreFull || node.Report!.Node == state.Leader || node.NeedsDiskSpace);
        if (isReported)
        {
            // A leader may only repeat the need of its followers.
            bool isRepeated = node.Id == state.Leader && state.Nodes.Count(other => other.NeedsDiskSpace) > 1;
            bool hasOwnNeed = node.NeedsDiskSpace && !isRepeated;
            return reported.Prepend(DescribeLackOfRoom(node.Report!, hasOwnNeed ? null : state.DiskSpaceRemedy));
        }

        return FindNearlyFull(state) is { } fullest && fullest.Node == node.Id ? reported.Prepend(fullest.Warning) : reported;
    }

    /// <summary>Returns the warning about a nearly full store, or null. The fullest node stands for all.</summary>
    internal static (string Node, string Warning)? FindNearlyFull(ClusterState state)
    {
        NodeState? node = state.Nodes
            .Where(other => other is { LacksRoom: false, Report.DiskFull: false }).MaxBy(other => other.Capacity?.Urgency);
        if (state.IsStoreFull || node?.Capacity is not { NeedsWarning: true } capacity)
        {
            return null;
        }

        string remedy = state.DiskSpaceRemedy ?? capacity.Remedy;
        return (node.Id, $"The store is nearly full on {state.NameOf(node)}: {capacity.Description}. {remedy}");
    }

    /// <summary>Returns the first notice with the name of its node, or null if there is none.</summary>
    internal static string? First(ClusterState state) => Named(state).FirstOrDefault();

    /// <summary>Describes a node whose size limit, memory or disk is too small for the store.</summary>
    internal static string DescribeLackOfRoom(StatusReport report, string? remedy = null)
    {
        string node = ServerError.Printable(report.Address);
        if (StoreUsage.Of(report)?.Reported is { Resource: CapacityResource.Disk } disk)
        {
            return $"{node} has too little disk space: its stores use {disk.Description}. {remedy ?? disk.Remedy}";
        }

        remedy ??= "Give it more, or delete files ('doozer du').";
        return $"{node} has too little memory: {DescribeExhaustedLimit(report)}. {remedy}";
    }

    private static IEnumerable<string> OfCluster(ClusterState state)
    {
        IEnumerable<string> notices =
            CutLink.Among(state.VoterNodes).Select(cut => $"{cut.Describe(state.NameOf)}. {CutLink.Remedy}");
        if (DependsOnMemory(state))
        {
            notices = notices.Append(QuorumInMemory);
        }

        if (state.Voters.Count < state.VotersWanted && state.VoterNodes.Any(node => !node.IsInMemory)
            && state.Nodes.Any(node => node is { Role: NodeRole.Follower, IsInMemory: true }))
        {
            notices = notices.Append(FollowersInMemory);
        }

        int versions = state.Nodes.Select(node => node.Version).Where(version => version.Length > 0).Distinct().Count();
        return versions > 1 ? notices.Append(MixedVersions) : notices;
    }

    private static string WithName(string name, string notice) =>
        notice.Contains(name, StringComparison.Ordinal) ? notice : $"{name}: {notice}";

    private static bool DependsOnMemory(ClusterState state)
    {
        int inMemory = state.VoterNodes.Count(node => node.IsInMemory);
        return inMemory > 0 && state.Voters.Count - inMemory < state.Quorum
            && state.Nodes.Any(node => node.Report is { Journal: "sqlite" });
    }

    /// <summary>Names the limit that a node with a full store has reached.</summary>
    private static string DescribeExhaustedLimit(StatusReport report)
    {
        if (report.Bytes > report.MaxBytes)
        {
            return $"the store has {report.Bytes} bytes, and this node takes {report.MaxBytes} "
                + "(MaxStoreBytes, at most an eighth of the memory it may use)";
        }

        return $"the files' share of its memory, {report.MaxMemoryBytes} bytes, is used up; this store has {report.Files} files, "
            + $"and {report.VersionBytes} bytes of versions (see 'doozer versions')";
    }
}
