using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Tests the meaning of the hellos that all released versions send.</summary>
public sealed class HelloMeaningTests
{
    [Theory]
    [InlineData(null, "", "", false, nameof(HelloMeaning.Query))]
    [InlineData(null, "", "a", true, nameof(HelloMeaning.Query))]
    [InlineData(null, "a", "", false, nameof(HelloMeaning.Query))]
    [InlineData("PEER", "", "", false, nameof(HelloMeaning.Query))]
    [InlineData("PEER", "", "", true, nameof(HelloMeaning.PromiseRequest))]
    [InlineData("PEER", "", "a", true, nameof(HelloMeaning.Invitation))]
    [InlineData("PEER", "a", "a", false, nameof(HelloMeaning.AddressReport))]
    [InlineData("PEER", "a", "", true, nameof(HelloMeaning.Probe))]
    [InlineData("PEER", "a", "b", false, nameof(HelloMeaning.Probe))]
    [InlineData(RegisterCallers.OrleansClient, "a", "a", false, nameof(HelloMeaning.OrleansClient))]
    public void Classify_BySenderAndClusters_HasOneMeaning(
        string? sender, string ownCluster, string senderCluster, bool isAddressed, string expected)
    {
        var hello = sender is null ? new HelloRequest() : new(NodeId.Parse(sender), "db1:23046");

        Assert.Equal(expected, hello.Classify(ownCluster, senderCluster, isAddressed).ToString());
    }
}
