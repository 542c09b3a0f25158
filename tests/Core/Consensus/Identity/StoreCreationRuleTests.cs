using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Consensus.Tests.Identity;

/// <summary>Tests that a store which has been on a disk is never created again, and which silo creates a new one.</summary>
public sealed class StoreCreationRuleTests
{
    private static readonly StoreFacts OnDisk = new(NodeId.Parse("SELF"), null, HasState: false, MustJoin: false);
    private static readonly StoreFacts InMemory = OnDisk with { IsInMemory = true };
    private static readonly StoreRow DiskRow = new("cluster", NodeId.Parse("OTHER"), IsInMemory: false);
    private static readonly StoreRow MemoryRow = DiskRow with { IsInMemory = true };
    private static readonly MemberFacts Disks = new(HasDisks: true, IsStandby: false);

    [Fact]
    public void Store_CopiedFromMemoryToADisk_GetsADurableRow()
    {
        var self = OnDisk with { ClusterId = "cluster", HasState = true };

        Assert.Equal(new(StoreStep.Register, DiskRow), Decide(self, MemoryRow, null));
        Assert.Equal(new(StoreStep.Open, DiskRow), Decide(self, DiskRow, null));
        Assert.Equal(new(StoreStep.Open, MemoryRow), Decide(self with { IsInMemory = true }, MemoryRow, null));
        Assert.Equal(StoreStep.Refuse, Decide(self with { ClusterId = "another" }, MemoryRow, null).Step);
    }

    [Fact]
    public void LostInMemoryStore_ClusterMayHaveDisks_IsNotCreatedAgain()
    {
        Assert.Equal(StoreStep.Open, Decide(OnDisk, MemoryRow, DiskRow).Step);
        Assert.Equal(StoreStep.Open, Decide(OnDisk with { Members = Disks }, MemoryRow, MemoryRow).Step);
        Assert.Equal(StoreStep.Open, Decide(OnDisk with { InheritsFromDefault = true }, MemoryRow, MemoryRow).Step);
        Assert.Equal(new(StoreStep.Bootstrap, new("new", OnDisk.Node, false)), Decide(OnDisk, MemoryRow, MemoryRow));
    }

    [Fact]
    public void NewStore_ClusterMayHaveDisks_IsNotCreatedInMemory()
    {
        Assert.Equal(StoreStep.Bootstrap, Decide(InMemory, null, null).Step);
        Assert.Equal(StoreStep.Open, Decide(InMemory with { MustJoin = true }, null, null).Step);
        Assert.Equal(StoreStep.Open, Decide(InMemory, null, DiskRow).Step);
        Assert.Equal(StoreStep.Open, Decide(InMemory with { Members = Disks }, null, MemoryRow).Step);
        Assert.Equal(StoreStep.Open, Decide(InMemory with { InheritsFromDefault = true }, null, MemoryRow).Step);
    }

    [Fact]
    public void DefaultStore_OfANewCluster_IsCreatedByItsBootstrapNodeEvenInMemory()
    {
        var self = InMemory with { IsBootstrapNode = true, IsDefaultStore = true, Members = Disks };

        Assert.Equal(StoreStep.Bootstrap, Decide(self, null, null).Step);
    }

    [Fact]
    public void NewStore_AddedByARollout_WaitsUntilEnoughSilosListIt()
    {
        var self = OnDisk with { RequiredSilos = 3 };
        StoreAnswer[] answers = [StoreAnswer.NotListed, StoreAnswer.HasNone];

        Assert.Equal(StoreStep.Open, Decide(self, null, DiskRow, answers).Step);
        Assert.Equal(StoreStep.Bootstrap, Decide(self, null, DiskRow, [.. answers, StoreAnswer.HasNone]).Step);
        Assert.Equal(StoreStep.Bootstrap, Decide(self, null, DiskRow, StoreAnswer.HasNone).Step);
        Assert.Equal(StoreStep.Bootstrap, Decide(self, null, null, answers).Step);
    }

    [Fact]
    public void State_WithoutARow_IsRegisteredOnlyInItsOwnCluster()
    {
        var self = OnDisk with { ClusterId = "cluster", HasState = true };
        var foreign = self with { ClusterId = "another" };

        Assert.Equal(new(StoreStep.Register, DiskRow with { BootstrapNode = NodeId.None }), Decide(self, null, null));
        Assert.Equal(self.Node, Decide(self with { IsBootstrapNode = true }, null, DiskRow).Row?.BootstrapNode);
        Assert.Equal(new(StoreStep.Refuse, DiskRow), Decide(foreign, null, DiskRow));
        Assert.Equal(new(StoreStep.Open, null), Decide(OnDisk with { HasOpenedStore = true }, null, null));
    }

    [Fact]
    public void MayCopy_StoreOfAnotherOrALostCluster_IsFalse()
    {
        var successor = DiskRow with { ClusterId = "new" };

        Assert.True(StoreRules.MayCopy(new(DiskRow, successor, []), "cluster"));
        Assert.True(StoreRules.MayCopy(new(MemoryRow, DiskRow, []), "cluster"));
        Assert.False(StoreRules.MayCopy(new(MemoryRow, successor, []), "cluster"));
        Assert.False(StoreRules.MayCopy(new(DiskRow, DiskRow, []), "another"));
    }

    private static StoreDecision Decide(StoreFacts self, StoreRow? row, StoreRow? defaultRow, params StoreAnswer[] answers)
    {
        var table = new TableFacts(row, defaultRow, [.. new[] { defaultRow, row }.OfType<StoreRow>()]);
        return StoreRules.Decide(self, table, StoreSurvey.Of(answers, false, TimeSpan.Zero), "new");
    }
}
