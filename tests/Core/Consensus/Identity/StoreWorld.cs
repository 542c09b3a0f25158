using System.Collections.Immutable;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Consensus.Tests.Identity;

/// <summary>One silo of a <see cref="StoreWorld"/>. A copy of a store is named after the node that created the store.</summary>
internal sealed record StoreSilo(NodeId Node, bool IsInMemory)
{
    /// <summary>Gets the stores that the silo lists, in the order in which it opens them.</summary>
    public string Listed { get; init; } = StoreWorld.Stores;

    /// <summary>Gets the number of stores that it has opened since it started.</summary>
    public int Opened { get; init; }

    public bool IsBootstrapNode { get; init; }

    public bool IsStandby { get; init; }

    public bool StartedEmpty { get; init; } = true;

    public string? ClusterId { get; init; }

    public NodeId? DefaultCopy { get; init; }

    public NodeId? SecondCopy { get; init; }

    /// <summary>Gets the row that it is about to insert, as long as the table has not changed since its decision.</summary>
    public (char Store, StoreRow Row)? Insert { get; init; }

    public bool IsActive => Opened == Listed.Length;

    public NodeId? CopyOf(char store) => store == StoreWorld.Default ? DefaultCopy : SecondCopy;

    public StoreSilo Save(char store, NodeId copy, string clusterId) => store == StoreWorld.Default
        ? this with { DefaultCopy = copy, ClusterId = clusterId }
        : this with { SecondCopy = copy, ClusterId = clusterId };
}

/// <summary>Three silos, and the rows of two stores in their membership table.</summary>
internal sealed record StoreWorld(StoreSilo A, StoreSilo B, StoreSilo C)
{
    public const char Default = 'd';
    public const char Second = 's';
    public const string Stores = "ds";

    /// <summary>Gets the cluster that doozerd's nodes know before they open a store, or null for embedded silos.</summary>
    public string? RegisterCluster { get; init; }

    /// <summary>Gets the number of restarts and lost disks that may still happen.</summary>
    public int Faults { get; init; }

    /// <summary>Gets whether a disk had registered in the default store before the exploration, so that all copies show it.</summary>
    public bool HasRegisteredDisk { get; init; }

    public StoreRow? DefaultRow { get; init; }

    public StoreRow? SecondRow { get; init; }

    public char NewestRow { get; init; }

    public StoreRow? RowOf(char store) => store == Default ? DefaultRow : SecondRow;

    public ImmutableArray<StoreSilo> Silos() => [A, B, C];

    /// <summary>Determines whether a silo is left over from an in-memory cluster that has lost its default store.</summary>
    /// <remarks>That loss starts a cluster with a new ID, which the silo joins only after a restart.</remarks>
    public bool IsLeftOver(StoreSilo silo) =>
        silo.IsInMemory && DefaultRow is not null && !IdentityRules.MayAdopt(silo.ClusterId, DefaultRow.ClusterId);

    public List<NodeId> CopiesOf(char store) =>
        [.. Silos().Where(silo => !IsLeftOver(silo)).Select(silo => silo.CopyOf(store)).OfType<NodeId>().Distinct()];

    public TableFacts Table(char store) =>
        new(RowOf(store), DefaultRow, [.. Stores.OrderBy(name => name == NewestRow).Select(RowOf).OfType<StoreRow>()]);

    public StoreWorld WithAll(Func<StoreSilo, StoreSilo> change) => this with { A = change(A), B = change(B), C = change(C) };

    public StoreWorld With(StoreSilo old, StoreSilo next) => WithAll(silo => silo.Node == old.Node ? next : silo);

    /// <summary>Inserts a row, which makes every pending insert fail.</summary>
    public StoreWorld WithRow(char store, StoreRow row)
    {
        var next = WithAll(silo => silo with { Insert = null }) with { NewestRow = store };
        return store == Default ? next with { DefaultRow = row } : next with { SecondRow = row };
    }
}
