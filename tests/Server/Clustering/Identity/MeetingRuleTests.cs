using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering.Tests.Identity;

/// <summary>Tests what a node does when it meets another cluster.</summary>
/// <remarks>
/// A node is described by words. The first is its cluster's ID, in which "r7" is a restore of epoch 7 over the node list. The
/// others name what differs from a serving member of three nodes with a quorum. Commas separate peers.
/// </remarks>
public sealed class MeetingRuleTests
{
    private static readonly string[] List = ["a:1", "b:1", "c:1"];

    [Theory]
    [InlineData("x", "x", "Continue None")]
    [InlineData("x duplicate", "x", "Refuse Duplicate")]
    [InlineData("x duplicate", "x~5", "Fence Recovered")]
    [InlineData("x~5 starting", "x", "Continue None")]
    [InlineData("x alone", "r7 alone", "Fence Restored")]
    [InlineData("x alone", "r7 alone minority", "Continue None")]
    [InlineData("x alone", "r7 minority", "Fence Restored")]
    [InlineData("x alone unlisted", "r7", "Fence Restored")]
    [InlineData("x alone", "tested", "Continue None")]
    [InlineData("x", "r7", "Fence Restored")]
    [InlineData("x", "r7, x", "Continue None")]
    [InlineData("x", "r7 minority, r7, x", "Fence Restored")]
    [InlineData("x minority", "r7 minority", "Continue None")]
    [InlineData("x", "r7 alone", "Continue None")]
    [InlineData("x", "r7 alone, r7", "Fence Restored")]
    [InlineData("r7 alone starting", "x", "Fence RestoreAbandoned")]
    [InlineData("r7 alone starting minority", "x", "Wait OtherCluster")]
    [InlineData("r7 alone starting", "x minority overdue", "Refuse OtherCluster")]
    [InlineData("r7 alone", "r8 alone", "Fence RestoredTwice")]
    [InlineData("r8 alone", "r7 alone", "Continue None")]
    [InlineData("r8 alone starting", "r7 alone", "Fence RestoredTwice")]
    [InlineData("r7 alone starting", "r8 alone minority", "Fence RestoredTwice")]
    [InlineData("r8 alone starting", "r7 alone minority", "Wait OtherCluster")]
    [InlineData("r7 alone", "r8 alone minority", "Continue None")]
    [InlineData("x starting", "r7 alone", "Wait RestorePending")]
    [InlineData("x starting", "r7 alone minority", "Continue None")]
    [InlineData("x starting", "y alone", "Wait OtherCluster")]
    [InlineData("x starting", "y", "Refuse OtherCluster")]
    [InlineData("x starting unlisted", "y", "Continue None")]
    [InlineData("r7 starting", "x", "Wait OtherCluster")]
    [InlineData("r7 starting", "x minority", "Continue None")]
    [InlineData("y", "x probes overdue", "Refuse OtherCluster")]
    [InlineData("y", "x, x probes overdue", "Refuse OtherCluster")]
    [InlineData("x", "y probes overdue", "Continue None")]
    [InlineData("y", "x probes", "Continue None")]
    [InlineData("y", "x overdue", "Continue None")]
    [InlineData("y minority", "x probes overdue minority", "Continue None")]
    [InlineData("y", "x alone probes overdue stalemate", "Continue None")]
    public void Decide_ByBothSides_FencesRefusesWaitsOrContinues(string self, string peers, string expected) =>
        Assert.Equal(expected, Describe(IdentityRules.Decide(Self(self), Peers(peers))));

    [Theory]
    [InlineData("x minority starting", "y alone probes", true)]
    [InlineData("x", "y", false)]
    [InlineData("x", "x alone", false)]
    [InlineData("x alone", "y alone", true)]
    [InlineData("x alone", "y alone probes", false)]
    [InlineData("x alone starting", "y alone", false)]
    public void Claims_PeerIsAStrayNode_ClaimsItUnlessItCouldClaimThisNodeToo(string self, string peer, bool claims) =>
        Assert.Equal(claims, IdentityRules.Claims(Self(self), Peers(peer)).Any());

    [Theory]
    [InlineData("x alone", "y", "Fence Displaced")]
    [InlineData("x alone old", "y", "Continue None")]
    [InlineData("x alone", "x~5", "Continue None")]
    [InlineData("x unlisted", "y", "Continue None")]
    [InlineData("x~5 alone unlisted", "y", "Continue None")]
    [InlineData("r7 alone", "y", "Continue None")]
    public void WhenClaimed_OnlyAYoungStrayNode_IsFenced(string self, string claimant, string expected) =>
        Assert.Equal(expected, Describe(IdentityRules.WhenClaimed(Self(self), ClusterIncarnation.Parse(claimant), true)));

