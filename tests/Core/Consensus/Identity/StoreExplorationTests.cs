using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Consensus.Tests.Identity;

/// <summary>
/// Explores the creation of two stores. At most one copy of a store exists, all disks belong to one cluster, neither an in-memory
/// node nor a standby creates a store beside disks, and in the end every silo has both stores. In the name of a cluster, D is a
/// node with a disk, M an in-memory node, and S a standby. The first node is doozerd's bootstrap node.
/// </summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StoreExplorationTests
{
    private const string Cluster = "cluster";

    [Theory]
    [InlineData("DDD", "ds")]
    [InlineData("DDD", "s")]
    [InlineData("DDM", "ds")]
    [InlineData("DMM", "d")]
    [InlineData("MDD", "ds")]
    [InlineData("MDD", "d")]
    [InlineData("MMD", "ds")]
    [InlineData("MMM", "ds")]
    public void Silos_StartTogetherWithTwoStores_FormOneCluster(string nodes, string lastList)
    {
        foreach (var world in new[] { Empty(nodes, isDoozerd: false), Empty(nodes, isDoozerd: true) })
        {
            AssertHolds(world.With(world.C, world.C with { Listed = lastList }));
        }
    }

    [Theory]
    [InlineData("DDM")]
    [InlineData("DMM")]
    [InlineData("DSM")]
    [InlineData("DSS")]
    [InlineData("MMM")]
    public void Store_AddedByARollout_HasOneCopyAndAnEligibleCreator(string nodes)
    {
        AssertHolds(Running(nodes, isDoozerd: false));
        AssertHolds(Running(nodes, isDoozerd: true));
    }

    [Theory]
    [InlineData("DDM", false)]
    [InlineData("DDM", true)]
    [InlineData("MDM", true)]
    public void Store_OnDisksWithAnInMemoryRow_IsNeverCreatedAgain(string nodes, bool isDoozerd)
    {
        var world = Running(nodes, isDoozerd);
        var creator = world.C.Node;
        world = world.WithAll(silo => silo with { Listed = StoreWorld.Stores, Opened = 2, SecondCopy = creator });

        AssertHolds(world.WithRow(StoreWorld.Second, new(Cluster, creator, IsInMemory: true)));
    }

    [Fact]
    public void Silos_DecideByTheStoresOwnRow_CreateASecondCopy()
    {
        var explorer = new StoreExplorer { Rule = DecideByOwnRow, MoveToDisk = (_, _) => null };

        Assert.Contains("two copies", explorer.Explore(Running("DDM", isDoozerd: true) with { Faults = 3 }).Keys);
        Assert.Contains("wrong first voter", explorer.Explore(Running("DDS", isDoozerd: true) with { Faults = 1 }).Keys);
    }

    [Fact]
    public void Disks_CopyAStoreWithoutChangingItsRow_GetASecondCopy() =>
        Assert.Contains("two copies", new StoreExplorer { MoveToDisk = (_, _) => null }.Explore(Empty("MDD", isDoozerd: false)).Keys);

    [Fact]
    public void Silos_IgnoreTheRowsOfOtherStores_Split()
    {
        var explorer = new StoreExplorer
        {
            Rule = (self, table, others, id) =>
                StoreRules.Decide(self with { HasOpenedStore = false }, table with { All = [] }, others, id),
        };

        Assert.Contains("two clusters", explorer.Explore(Empty("DDD", isDoozerd: false) with { Faults = 0 }).Keys);
    }

    private static void AssertHolds(StoreWorld start)
    {
        var violations = new StoreExplorer().Explore(start);
        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    /// <summary>An injected bug: the rule of Preview 7, which ignores the disks and the standbys of the cluster.</summary>
    private static StoreDecision DecideByOwnRow(StoreFacts self, TableFacts table, StoreSurvey? others, string newClusterId)
    {
        var step = StoreRules.OpenStore(StoreRules.IsNewcomer(self, table) ? self : self with { RequiredSilos = 0 }, table.Row, others);
        return new(step, step == StoreStep.Bootstrap ? new(self.ClusterId ?? newClusterId, self.Node, self.IsInMemory) : table.Row);
    }

    private static StoreWorld Empty(string nodes, bool isDoozerd)
    {
        var cluster = isDoozerd ? Cluster : null;
        var silos = nodes.Select((kind, index) => new StoreSilo(NodeId.Parse($"N{index}"), IsInMemory: kind == 'M')
        {
            ClusterId = cluster,
            IsBootstrapNode = isDoozerd && index == 0,
            IsStandby = kind == 'S',
        }).ToList();
        return new(silos[0], silos[1], silos[2]) { RegisterCluster = cluster, Faults = 1 };
    }

    /// <summary>Returns a cluster whose silos list and have only the default store.</summary>
    private static StoreWorld Running(string nodes, bool isDoozerd)
    {
        var world = Empty(nodes, isDoozerd) with { Faults = 2, HasRegisteredDisk = nodes.Contains('D') };
        return world.WithAll(silo => silo.Save(StoreWorld.Default, world.A.Node, Cluster) with { Listed = "d", Opened = 1 })
            .WithRow(StoreWorld.Default, new(Cluster, world.A.Node, world.A.IsInMemory));
    }
}
