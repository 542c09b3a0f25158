using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class PlacementZoneTests
{
    [Theory]
    [InlineData("a,b,c,,", 3)]
    [InlineData("a,b,,,", 5)]
    [InlineData("a,a,a,,,,,,", 9)]
    [InlineData("a,a,a,b,b,b,,,", 9)]
    public void BalancedPolicy_SomeNodesReportNoZone_UsesThemOnlyIfTooFewZonesExist(string zones, int votingNodes)
    {
        var nodes = zones.Split(',').Select((zone, index) => new PlacementNode(NodeId.Parse($"N{index}"), zone, "")).ToList();

        var placements = new BalancedPlacementPolicy().Place(new(["s1", "s2", "s3", "s4"], nodes, 3));

        var voters = placements.SelectMany(store => store.Acceptors).Distinct().Order();
        Assert.Equal(nodes.Take(votingNodes).Select(node => node.Id), voters);
    }
}
