using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Consensus.Tests.Identity;

/// <summary>Tests what a node does when it meets another cluster.</summary>
/// <remarks>
/// A node is described by words. The first is its cluster's ID, in which "r7" is a restore of epoch 7 over the node list. The
/// others name what differs from a serving member of three nodes with a quorum. Commas separate peers. A node that is
/// "alone" is a lone cluster, or a provisional one if it was restored. A starting provisional node reports no quorum, so its
/// peers see it as "minority". The rules are in src/Orleans.Doozer.Consensus/Identity/README.md.
/// </remarks>
public sealed class MeetingRuleTests
{
    private static readonly string[] List = ["a:1", "b:1", "c:1"];
    private static readonly string[] OwnWords = ["alone", "minority", "unlisted", "starting", "old", "duplicate"];
    private static readonly string[] PeerWords = ["alone", "minority", "voter", "probes", "overdue", "stalemate"];

    [Theory]
    [InlineData("x", "x", "Continue None")]
    [InlineData("x duplicate", "x", "Refuse Duplicate")]
    public void Decide_PeerIsOfTheSameCluster_RefusesOnlyOnACopyOfItsData(string self, string peers, string expected) =>
        AssertDecision(self, peers, expected);

    [Theory]
    [InlineData("x duplicate", "x~5", "Fence Recovered")]
    [InlineData("x~5 starting", "x", "Continue None")]
    public void Decide_OneClusterWasRecoveredFromTheOther_FencesOnlyTheEarlierOne(string self, string peers, string expected) =>
        AssertDecision(self, peers, expected);

    [Theory]
    [InlineData("x alone", "r7 alone", "Fence Restored")]
    [InlineData("x alone", "r7 alone minority", "Continue None")]
    [InlineData("x alone", "r7 minority", "Fence Restored")]
    [InlineData("x alone unlisted", "r7", "Fence Restored")]
    public void Decide_LoneNodeMeetsARestoreOverItsAddress_IsFencedIfThatIsEstablishedOrServes(
        string self, string peers, string expected) => AssertDecision(self, peers, expected);

    [Fact]
    public void Decide_BackupIsOnlyTestedAtAPeersAddress_Continues() =>
        AssertDecision("x alone", "tested", "Continue None");

    [Theory]
    [InlineData("x", "r7", "Fence Restored")]
    [InlineData("x", "r7, x", "Continue None")]
    [InlineData("x", "r7 minority, r7, x", "Fence Restored")]
    [InlineData("x minority", "r7 minority", "Continue None")]
    public void Decide_EstablishedClusterMeetsAnEstablishedRestore_IsFencedIfThatHasAQuorumAndOutranksIt(
        string self, string peers, string expected) => AssertDecision(self, peers, expected);

    [Theory]
    [InlineData("x", "r7 alone", "Continue None")]
    [InlineData("x", "r7 alone, r7", "Fence Restored")]
    public void Decide_EstablishedClusterMeetsAProvisionalRestore_ContinuesUntilANodeReportsThatAsEstablished(
        string self, string peers, string expected) => AssertDecision(self, peers, expected);

    [Theory]
    [InlineData("r7 alone starting", "x", "Fence RestoreAbandoned")]
    [InlineData("r7 alone starting minority", "x", "Wait OtherCluster")]
    public void Decide_ProvisionalRestoreStartsBesideAnEstablishedCluster_IsFencedIfBothHaveAQuorum(
        string self, string peers, string expected) => AssertDecision(self, peers, expected);

    [Theory]
    [InlineData("r7 alone", "r8 alone", "Fence RestoredTwice")]
    [InlineData("r8 alone", "r7 alone", "Continue None")]
    public void Decide_TwoProvisionalRestoresServe_FencesTheOlderOne(string self, string peers, string expected) =>
        AssertDecision(self, peers, expected);

    [Theory]
    [InlineData("r8 alone starting", "r7 alone", "Fence RestoredTwice")]
    [InlineData("r7 alone", "r8 alone minority", "Continue None")]
    public void Decide_OneOfTwoProvisionalRestoresIsStarting_FencesThatOne(string self, string peers, string expected) =>
        AssertDecision(self, peers, expected);

    [Theory]
    [InlineData("r7 alone starting", "r8 alone minority", "Fence RestoredTwice")]
    [InlineData("r8 alone starting", "r7 alone minority", "Wait OtherCluster")]
    public void Decide_TwoProvisionalRestoresAreStarting_FencesTheOlderOne(string self, string peers, string expected) =>
        AssertDecision(self, peers, expected);

