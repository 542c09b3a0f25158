using System.Net;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// Stores a <see cref="StoreRow"/> in Orleans' membership table, with any provider. The row looks like a dead silo, so silos of
/// every version leave it alone.
/// </summary>
internal static class StoreRows
{
    private const string NamePrefix = "doozer:";
    private const string Memory = "memory";

    // Orleans deletes the row of a dead silo a week after its last heartbeat, so the heartbeat is in the far future.
    private static readonly DateTime FarFuture = new(9999, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>Finds the newest row of a store.</summary>
    public static StoreRow? Find(MembershipTableData table, string store) =>
        CurrentEntries(table).FirstOrDefault(entry => entry.SiloName == NamePrefix + store) is { } newest ? Parse(newest) : null;

    /// <summary>Returns the newest row of each store, in the order of their insertion.</summary>
    public static List<StoreRow> FindAll(MembershipTableData table) => [.. CurrentEntries(table).Reverse().Select(Parse)];

    /// <summary>Returns the rows on which the opening of a store depends.</summary>
    public static TableFacts Describe(MembershipTableData table, string store) =>
        new(Find(table, store), Find(table, DoozerOptions.DefaultStore), FindAll(table));

    /// <summary>Determines whether a node created a store on its disk that was abandoned and created again.</summary>
    public static bool IsAbandoned(MembershipTableData table, string store, NodeId node) =>
        Entries(table).Where(entry => entry.SiloName == NamePrefix + store)
            .OrderByDescending(entry => entry.SiloAddress.Generation).Skip(1).Select(Parse)
            .Any(row => row.BootstrapNode == node && !row.IsInMemory);

    /// <summary>Creates the entry to insert.</summary>
    public static MembershipEntry Encode(MembershipTableData table, string store, StoreRow row) => new()
    {
        SiloAddress = SiloAddress.New(
            IPAddress.Any, 0, Entries(table).Select(entry => entry.SiloAddress.Generation).DefaultIfEmpty().Max() + 1),
        SiloName = NamePrefix + store,
        HostName = $"{row.ClusterId}/{row.BootstrapNode.Value}/{(row.IsInMemory ? Memory : "")}",
        RoleName = "doozer",
        Status = SiloStatus.Dead,
        StartTime = FarFuture,
        IAmAliveTime = FarFuture,
    };

    private static IEnumerable<MembershipEntry> Entries(MembershipTableData table) => table.Members.Select(member => member.Item1)
        .Where(entry => entry.SiloName?.StartsWith(NamePrefix, StringComparison.Ordinal) == true);

    private static IEnumerable<MembershipEntry> CurrentEntries(MembershipTableData table) =>
        Entries(table).OrderByDescending(entry => entry.SiloAddress.Generation).DistinctBy(entry => entry.SiloName);

    private static StoreRow Parse(MembershipEntry entry) =>
        entry.HostName.Split('/') is [{ Length: > 0 } cluster, var node, var kind]
            && (node.Length == 0 || NodeId.TryParse(node, out _))
            ? new(cluster, node.Length == 0 ? NodeId.None : NodeId.Parse(node), kind == Memory)
            : throw new DoozerException(DoozerErrorCode.Other,
                $"the membership table has an unreadable row '{entry.SiloName}': '{entry.HostName}'");
}
