namespace Orleans.Doozer.Consensus.Identity;

/// <summary>
/// Decides which silo creates a store, as pure functions. Only the silo whose row the membership table accepts creates it, and
/// a store that has been on a disk is never created again.
/// </summary>
internal static class StoreRules
{
    /// <summary>Orleans declares a silo dead within 30 s, and a live one sends a heartbeat every 30 s.</summary>
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(45);

    /// <summary>Decides the next step of a silo that opens a store.</summary>
    /// <param name="self">The silo's own facts.</param>
    /// <param name="table">The rows of the stores.</param>
    /// <param name="others">The answers of the other silos, or null if they have not been asked.</param>
    /// <param name="newClusterId">The ID to use if the row starts a new cluster.</param>
    public static StoreDecision Decide(StoreFacts self, TableFacts table, StoreSurvey? others, string newClusterId)
    {
        if (self is { HasState: true, IsInMemory: false } && MoveToDisk(table.Row, self.ClusterId) is { } durable)
        {
            return new(StoreStep.Register, durable);
        }

        var members = MemberFacts.Merge([self.Members, others?.Members]);
        var row = table.Row;
        if (row is not null && HasDisks(row.ClusterId, table, members))
        {
            // Earlier versions copied a store to disks without changing its row, and those disks may be down now.
            row = row with { IsInMemory = false };
        }

        var lacksFacts = others is not null && members is null && NeedsMembers(self, row);
        self = self with
        {
            MustJoin = self.MustJoin || lacksFacts || !MayBeFirstVoter(self, table, members),
            RequiredSilos = IsNewcomer(self, table) ? self.RequiredSilos : 0,
        };
        var step = OpenStore(self, row, others);
        if (step is not (StoreStep.Register or StoreStep.Bootstrap))
        {
            return new(step, row);
        }

        var decision = DecideRow(self, row is { IsInMemory: true } ? row : null, table.All);
        if (decision.Step != StoreStep.Bootstrap)
        {
            return new(decision.Step, table.All.Count > 0 ? table.All[^1] : null);
        }

        var creator = step == StoreStep.Bootstrap || self.IsBootstrapNode ? self.Node : NodeId.None;
        return new(step, new(decision.ClusterId ?? newClusterId, creator, self.IsInMemory));
    }

    /// <summary>Returns the row that a disk must insert to hold a cluster's store, or null if the current one suffices.</summary>
    /// <remarks>The row keeps its bootstrap node, because a silo that it names would write the store's first entries.</remarks>
    public static StoreRow? MoveToDisk(StoreRow? row, string? clusterId) =>
        row is { IsInMemory: true } && row.ClusterId == clusterId ? row with { IsInMemory = false } : null;

    /// <summary>Determines whether an empty disk may copy a store from a silo of a cluster.</summary>
    /// <remarks>An in-memory cluster that loses its default store is replaced, although its silos may still have others.</remarks>
    public static bool MayCopy(TableFacts table, string clusterId) => IdentityRules.MayAdopt(table.Row?.ClusterId, clusterId)
        && (table.Row is not { IsInMemory: true } || IdentityRules.MayAdopt(table.Default?.ClusterId, clusterId));

    /// <summary>Determines whether a silo has brought a new store, and an empty disk, to an existing cluster.</summary>
    public static bool IsNewcomer(StoreFacts self, TableFacts table) =>
        self is { RequiredSilos: > 0, IsInMemory: false } && table is { Row: null, All.Count: > 0 };

    /// <summary>Decides how a silo opens a store, from that store's row alone.</summary>
    public static StoreStep OpenStore(StoreFacts self, StoreRow? row, StoreSurvey? others = null) => (row, others) switch
    {
        // The state may predate the row. A row of another cluster means that two stores have met.
        (null, _) when self.HasState => StoreStep.Register,
        ({ } found, _) when self.HasState => found.ClusterId == self.ClusterId ? StoreStep.Open : StoreStep.Refuse,
        ({ IsInMemory: false } found, _) when found.BootstrapNode.Value != self.Abandoned => StoreStep.Open,
        _ when row?.BootstrapNode == self.Node || self.MustJoin => StoreStep.Open,

        // A row can outlive an in-memory store, and a store can predate its row, so only the other silos know.
        (_, null) => StoreStep.AskOthers,
        (_, { HasStore: true }) => StoreStep.Open,
        (_, { IsAnySilent: true } or { IsBootstrapNodeAlive: true }) when others.Silence <= SilenceTimeout => StoreStep.Wait,

        // A canary that created the store alone would take the only copy with it, and leave the row behind.
        (null, _) when others.ListedBy < self.RequiredSilos => StoreStep.Open,
        _ => StoreStep.Bootstrap,
    };

    /// <summary>Decides which cluster a row names that <see cref="OpenStore"/> wants inserted.</summary>
    /// <remarks>
    /// All stores share one cluster. A joining silo learns its cluster only with its first snapshot, so until then the table
    /// decides. An insert fails if the table has changed since it was read, so two silos never both create a cluster.
    /// </remarks>
    /// <param name="self">The silo's own facts.</param>
    /// <param name="replaced">The row of a lost in-memory store that the new row replaces, if any.</param>
    /// <param name="rows">The current row of each store, the newest last.</param>
    public static RowDecision DecideRow(StoreFacts self, StoreRow? replaced, IReadOnlyList<StoreRow> rows)
    {
        if (self.ClusterId is { } own)
        {
            var isForeign = rows.Any(row => !row.IsInMemory) && rows.All(row => row.ClusterId != own);
            return isForeign ? new(StoreStep.Refuse) : new(StoreStep.Bootstrap, own);
        }

        if (rows.Count == 0)
        {
            // The store that the silo joined predates the rows, so only a silo with its state knows the cluster.
            return self.HasOpenedStore ? new(StoreStep.Open) : new(StoreStep.Bootstrap);
        }

        // An in-memory cluster that has lost its stores gets a new ID, so that its clients notice the loss.
        var newest = rows[^1].ClusterId;
        var isLost = replaced?.ClusterId == newest && !self.HasOpenedStore;
        return new(StoreStep.Bootstrap, isLost ? null : newest);
    }

    /// <summary>Determines whether the stores on disk belong to several clusters, which earlier versions could cause.</summary>
    public static bool IsSplit(IEnumerable<StoreRow> rows) =>
        rows.Where(row => !row.IsInMemory).DistinctBy(row => row.ClusterId).Skip(1).Any();

    private static bool HasDisks(string clusterId, TableFacts table, MemberFacts? members) =>
        table.All.Any(row => !row.IsInMemory && row.ClusterId == clusterId)
        || (members is { HasDisks: true } && table.Default?.ClusterId == clusterId);

    // Whether the cluster has disks matters to an in-memory silo, and to any silo that would replace an in-memory store.
    private static bool NeedsMembers(StoreFacts self, StoreRow? row) =>
        self.InheritsFromDefault && (self.IsInMemory || row is { IsInMemory: true });

    private static bool MayBeFirstVoter(StoreFacts self, TableFacts table, MemberFacts? members)
    {
        if (!self.IsInMemory)
        {
            return members is not { IsStandby: true };
        }

        // The other nodes of a new doozerd cluster may only join its default store.
        if (self is { IsBootstrapNode: true, IsDefaultStore: true } && table.Row is null)
        {
            return true;
        }

        return members is not { HasDisks: true } && table.All.All(row => row.IsInMemory);
    }
}
