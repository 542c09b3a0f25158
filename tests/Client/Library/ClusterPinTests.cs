namespace Orleans.Doozer.Client.Tests;

public sealed class ClusterPinTests
{
    private readonly ClusterPin _pin = new();

    [Theory]
    [InlineData("b", "one~5", nameof(ClusterRelation.Own))]
    [InlineData("b", "one~9", nameof(ClusterRelation.Own))]
    [InlineData("a", "one", nameof(ClusterRelation.Superseded))]
    [InlineData("a", "two", nameof(ClusterRelation.Replacement))]
    [InlineData("b", "two", nameof(ClusterRelation.Foreign))]
    public void Relate_AfterTheFirstCluster_FollowsLineageAndAddress(string address, string cluster, string expected)
    {
        Assert.Equal(ClusterRelation.Own, _pin.Classify(address, cluster));

        _pin.Accept("a", "one~5");

        Assert.Equal(expected, _pin.Classify(address, cluster).ToString());
    }

    [Fact]
    public void CheckReplacement_RevisionsWereBehindOnce_RejectsThatClusterPermanently()
    {
        _pin.Accept("a", "one");

        Assert.NotNull(_pin.CheckReplacement("a", "new", revision: new(9), seen: new(9)));
        Assert.NotNull(_pin.CheckReplacement("a", "new", revision: new(10), seen: new(9)));
        Assert.Null(_pin.CheckReplacement("a", "restored", revision: new(10), seen: new(9)));
    }
}
