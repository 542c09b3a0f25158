using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Consensus.Tests.Identity;

/// <summary>Which silo creates a store, and what happens when two stores meet.</summary>
public sealed class StoreRuleTests
{
    private static readonly StoreFacts Empty = new(NodeId.Parse("SELF"), null, HasState: false, MustJoin: false);
    private static readonly StoreRow Row = new("cluster", NodeId.Parse("OTHER"), IsInMemory: false);
    private static readonly StoreRow MemoryRow = Row with { IsInMemory = true };

    [Theory]
    [InlineData(null, nameof(StoreStep.Register))]
    [InlineData("cluster", nameof(StoreStep.Open))]
    [InlineData("another", nameof(StoreStep.Refuse))]
    public void OpenStore_SiloWithState_OpensOnlyItsOwnClustersStore(string? rowCluster, string expected)
    {
        var self = Empty with { ClusterId = "cluster", HasState = true, MustJoin = true };
        var row = rowCluster is null ? null : Row with { ClusterId = rowCluster };

        Assert.Equal(expected, $"{StoreRules.OpenStore(self, row)}");
    }

    [Fact]
    public void OpenStore_DurableRowOwnRowOrJoinOnly_OpensWithoutAsking()
    {
        Assert.Equal(StoreStep.Open, StoreRules.OpenStore(Empty, Row));
        Assert.Equal(StoreStep.Open, StoreRules.OpenStore(Empty, MemoryRow with { BootstrapNode = Empty.Node }));
        Assert.Equal(StoreStep.Open, StoreRules.OpenStore(Empty with { MustJoin = true }, null));
    }

    [Theory]
    [InlineData(true, true, true, 46, nameof(StoreStep.Open))]
    [InlineData(false, true, false, 45, nameof(StoreStep.Wait))]
    [InlineData(false, false, true, 45, nameof(StoreStep.Wait))]
    [InlineData(false, true, true, 46, nameof(StoreStep.Bootstrap))]
    [InlineData(false, false, false, 0, nameof(StoreStep.Bootstrap))]
    public void OpenStore_NoDurableRow_BootstrapsOnlyIfNoSiloCanHaveTheStore(
        bool hasStore, bool isAnySilent, bool isAlive, int seconds, string expected)
    {
        var others = new StoreSurvey(hasStore, isAnySilent, isAlive, TimeSpan.FromSeconds(seconds));

        Assert.All(new[] { null, MemoryRow }, row =>
        {
            Assert.Equal(StoreStep.AskOthers, StoreRules.OpenStore(Empty, row));
            Assert.Equal(expected, $"{StoreRules.OpenStore(Empty, row, others)}");
        });
    }

    [Fact]
    public void DecideRow_SiloWithoutACluster_AdoptsThatOfTheNewestRow()
    {
        StoreRow[] rows = [MemoryRow with { ClusterId = "lost" }, Row];

        Assert.Equal(new(StoreStep.Bootstrap, "cluster"), StoreRules.DecideRow(Empty, null, rows));
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, "cluster")]
    public void DecideRow_InMemoryStoreIsLost_CreatesANewClusterUnlessTheSiloJoinedTheOldOne(bool hasJoined, string? expected)
    {
        var self = Empty with { HasOpenedStore = hasJoined };

        Assert.Equal(new(StoreStep.Bootstrap, expected), StoreRules.DecideRow(self, MemoryRow, [MemoryRow, MemoryRow]));
    }

    [Fact]
    public void DecideRow_SiloJoinedAStoreThatHasNoRow_LeavesTheNextStoreToASiloThatKnowsTheCluster() =>
        Assert.Equal(StoreStep.Open, StoreRules.DecideRow(Empty with { HasOpenedStore = true }, null, []).Step);

    [Fact]
    public void DecideRow_DataOfAnotherCluster_AddsNoRow() =>
        Assert.Equal(StoreStep.Refuse, StoreRules.DecideRow(Empty with { ClusterId = "another" }, null, [Row]).Step);

    [Theory]
    [InlineData(true, nameof(StoreStep.Open))]
    [InlineData(false, nameof(StoreStep.Bootstrap))]
    public void Decide_OnlyAPeerKnowsThatTheSiloIsAStandby_CreatesNothing(bool isStandby, string expected)
    {
        var self = Empty with { InheritsFromDefault = true, Members = new(HasDisks: true, IsStandby: false) };
        var others = StoreSurvey.Of([StoreAnswer.NotListed], false, TimeSpan.Zero) with { Members = new(true, isStandby) };

        Assert.Equal(expected, $"{StoreRules.Decide(self, new(null, Row, [Row]), others, "new").Step}");
    }

    [Fact]
    public void Decide_TableKeepsTheRowOfAnEarlierInMemoryCluster_CreatesTheStoreOnDisk()
    {
        var lost = MemoryRow with { ClusterId = "lost" };
        var self = Empty with { ClusterId = "cluster", InheritsFromDefault = true, Members = new(HasDisks: true, IsStandby: false) };

        var decision = StoreRules.Decide(self, new(lost, Row, [lost, Row]), StoreSurvey.Of([], false, TimeSpan.Zero), "new");

        Assert.Equal(new(StoreStep.Bootstrap, Row with { BootstrapNode = self.Node }), decision);
    }

    [Fact]
    public void IsSplit_RowsOfTwoClusters_HoldsOnlyForStoresOnDisk()
    {
        Assert.True(StoreRules.IsSplit([Row, Row with { ClusterId = "another" }]));
        Assert.False(StoreRules.IsSplit([Row, Row, MemoryRow with { ClusterId = "lost" }]));
    }

    [Theory]
    [InlineData(2, false, 1)]
    [InlineData(3, false, 3)]
    [InlineData(5, false, 3)]
    [InlineData(3, true, 1)]
    public void InitialVoters_ThreeListedNodes_AreAwaitedExceptAfterARecovery(int listed, bool isRecovered, int expected) =>
        Assert.Equal(expected, IdentityRules.InitialVoters(listed, isRecovered));
}
