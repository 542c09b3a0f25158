using Orleans.Doozer.Consensus.Identity;
using static Orleans.Doozer.Consensus.Identity.ReplacementStep;

namespace Orleans.Doozer.Consensus.Tests.Identity;

/// <summary>Tests when a damaged node replaces itself. In the single cases, A is damaged and B leads.</summary>
public sealed class ReplacementRuleTests
{
    private static readonly NodeId A = NodeId.Parse("A");
    private static readonly NodeId B = NodeId.Parse("B");
    private static readonly NodeId C = NodeId.Parse("C");
    private static readonly NodeId D = NodeId.Parse("D");
    private static readonly DamagedNode Self = new(A, "cluster", ["default"]) { ListsOthers = true, ClusterName = "local" };
    private static readonly StoreVote Vote = new("default", B, [A, B, C], [A, B, C]);

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData("012 234 012")]
    [InlineData("012 123 034")]
    [InlineData("01234 234 01234")]
    [InlineData("01234 4 012")]
    public void Exploration_TwoOfFiveNodesAreDamaged_LosesNoWrite(string layout) =>
        Assert.Empty(new ReplacementExplorer(layout).Explore());

    [Fact]
    public void Exploration_WithoutTheConfirmation_LosesAWrite() =>
        Assert.Contains("lost write", new ReplacementExplorer("012 234 012") { Rule = (_, _) => new(Replace, "") }.Explore());

    [Fact]
    public void Exploration_OnlyTheDefaultStoreConfirms_LosesAWrite()
    {
        var explorer = new ReplacementExplorer("012 234 012")
        {
            Rule = (self, peers) => ReplacementRules.Decide(
                self with { Stores = Self.Stores }, [.. peers.Select(peer => Change(peer, own => own with { Stores = [] }))]),
        };

        Assert.Contains("lost write", explorer.Explore());
    }

    [Fact]
    public void Decide_OthersHaveAMajority_Replaces() => Assert.Equal(Replace, Decide(Self, Peer(B), Peer(C)));

    [Fact]
    public void Decide_NewJournalWouldNotFit_Refuses()
    {
        var leader = Change(Peer(B), own => own with { Intact = [Vote with { Bytes = 100 }] });

        Assert.Equal(Refuse, Decide(Self with { SpareBytes = 299 }, leader, Peer(C)));
        Assert.Equal(Replace, Decide(Self with { SpareBytes = 300 }, leader, Peer(C)));
    }

    [Fact]
    public void Decide_OwnObstacle_Refuses()
    {
        DamagedNode[] nodes =
        [
            Self with { ClusterId = null }, Self with { HasDamagedCopy = true }, Self with { IsClusterOver = true },
            Self with { HasDoubtfulSettings = true }, Self with { ListsOthers = false },
            Self with { SpareBytes = -1 }, Self with { ClusterName = "other" }, Self with { ClusterId = "predecessor" },
        ];

        Assert.All(nodes, node => Assert.Equal(Refuse, Decide(node, Peer(B), Peer(C))));
    }

    [Fact]
    public void Decide_OlderNodeOfAnotherCluster_RefusesOnlyIfItIsListed()
    {
        var foreign = new ReplacementPeer(D, "other", "local", IsListed: true);

        Assert.Equal(Refuse, Decide(Self, Peer(B), Peer(C), foreign));
        Assert.Equal(Replace, Decide(Self, Peer(B), Peer(C), foreign with { IsListed = false }));
    }

    [Fact]
    public void Decide_SecondAnswerIsNoIntactVote_Waits()
    {
        ReplacementPeer[] answers =
        [
            Peer(A), Peer(B), Peer(D), Peer(C) with { Report = null }, Peer(C) with { Acceptors = [A, C, D] },
            Change(Peer(C), own => own with { CanWrite = false }),
            Change(Peer(C), own => own with { Intact = [] }),
            Change(Peer(C), own => own with { Intact = [Vote with { Leader = NodeId.None }] }),
            Change(Peer(C), own => own with { Stores = ["default", "state"] }),
        ];

        Assert.All(answers, answer => Assert.Equal(ReplacementStep.Wait, Decide(Self, Peer(B), answer)));
    }

    [Fact]
    public void Decide_MajorityAnswersButMayNeedTheNode_Waits()
    {
        var changing = Change(Peer(B), own => own with { Intact = [Vote with { NextVoters = [A, B] }] });

        Assert.Equal(ReplacementStep.Wait, Decide(Self, changing, Peer(C)));
        Assert.Equal(ReplacementStep.Wait, Decide(Self with { Stores = ["default", "own"] }, Peer(B), Peer(C)));
        Assert.Equal(ReplacementStep.Wait, Decide(Self, Peer(B) with { Acceptors = null }, Peer(C) with { Acceptors = null }));
        Assert.Equal(ReplacementStep.Wait, Decide(Self, Peer(B) with { IsListed = false }, Peer(C) with { IsListed = false }));
    }

    private static ReplacementStep Decide(DamagedNode self, params ReplacementPeer[] peers) =>
        ReplacementRules.Decide(self, peers).Step;

    private static ReplacementPeer Peer(NodeId node) => new(node, "register", "local", IsListed: true)
    {
        Report = new(node, "cluster", CanWrite: true, Self.Stores, [Vote]),
        Acceptors = [A, B, C],
    };

    private static ReplacementPeer Change(ReplacementPeer peer, Func<VotingReport, VotingReport> change) =>
        peer with { Report = change(peer.Report!) };
}