    [Theory]
    [InlineData("x starting", "r7 alone", "Wait RestorePending")]
    [InlineData("x starting", "r7 alone minority", "Continue None")]
    public void Decide_EstablishedClusterStartsBesideAProvisionalRestore_WaitsWhileThatServes(
        string self, string peers, string expected) => AssertDecision(self, peers, expected);

    [Theory]
    [InlineData("x starting", "y alone", "Wait OtherCluster")]
    [InlineData("r7 starting", "x", "Wait OtherCluster")]
    [InlineData("r7 alone starting", "x minority overdue", "Refuse OtherCluster")]
    public void Decide_StartsBesideAClusterThatIsExpectedToYield_WaitsUntilThatIsOverdue(
        string self, string peers, string expected) => AssertDecision(self, peers, expected);

    [Theory]
    [InlineData("x starting", "y", "Refuse OtherCluster")]
    [InlineData("x starting unlisted", "y", "Continue None")]
    public void Decide_StartsBesideAnUnrelatedCluster_RefusesIfThatIsOnItsNodeList(string self, string peers, string expected) =>
        AssertDecision(self, peers, expected);

    [Fact]
    public void Decide_EstablishedRestoreStartsBesideTheOldClustersMinority_Continues() =>
        AssertDecision("r7 starting", "x minority", "Continue None");

    [Theory]
    [InlineData("y", "x probes overdue", "Refuse OtherCluster")]
    [InlineData("y", "x, x probes overdue", "Refuse OtherCluster")]
    [InlineData("x", "y probes overdue", "Continue None")]
    [InlineData("y", "x probes", "Continue None")]
    [InlineData("y", "x overdue", "Continue None")]
    [InlineData("y minority", "x probes overdue minority", "Continue None")]
    public void Decide_RunsBesideAnotherCluster_RefusesOnlyIfThatHasAQuorumOutranksItAndHasListedItForLong(
        string self, string peers, string expected) => AssertDecision(self, peers, expected);

    [Fact]
    public void Decide_StalemateWithAClusterOfLowerStanding_Continues() =>
        AssertDecision("y", "x alone probes overdue stalemate", "Continue None");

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

    private static void AssertDecision(string self, string peers, string expected) =>
        Assert.Equal(expected, Describe(IdentityRules.Decide(Self(self), Peers(peers))));

    private static string Describe(IdentityDecision decision) => $"{decision.Outcome} {decision.Reason}";

    private static bool Has(string node, string word) => node.Split(' ').Contains(word);

    private static SurvivorFacts Survivor(string voters)
    {
        var nodes = Array.ConvertAll(voters.Split(' '), NodeId.Parse);
        return new(ClusterIncarnation.Parse("x"), nodes[0], nodes, nodes);
    }

    private static NodeFacts Self(string node) => new(Cluster(node, OwnWords), "a:1", Has(node, "unlisted") ? [] : List)
    {
        IsStarting = Has(node, "starting"),
        Age = Has(node, "old") ? IdentityRules.Probation : TimeSpan.Zero,
        DuplicateAt = Has(node, "duplicate") ? "z:1" : null,
    };

    private static PeerFacts[] Peers(string nodes) => [.. nodes.Split(", ", StringSplitOptions.RemoveEmptyEntries).Zip("bcd", Peer)];

    private static PeerFacts Peer(string node, char name) => new($"{name}:1", NodeId.Parse($"{name}"), Cluster(node, PeerWords))
    {
        IsVoter = Has(node, "voter"),
        ProbesThisNode = Has(node, "probes"),
        IsOverdue = Has(node, "overdue"),
        IsStalemate = Has(node, "stalemate"),
    };

    private static ClusterFacts Cluster(string node, string[] knownWords)
    {
        var words = node.Split(' ');
        Assert.All(words[1..], word => Assert.Contains(word, knownWords));
        var id = words[0] switch
        {
            ['r', var epoch] => ClusterIncarnation.Restore("new", epoch - '0', List),
            "tested" => ClusterIncarnation.Restore("new", 7, ["b:1"]),
            "x" or "x~5" or "y" => ClusterIncarnation.Parse(words[0]),
            _ => throw new ArgumentException($"'{words[0]}' is not a known cluster ID", nameof(node)),
        };
        var isAlone = Has(node, "alone");
        return new(id, isAlone ? 1 : 3, isAlone, HasQuorum: !Has(node, "minority"));
    }
}