    [Theory]
    [InlineData("x alone, y minority")]
    [InlineData("x minority, r7 alone")]
    [InlineData("x, y, y")]
    [InlineData("y, x")]
    public void ChooseCluster_AmongSeveral_PrefersMembersThenAQuorumThenSizeThenTheLowestId(string peers) =>
        Assert.Equal(Peers(peers)[^1].Cluster, IdentityRules.ChooseCluster(Peers(peers)).Cluster);

    [Theory]
    [InlineData("", "Continue None")]
    [InlineData("x", "Refuse ClusterIsRunning")]
    [InlineData("x, r7", "Fence RestoredTwice")]
    public void Restore_AnyPeerRuns_DoesNotContinue(string peers, string expected) =>
        Assert.Equal(expected, Describe(IdentityRules.Restore(Peers(peers))));

    [Theory]
    [InlineData("a b c", false, "", "Continue None")]
    [InlineData("a", true, "", "Continue None")]
    [InlineData("a b c", false, "y", "Refuse OtherCluster")]
    [InlineData("a b c", false, "x minority", "Refuse ClusterIsRunning")]
    [InlineData("a b c", true, "x minority", "Refuse OtherSurvivors")]
    [InlineData("a d e", false, "x", "Refuse ClusterIsRunning")]
    [InlineData("a d e", false, "x minority voter", "Refuse OtherSurvivors")]
    [InlineData("a d e", false, "x minority", "Continue None")]
    public void Recover_AnotherMemberRuns_Refuses(string voters, bool isDamaged, string peers, string expected) =>
        Assert.Equal(expected, Describe(IdentityRules.Recover(Survivor(voters) with { IsDamaged = isDamaged }, Peers(peers))));

    [Theory]
    [InlineData("", true, "Continue None")]
    [InlineData("x minority", false, "Continue None")]
    [InlineData("x minority", true, "Refuse ClusterIsRunning")]
    public void RecoverStores_OneHasLostItsMajority_ContinuesUnlessAPeerMustStop(string peers, bool mustStop, string expected) =>
        Assert.Equal(expected, Describe(IdentityRules.RecoverStores([Survivor("a"), Survivor("a d e")], Peers(peers), mustStop)));

    [Theory]
    [InlineData("x", "y probes", true)]
    [InlineData("x minority", "y probes", false)]
    [InlineData("x", "y probes minority", false)]
    [InlineData("x", "y", false)]
    public void IsContested_BothHaveAQuorumAndThePeerProbes_Holds(string self, string peer, bool expected) =>
        Assert.Equal(expected, IdentityRules.IsContested(Self(self), Peers(peer)[0]));

    [Theory]
    [InlineData("r7 alone starting", false)]
    [InlineData("r7 alone", true)]
    [InlineData("r7 starting", true)]
    public void ReportsQuorum_StartingProvisionalRestore_DoesNot(string self, bool expected) =>
        Assert.Equal(expected, IdentityRules.ReportsQuorum(Self(self)));

    [Theory]
    [InlineData(5_999, false)]
    [InlineData(6_000, true)]
    public void IsStalemate_AfterSixOperationTimeouts_Holds(int contestedMs, bool expected) => Assert.Equal(
        expected,
        IdentityRules.IsStalemate(TimeSpan.FromMilliseconds(contestedMs), IdentityRules.GracePeriod(TimeSpan.FromSeconds(1))));

    private static string Describe(IdentityDecision decision) => $"{decision.Outcome} {decision.Reason}";

    private static bool Has(string node, string word) => node.Split(' ').Contains(word);

    private static SurvivorFacts Survivor(string voters)
    {
        var nodes = Array.ConvertAll(voters.Split(' '), NodeId.Parse);
        return new(ClusterIncarnation.Parse("x"), nodes[0], nodes, nodes);
    }

    private static NodeFacts Self(string node) => new(Cluster(node), "a:1", Has(node, "unlisted") ? [] : List)
    {
        IsStarting = Has(node, "starting"),
        Age = Has(node, "old") ? IdentityRules.Probation : TimeSpan.Zero,
        DuplicateAt = Has(node, "duplicate") ? "z:1" : null,
    };

    private static PeerFacts[] Peers(string nodes) => [.. nodes.Split(", ", StringSplitOptions.RemoveEmptyEntries).Zip("bcd", Peer)];

    private static PeerFacts Peer(string node, char name) => new($"{name}:1", NodeId.Parse($"{name}"), Cluster(node))
    {
        IsVoter = Has(node, "voter"),
        ProbesThisNode = Has(node, "probes"),
        IsOverdue = Has(node, "overdue"),
        IsStalemate = Has(node, "stalemate"),
    };

    private static ClusterFacts Cluster(string node)
    {
        var id = node.Split(' ')[0] switch
        {
            ['r', var epoch] => ClusterIncarnation.Restore("new", epoch - '0', List),
            "tested" => ClusterIncarnation.Restore("new", 7, ["b:1"]),
            var text => ClusterIncarnation.Parse(text),
        };
        var isAlone = Has(node, "alone");
        return new(id, isAlone ? 1 : 3, isAlone, HasQuorum: !Has(node, "minority"));
    }
}
