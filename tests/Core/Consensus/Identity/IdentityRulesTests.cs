using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Consensus.Tests.Identity;

/// <summary>Cases beyond the exploration, which has one node list, no expiring rows and no in-memory nodes.</summary>
public sealed class IdentityRulesTests
{
    private static readonly string[] List = ["a:1", "b:1", "c:1"];

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Claims_RestoreWithoutAList_RequireAQuorum(bool hasQuorum, int expected)
    {
        var old = new NodeFacts(Established("old") with { HasQuorum = hasQuorum }, "b:1", List);

        Assert.Equal(expected, IdentityRules.Claims(old, [new("a:1", NodeId.Parse("A"), Provisional([]))]).Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void WhenClaimed_RestoreWithoutAList_IgnoresVoteRequests(bool isExplicit)
    {
        var self = new NodeFacts(Provisional([]), "a:1", []) { Age = TimeSpan.Zero };

        Assert.Equal(
            isExplicit ? IdentityOutcome.Fence : IdentityOutcome.Continue,
            IdentityRules.WhenClaimed(self, ClusterIncarnation.Parse("old"), isExplicit).Outcome);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Decide_RunningRestoreMeetsAnEstablishedCluster_IsFencedOnlyIfProbed(bool isProbed)
    {
        var peer = new PeerFacts("b:1", NodeId.Parse("B"), Established("other")) { ProbesThisNode = isProbed, IsOverdue = true };

        Assert.Equal(
            isProbed ? IdentityOutcome.Fence : IdentityOutcome.Continue,
            IdentityRules.Decide(new(Provisional(List), "a:1", List), [peer]).Outcome);
    }

    [Theory]
    [InlineData("x", "y", false, false)]
    [InlineData("y", "x", false, false)]
    [InlineData("x", "y", true, false)]
    [InlineData("y", "x", true, true)]
    public void Decide_EachSideSeesMoreOfItself_ExactlyOneYieldsInAStalemate(
        string own, string other, bool isStalemate, bool yields)
    {
        PeerFacts[] peers =
        [
            new("b:1", NodeId.Parse("B"), Established(own)),
            new("c:1", NodeId.Parse("C"), Established(other))
            {
                ProbesThisNode = true,
                IsOverdue = true,
                IsStalemate = isStalemate,
            },
        ];

        Assert.Equal(
            yields ? IdentityOutcome.Refuse : IdentityOutcome.Continue,
            IdentityRules.Decide(new(Established(own), "a:1", List), peers).Outcome);
    }

    [Theory]
    [InlineData(false, true, true)]
    [InlineData(false, false, false)]
    [InlineData(true, true, false)]
    public void MayRejoin_InMemory_RequiresASourceAndASuccessor(bool isDisplaced, bool hasSource, bool expected) =>
        Assert.Equal(expected, IdentityRules.MayRejoin(
            isDisplaced ? IdentityReason.Displaced : IdentityReason.Recovered, isInMemory: true, hasSource));

    [Theory]
    [InlineData(false, false, false, true)]
    [InlineData(false, false, true, false)]
    [InlineData(false, true, false, false)]
    [InlineData(true, false, true, true)]
    [InlineData(true, true, true, true)]
    public void IsBootstrapNode_WithoutTheRecord_RequiresNoClusterAndNoSource(
        bool hasRecord, bool hasCluster, bool mustJoin, bool expected) =>
        Assert.Equal(expected, IdentityRules.IsBootstrapNode(hasRecord, hasCluster, mustJoin));

    [Theory]
    [InlineData("old")]
    [InlineData("old~7")]
    public void Recover_SurvivorIsAMajority_DoesNotRecover(string cluster)
    {
        var self = NodeId.Parse("A");

        var decision = IdentityRules.Recover(new(ClusterIncarnation.Parse(cluster), self, [], [self]), []);

        Assert.Equal((IdentityOutcome.Refuse, IdentityReason.ClusterIsRunning), (decision.Outcome, decision.Reason));
    }

    private static ClusterFacts Established(string id) => new(ClusterIncarnation.Parse(id), 3, false, HasQuorum: true);

    private static ClusterFacts Provisional(string[] list) =>
        new(ClusterIncarnation.Restore("new", 7, list), 1, IsSoleAcceptor: true, HasQuorum: true);
}
