using System.Net;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests.Identity;

/// <summary>The facts that are derived from stored ids and the membership table.</summary>
public sealed class IdentityFactsTests
{
    private static readonly RegisterPeer Founder = new(NodeId.Parse("FOUNDER"), "a:1");

    [Theory]
    [InlineData("0f3a", false, false, 0, 0)]
    [InlineData("0f3a~12", false, true, 12, 0)]
    [InlineData("0f3a-restored-7-", true, false, 7, 0)]
    [InlineData("0f3a-restored-7-559adf7e~12", true, true, 12, 2)]
    [InlineData("my-restored-cluster~x", false, false, 0, 0)]
    public void Parse_IdOfAReleasedVersion_KeepsItsMeaning(string text, bool restored, bool recovered, long epoch, int addresses)
    {
        var id = ClusterIncarnation.Parse(text);

        Assert.Equal((text, restored, recovered, epoch, addresses), (id.Text, id.IsRestored, id.IsRecovered, id.Epoch,
            id.RestoredListLength));
    }

    [Fact]
    public void Restore_NodeList_YieldsTheReleasedFormat() =>
        Assert.Equal("0f3a-restored-7-559adf7e", ClusterIncarnation.Restore("0f3a", 7, ["a", "b"]).Text);

    [Theory]
    [InlineData("doozer:default", 1)]
    [InlineData("FOUNDER", 1)]
    [InlineData("FOLLOWER", 2)]
    public void From_TableWithAnotherRow_CountsNodesAndNotVoters(string name, int expected)
    {
        var welcome = new WelcomeReply("id", "test", Founder.Node, 1, [Founder], 0);

        Assert.Equal(expected, RegisterFacts.Cluster(welcome, TableWith(name, "127.0.0.1:9@5"), hasQuorum: true).Members);
    }

    [Theory]
    [InlineData("127.0.0.1:9@6", 2)]
    [InlineData("127.0.0.1:8@6", 3)]
    public void From_RestoredClusterWithAReplacedDisk_CountsTheAddressOnce(string silo, int expected)
    {
        var welcome = new WelcomeReply("id-restored-7-", "test", Founder.Node, 1, [Founder], 0);
        var table = TableWith("OLD", "127.0.0.1:9@5");

        table = table with { Rows = table.Rows.AddRange(TableWith("NEW", silo).Rows) };

        Assert.Equal(expected, RegisterFacts.Cluster(welcome, table, hasQuorum: true).Members);
    }

    [Theory]
    [InlineData("OTHER", "127.0.0.1:9@500", 501)]
    [InlineData("FOUNDER", "127.0.0.1:8@500", 501)]
    [InlineData("FOUNDER", "127.0.0.1:9@100", 101)]
    [InlineData("FOUNDER", "127.0.0.1:9@99", 100)]
    [InlineData("OTHER", "127.0.0.1:8@500", 100)]
    public void NextGeneration_ClockWasSetBack_ExceedsThoseOfTheNodeAndItsEndpoint(string name, string silo, int expected) =>
        Assert.Equal(expected, SiloGeneration.Next(SiloAddress.New(IPAddress.Loopback, 9, 100), "FOUNDER", TableWith(name,
            silo)).Generation);

    private static RegisterState TableWith(string name, string silo)
    {
        var state = RegisterState.Genesis(Founder);
        return state with
        {
            Rows =
            state.Rows.Add(silo, new(silo, "1", (int)SiloStatus.Dead, name, "", "", 0, 0, 0, 0, 0, null))
        };
    }
}
