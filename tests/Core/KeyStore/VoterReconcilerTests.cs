using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class VoterReconcilerTests
{
    private const long BeatMs = 100;
    private static readonly VoterOptions Options = new() { Count = 3, SilenceMs = 10_000, SteadyMs = 1_000, DeregisterMs = 60_000 };
    private VoterReconciler _keeper = new(Options, new ConsensusTimes());
    private readonly StateMachine _store = NewMachine();
    private long _nowMs;

    public VoterReconcilerTests()
    {
        Register("A", "B", "C", "D");
        _store.Apply(Set("/ctl/name", "local"), Set("/ctl/cal/0", "A"));
        _keeper.Begin(0);
    }

    [Fact]
    public void Node_SteadyAndCaughtUp_GetsAVoteAfterASecond()
    {
        Run(900, "B", "C");
        Assert.Equal("A", Voters());

        Run(300, "B", "C");
        Assert.Equal("ABC", Voters());
    }

    /// <summary>Otherwise the bootstrap node's disk holds the only copy, and could be lost in the first second.</summary>
    [Fact]
    public void Write_BootstrapNodeIsTheOnlyVoterOfThree_WaitsForTheOthersUntilATimeout()
    {
        var keeper = new VoterReconciler(Options with { InitialCount = 3 }, new ConsensusTimes());
        var (alone, three) = (new VotingConfiguration([Node("A")]), new VotingConfiguration([Node("A"), Node("B"), Node("C")]));
        var ofNode = Set("/ctl/name", "local") with { Request = null };
        var ofClient = ofNode with { Request = new(Guid.NewGuid(), 1, 0) };
        keeper.Begin(0);
        keeper.IsDue(5_000);

        Assert.True(keeper.AwaitsVoters(_store, alone, ofClient));
        Assert.False(keeper.AwaitsVoters(_store, alone, ofNode));
        Assert.False(keeper.AwaitsVoters(_store, three, ofClient));
        Assert.False(_keeper.AwaitsVoters(_store, alone, ofClient));
        keeper.IsDue(10_000);
        Assert.False(keeper.AwaitsVoters(_store, alone, ofClient));
    }

    /// <summary>A single-node cluster is restarted with a list of nodes that never joined or are gone.</summary>
    [Fact]
    public void Write_TheOnlyVoterLeadsAgainInAStoreThatClientsHaveUsed_DoesNotWait()
    {
        var keeper = new VoterReconciler(Options with { InitialCount = 3 }, new ConsensusTimes());
        _store.ApplyOne(Set("/x", request: Request(1)));
        var again = Reload(_store, _store.Applied);
        keeper.Begin(0);

        Assert.False(keeper.AwaitsVoters(again, new([Node("A")]), Set("/x", request: Request(2))));
    }

    [Fact]
    public void Node_BehindOrWithPausesOrOnStandby_GetsNoVote()
    {
        _store.Apply(Set("/ctl/node/D/standby", "true"));
        for (var i = 0; i < 10; i++)
        {
            Run(900, "C", "D");
            Run(2_000, "D");
            _keeper.OnReply(Node("B"), false, _nowMs);
        }

        Assert.Equal("A", Voters());
    }

    [Fact]
    public void Node_ThatNeverRegistered_GetsNoVote()
    {
        Run(5_000, "B", "X");
        Assert.Equal("A", Voters());
    }

    [Fact]
    public void Voter_SilentForLessThanTheTimeout_KeepsItsVote()
    {
        Run(2_000, "B", "C");

        // Simulates repeated seven-second packet loss (ha/doozerd issue 59) while a replacement node is available.
        for (var i = 0; i < 20; i++)
        {
            Run(7_000, "C", "D");
            Run(500, "B", "C", "D");
        }

        Assert.Equal("ABC", Voters());
    }

    [Fact]
    public void Voter_SilentForTheTimeout_IsReplacedByANodeThatCouldVote()
    {
        Run(2_000, "B", "C");
        Run(10_600, "C", "D");
        Assert.Equal("ADC", Voters());
    }

    [Fact]
    public void Voter_DiskWasReplaced_ImmediatelyLosesItsVoteToTheNewNodeAndIsRemoved()
    {
        Run(2_000, "B", "C");
        _store.Apply(Set("/ctl/node/D/addr", "B"));
        Run(3_000, "C", "D");
        Assert.Equal("ADC", Voters());
        Assert.Equal(["A", "C", "D"], ControlFiles.Nodes(_store.Current).Select(node => node.Value));
    }

    /// <summary>The node was started from another directory by mistake, and then from its own again.</summary>
    [Fact]
    public void Voter_ReturnsToTheAddressOfItsReplacement_RegainsItsVoteImmediately()
    {
        Run(2_000, "B", "C");
        _store.Apply(Set("/ctl/node/D/addr", "B"));
        Run(3_000, "C", "D");
        _store.Apply(Set("/ctl/node/B/addr", "B"));
        Run(3_000, "B", "C");
        Assert.Equal("ABC", Voters());
    }

    [Fact]
    public void Voter_ReplacedWithoutAVoterTimeout_PassesItsVoteOnlyToTheNodeAtItsAddress()
    {
        _keeper = new(Options with { SilenceMs = 0, DeregisterMs = 0 }, new ConsensusTimes());
        Run(2_000, "B", "C");
        Run(60_000, "C", "D");
        Assert.Equal("ABC", Voters());

        _store.Apply(Set("/ctl/node/E/addr", "B"));
        Run(3_000, "C", "D", "E");

        Assert.Equal("AEC", Voters());
        Assert.DoesNotContain(Node("B"), ControlFiles.Nodes(_store.Current));
    }

    [Fact]
    public void Voter_SilentWithoutAReplacement_KeepsItsSlot()
    {
        Run(2_000, "B", "C");
        Run(60_000, "C");
        Assert.Equal("ABC", Voters());
    }

    [Fact]
    public void Voter_SilentThatKeptItsSlot_IsNotTreatedAsDemoted()
    {
        Run(2_000, "B", "C");
        Run(60_000, "C");
        Run(1_500, "B", "C");

        // An operator empties the slot. A stable node gets it without the delay that applies to a node that lost its vote.
        _store.Apply(Set("/ctl/cal/1", ""));
        Run(500, "B", "C");
        Assert.Equal("ABC", Voters());
    }

    [Fact]
    public void Voter_RestartedRepeatedly_NeverCostsAnotherItsVote()
    {
        Run(2_000, "B", "C");

        // One node flaps, for longer than the timeout each time (ha/doozerd issue 64).
        for (var i = 0; i < 10; i++)
        {
            Run(15_000, "C", "D");
            Run(15_000, "B", "C", "D");
            Assert.Contains("C", Voters(), StringComparison.Ordinal);
            Assert.Contains("A", Voters(), StringComparison.Ordinal);
        }

        Assert.Equal("ADC", Voters());
    }

    [Fact]
    public void Voter_ThatLostItsVote_WaitsForTheTimeoutBeforeItGetsOneAgain()
    {
        Run(2_000, "B", "C");
        Run(10_600, "C", "D");
        Run(5_000, "D");
        Run(9_000, "B", "D");
        Assert.Equal("ADC", Voters());

        Run(2_000, "B", "D");
        Assert.Equal("ADB", Voters());
    }

    [Fact]
    public void Leader_WithoutAMajority_ChangesNothing()
    {
        Run(2_000, "B", "C");
        Run(30_000, "D");
        Assert.Equal("ABC", Voters());
    }

    [Fact]
    public void Leader_New_AddsNoVoterThatDependsOnAnUnconfirmedVoter()
    {
        Run(2_000, "B", "C");
        _store.Apply(Set("/ctl/cal/3", ""));
        Run(5_000, "B");
        _keeper.Begin(_nowMs);
        Run(3_000, "B", "D");
        Assert.Equal("ABC", Voters());

        Run(500, "B", "C", "D");
        Assert.Equal("ABCD", Voters());
    }

    [Fact]
    public void Leader_New_GivesEveryVoterTheWholeTimeout()
    {
        Run(2_000, "B", "C");
        Run(9_000, "C", "D");
        _keeper.Begin(_nowMs);
        Run(9_000, "C", "D");
        Assert.Equal("ABC", Voters());
    }

    [Fact]
    public void Node_WithoutVoteSilentForLong_IsForgotten()
    {
        Run(2_000, "B", "C", "D");
        Run(60_500, "B", "C");
        Assert.Equal(["A", "B", "C"], ControlFiles.Nodes(_store.Current).Select(node => node.Value));
    }

    [Fact]
    public void Slots_AllEmptiedByHand_AreFilledAgain()
    {
        Run(2_000, "B", "C");
        foreach (var slot in (string[])["/ctl/cal/2", "/ctl/cal/1", "/ctl/cal/0"])
        {
            _store.Apply(Set(slot, ""));
        }

        Assert.Equal("A", Voters());
        Run(500, "B", "C");
        Assert.Equal(3, Voters().Length);
    }

    [Fact]
    public void Store_WithoutSlotsYet_IsLeftToBootstrap() => Assert.Empty(_keeper.Plan(NewMachine().Current, Node("A"), 5_000));

    [Fact]
    public void Votes_GoToOtherZonesAndHostsFirst()
    {
        _store.Apply(
            Set("/ctl/node/A/zone", "east"), Set("/ctl/node/B/zone", "east"), Set("/ctl/node/C/zone", "west"), Set("/ctl/node/D/zone", "west"),
            Set("/ctl/node/C/hostname", "h1"), Set("/ctl/node/D/hostname", "h2"), Set("/ctl/node/A/hostname", "h1"));
        Run(2_000, "B", "C", "D");

        // D shares neither zone nor host with A; then both zones hold one, and B's host is its own.
        Assert.Equal("ADB", Voters());
    }

    /// <summary>The voter responds like the others, but cannot persist its vote.</summary>
    [Fact]
    public void Voter_ItsDiskIsFull_IsReplacedAfterTheTimeoutByANodeThatCanWrite()
    {
        Run(2_000, "B", "C");
        _store.Apply(Set("/ctl/node/B/disk-state", "full"), Set("/ctl/node/D/disk-state", "failing"));
        Run(15_000, "B", "C", "D");
        Assert.Equal("ABC", Voters());

        _store.Apply(Set("/ctl/node/D/disk-state", "ok"));
        Run(500, "B", "C", "D");
        Assert.Equal("ADC", Voters());
    }

    [Fact]
    public void Leader_ItsDiskKeepsFailing_NamesASuccessorAfterTheTimeout()
    {
        _store.Apply([.. "ABCD".Select(name => ControlFiles.RecordFormat(Node($"{name}")))]);
        Run(2_000, "B", "C");
        _store.Apply(Set("/ctl/node/A/disk-state", "failing"));

        Run(9_000, "B", "C", "D");
        Assert.True(_keeper.Successor.IsNone);

        Run(2_000, "B", "C", "D");
        Assert.Equal(Node("B"), _keeper.Successor);
    }

    /// <summary>The nodes of one zone joined first. Losing that zone would block all writes permanently.</summary>
    [Fact]
    public void Votes_TwoInOneZoneAndNoneInAnother_OneMovesOnceAllAreHealthy()
    {
        _store.Apply(
            Set("/ctl/node/A/zone", "c"), Set("/ctl/node/B/zone", "b"), Set("/ctl/node/C/zone", "c"), Set("/ctl/node/D/zone", "a"));
        Run(2_000, "B", "C");
        Assert.Equal("ABC", Voters());

        // B was restarted a moment ago: its vote may be needed while another one moves.
        Run(2_000, "C", "D");
        Run(900, "B", "C", "D");
        Assert.Equal("ABC", Voters());

        Run(500, "B", "C", "D");
        Assert.Equal("ABD", Voters());

        Run(60_000, "B", "C", "D");
        Assert.Equal("ABD", Voters());
    }

    /// <summary>
    /// The leader has contacted no node during the pause. The candidate may be dead, and two voters cannot tolerate a failure.
    /// </summary>
    [Fact]
    public void Votes_LeaderPausedLongerThanTheVoterTimeout_DoNotMove()
    {
        var keeper = new VoterReconciler(Options with { SilenceMs = 1_000, SteadyMs = 0 }, new ConsensusTimes { ElectionMinMs = 2_000, ElectionMaxMs = 3_000, LeaderSilenceMs = 3_000 });
        _store.Apply(Set("/ctl/cal/1", "B"));
        keeper.Begin(0);
        keeper.OnReply(Node("B"), true, 0);
        keeper.OnReply(Node("C"), true, 0);

        Assert.Empty(keeper.Plan(_store.Current, Node("A"), 1_100));
    }

    private void Register(params string[] nodes) => _store.Apply([.. nodes.Select(node => Set($"/ctl/node/{node}/addr", node))]);

    /// <summary>
    /// Advances time. The named nodes answer every heartbeat, and the reconciler's plans are applied immediately.
    /// </summary>
    private void Run(long forMs, params string[] answering)
    {
        for (var end = _nowMs + forMs; _nowMs < end;)
        {
            _nowMs += BeatMs;
            foreach (var node in answering)
            {
                _keeper.OnReply(Node(node), true, _nowMs);
            }

            if (_keeper.IsDue(_nowMs) && _keeper.Plan(_store.Current, Node("A"), _nowMs) is { Count: > 0 } plan)
            {
                Assert.All(_store.Apply(plan), outcome => Assert.Equal(DoozerErrorCode.None, outcome.Error));
            }
        }
    }

    private string Voters() => string.Concat(ControlFiles.VoterSlots(_store.Current).Select(slot => slot.Voter.Value));

    private static NodeId Node(string name) => NodeId.Parse(name);
}
