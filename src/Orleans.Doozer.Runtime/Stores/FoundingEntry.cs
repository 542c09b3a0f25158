using System.Net;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>
/// What the cluster knows of a store from its first moment on: a row of Orleans' membership table, whichever provider keeps it. To Orleans it is a silo that
/// is long dead, so every version of every silo leaves it alone.
/// </summary>
/// <param name="Store">The store's name.</param>
/// <param name="ClusterId">The id under which its nodes talk to each other.</param>
/// <param name="Founder">The node that makes its first state; nobody when it was there before the entry.</param>
/// <param name="IsInMemory">Whether the founder keeps nothing: then the store is gone with its last node.</param>
internal sealed record FoundingEntry(string Store, string ClusterId, NodeId Founder, bool IsInMemory)
{
    private const string NamePrefix = "doozer:";
    private const string Memory = "memory";

    // Rows of dead silos are deleted after a week, unless they are young.
    private static readonly DateTime Always = new(9999, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>Finds the entry of a store; of several the newest counts.</summary>
    public static FoundingEntry? Find(MembershipTableData table, string store) => Rows(table)
        .Where(row => row.SiloName == NamePrefix + store).MaxBy(row => row.SiloAddress.Generation) is { } row ? Parse(store, row.HostName) : null;

    /// <summary>The row to insert.</summary>
    public MembershipEntry ToRow(MembershipTableData table) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Any, 0, Rows(table).Select(row => row.SiloAddress.Generation).DefaultIfEmpty().Max() + 1),
        SiloName = NamePrefix + Store,
        HostName = $"{ClusterId}/{Founder.Value}/{(IsInMemory ? Memory : "")}",
        RoleName = "doozer",
        Status = SiloStatus.Dead,
        StartTime = Always,
        IAmAliveTime = Always,
    };

    private static IEnumerable<MembershipEntry> Rows(MembershipTableData table) =>
        table.Members.Select(member => member.Item1).Where(row => row.SiloName?.StartsWith(NamePrefix, StringComparison.Ordinal) == true);

    private static FoundingEntry Parse(string store, string text) =>
        text.Split('/') is [{ Length: > 0 } cluster, var founder, var kind] && (founder.Length == 0 || NodeId.TryParse(founder, out _))
            ? new(store, cluster, founder.Length == 0 ? NodeId.None : NodeId.Parse(founder), kind == Memory)
            : throw new DoozerException(DoozerErrorCode.Other,
                $"the membership table has an unreadable row '{NamePrefix}{store}': '{text}'");
}
