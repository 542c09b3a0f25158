using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Consensus.Tests.Identity;

/// <summary>Tests the rules that keep a starting node from creating a second cluster.</summary>
public sealed class NewNodeRuleTests
{
    private static readonly NodeId A = NodeId.Parse("a");
    private static readonly NodeId B = NodeId.Parse("b");

    [Theory]
    [InlineData(true, false, true, nameof(ClusterCreation.JoinOnly))]
    [InlineData(false, true, false, nameof(ClusterCreation.Doubtful))]
    [InlineData(false, true, true, nameof(ClusterCreation.Allowed))]
    [InlineData(false, false, false, nameof(ClusterCreation.Allowed))]
    public void MayCreateCluster_MustJoinOrHasDoubts_IsNotAllowed(bool mustJoin, bool hasDoubts, bool hasCluster, string expected) =>
        Assert.Equal(expected, $"{IdentityRules.MayCreateCluster(mustJoin, hasDoubts, hasCluster)}");

    [Theory]
    [InlineData(false, true, true, nameof(ClusterSource.NodeList))]
    [InlineData(false, false, true, nameof(ClusterSource.BootCluster))]
    [InlineData(true, false, true, nameof(ClusterSource.Self))]
    [InlineData(false, false, false, nameof(ClusterSource.Self))]
    public void ChooseSource_WithoutAList_UsesTheBootClusterOnlyOnce(bool hasCluster, bool hasList, bool hasBoot, string expected) =>
        Assert.Equal(expected, $"{IdentityRules.ChooseSource(hasCluster, hasList, hasBoot)}");

    [Theory]
    [InlineData("", null, nameof(NamingStep.TakeName))]
    [InlineData("", "a", nameof(NamingStep.Publish))]
    [InlineData("a", "a", nameof(NamingStep.Bootstrap))]
    [InlineData("ab", "a", nameof(NamingStep.Withdraw))]
    [InlineData("", "b", nameof(NamingStep.Join))]
    [InlineData("b", null, nameof(NamingStep.Join))]
    public void ClaimName_OnlyItsOwnerAndOnlyAlone_Bootstraps(string published, string? first, string expected) =>
        Assert.Equal(expected, $"{IdentityRules.ClaimName("a", [.. published.Select(node => $"{node}")], first)}");

    [Theory]
    [InlineData(nameof(BootstrapStep.Bootstrap), "", true, true, true, true)]
    [InlineData(nameof(BootstrapStep.Bootstrap), "", true, false, true, false)]
    [InlineData(nameof(BootstrapStep.Bootstrap), "", false, true, true, false)]
    [InlineData(nameof(BootstrapStep.AwaitCandidate), "c", true, true, true, false)]
    [InlineData(nameof(BootstrapStep.AwaitCandidate), "c", false, true, false, false)]
    [InlineData(nameof(BootstrapStep.AwaitCandidate), "ac", true, true, false, false)]
    [InlineData(nameof(BootstrapStep.AwaitAnswers), "", true, true, false, false)]
    public void Announce_Candidate_BootstrapsAfterAskingAndYieldsToALowerId(
        string step, string rivals, bool wasCandidate, bool hasAsked, bool isCandidate, bool bootstraps)
    {
        var answer = new BootstrapAnswer(B, "", [.. rivals.Select(node => (NodeId.Parse($"{node}"), $"{node}:1"))]);
        var facts = new BootstrapFacts(B, new Dictionary<string, BootstrapAnswer> { ["b:1"] = answer });

        Assert.Equal((isCandidate, bootstraps), IdentityRules.Announce(Enum.Parse<BootstrapStep>(step), facts, wasCandidate, hasAsked));
    }

    [Fact]
    public void Promise_ToOneCandidate_ExcludesOthersUntilAProbeShowsThatItHasWithdrawn()
    {
        Assert.True(IdentityRules.MayPromise(claimant: null));
        Assert.False(IdentityRules.MayPromise("x"));
        Assert.True(IdentityRules.MaySupport(null, A));
        Assert.True(IdentityRules.MaySupport(A, A));
        Assert.False(IdentityRules.MaySupport(A, B));
        Assert.False(IdentityRules.ReleasesPromise(probedAfterRequest: false, isSameNode: false, isStillCandidate: false));
        Assert.False(IdentityRules.ReleasesPromise(probedAfterRequest: true, isSameNode: true, isStillCandidate: true));
        Assert.True(IdentityRules.ReleasesPromise(probedAfterRequest: true, isSameNode: true, isStillCandidate: false));
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public void AwaitsClaim_NewNodeWithoutASource_Holds(bool isNew, bool hasSource, bool expected) =>
        Assert.Equal(expected, IdentityRules.AwaitsClaim(isNew, hasSource));

    [Fact]
    public void IsDuplicate_AnotherProcessUsesTheId_Holds()
    {
        Assert.True(IdentityRules.IsDuplicate(firstHeartbeat: 1, laterHeartbeat: 2));
        Assert.False(IdentityRules.IsDuplicate(firstHeartbeat: 1, laterHeartbeat: 1));
        Assert.True(IdentityRules.IsDuplicate(A, 1, A, 2));
        Assert.False(IdentityRules.IsDuplicate(A, 1, A, 1));
        Assert.False(IdentityRules.IsDuplicate(A, 1, B, 2));
    }
}
