using Orleans.Doozer.Consensus;
using static Orleans.Doozer.Simulation.OneNode;

namespace Orleans.Doozer.Simulation;

/// <summary>The leader's process has ended, or seems to.</summary>
public class LeaderEndedTests
{
    private readonly OneNode _node = new([Self, A, B]);
    private readonly OneNode _young = new([Self, A, B]);

    public LeaderEndedTests()
    {
        HearLeader(-9_000);
        HearLeader(1_000);
    }

    [Fact]
    public void Follower_LeaderEnded_AsksAtOnceAndAgainUntilOthersMissItToo()
    {
        _node.Run(effects => _node.Replica.OnPeerExited(A, 1_005, effects), 1_005);
        for (var nowMs = 1_005; nowMs < 1_035; nowMs++)
        {
            _node.Tick(nowMs);
            foreach (var asked in _node.SentTo<PreVote>(B).ToList())
            {
                _node.Receive(B, new PreVoteReply(asked.Round, false, Ballot.Zero), nowMs);
            }
        }

        Assert.InRange(_node.SentTo<PreVote>(B).Count(), 3, 7);
        Assert.Equal(A, _node.Replica.Leader);
        Assert.Empty(_node.SentTo<Prepare>(B));

        _node.Receive(B, new PreVoteReply(_node.SentTo<PreVote>(B).Last().Round, true, Ballot.Zero), 1_035);

        Assert.Single(_node.SentTo<Prepare>(B));
        Assert.True(_node.Replica.Leader.IsNone);
    }

    /// <summary>Its first calls take longest: writes would wait for them.</summary>
    [Fact]
    public void Follower_HasJustStartedWhenTheLeaderEnds_LetsTheOtherGoFirst()
    {
        HearLeader(1_000, _young);
        _young.Run(effects => _young.Replica.OnPeerExited(A, 1_005, effects), 1_005);
        _young.Tick(1_040);
        Assert.Empty(_young.SentTo<PreVote>(B));

        _young.Tick(1_050);
        Assert.Single(_young.SentTo<PreVote>(B));
    }

    [Fact]
    public void Follower_LeaderSeemedToHaveEndedAndIsHeard_FollowsAsBefore()
    {
        _node.Run(effects => _node.Replica.OnPeerExited(A, 1_005, effects), 1_005);
        _node.Tick(1_015);
        var asked = _node.SentTo<PreVote>(B).Single();
        HearLeader(1_016);
        _node.Receive(B, new PreVoteReply(asked.Round, true, Ballot.Zero), 1_017);
        _node.Tick(1_200);

        Assert.Equal(A, _node.Replica.Leader);
        Assert.Single(_node.SentTo<PreVote>(B));
        Assert.Empty(_node.SentTo<Prepare>(B));
        Assert.False(Assert.IsType<PreVoteReply>(_node.Receive(B, new PreVote(1, Slot.Zero), 1_200)).Granted);
    }

    /// <summary>If each voted for the other, both would draw a ballot, and the first to lead would be unseated at once.</summary>
    [Theory]
    [InlineData(0, 1_015, false)]       // SELF comes after B
    [InlineData(1, 1_015, true)]        // it has applied more
    [InlineData(0, 1_400, true)]        // SELF had its time
    public void Candidates_AskEachOther_OneGivesWay(long applied, long nowMs, bool givesWay)
    {
        _node.Run(effects => _node.Replica.OnPeerExited(A, 1_005, effects), 1_005);
        _node.Tick(1_014);
        Assert.Single(_node.SentTo<PreVote>(B));

        Assert.Equal(givesWay, Assert.IsType<PreVoteReply>(_node.Receive(B, new PreVote(1, new(applied)), nowMs)).Granted);
    }

    /// <summary>Who drew the higher ballot may not lead under it.</summary>
    [Fact]
    public void Candidate_IsRejected_AsksAgainSoon()
    {
        _node.Run(effects => _node.Replica.OnPeerExited(A, 1_005, effects), 1_005);
        _node.Tick(1_014);
        _node.Receive(B, new PreVoteReply(_node.SentTo<PreVote>(B).Last().Round, true, Ballot.Zero), 1_015);
        _node.Receive(B, new Rejected(_node.SentTo<Prepare>(B).Last().Ballot, new(9, B)), 1_016);
        _node.Sent.Clear();
        _node.Tick(1_026);

        Assert.Single(_node.SentTo<PreVote>(B));
    }

    [Fact]
    public void Follower_AnotherNodeEnded_FollowsAsBefore()
    {
        _node.Run(effects => _node.Replica.OnPeerExited(B, 1_005, effects), 1_005);
        _node.Tick(1_100);

        Assert.Empty(_node.SentTo<PreVote>(A));
    }

    [Fact]
    public void Cluster_LeaderEnded_AnotherLeadsLongBeforeItsSilenceWouldTell()
    {
        for (var seed = 1UL; seed <= 50; seed++)
        {
            var world = Start(seed);
            var leader = world.Nodes.Single(node => node.Replica!.IsLeading);
            leader.Crash();
            var endedUs = world.Queue.NowUs;
            foreach (var (node, afterUs) in world.Nodes.Where(node => node != leader).Zip((long[])[300, 2_000]))
            {
                node.RunLater(afterUs, () => node.HearEnd(leader));
            }

            RequireLeader(world, endedUs);
        }
    }

    /// <summary>It votes on until it has stopped, and could give its vote to both others.</summary>
    [Fact]
    public void Cluster_LeaderGoes_AnotherLeadsLongBeforeItsSilenceWouldTell()
    {
        for (var seed = 1UL; seed <= 100; seed++)
        {
            var world = Start(seed);
            LeaveLead(world);
            RequireLeader(world, world.Queue.NowUs);
        }
    }

    /// <summary>Who gave the lead up grants the others their pre-votes. If it granted both, the second would unseat the first.</summary>
    [Fact]
    public void Cluster_LeaderGoes_OnlyOneOtherLeads()
    {
        for (var seed = 1UL; seed <= 2000; seed++)
        {
            var world = Start(seed, syncMaxUs: 30_000);
            LeaveLead(world);
            var ballots = new HashSet<Ballot>();
            for (var end = world.Queue.NowUs + 300_000; world.Queue.NowUs < end; world.Queue.RunUntil(world.Queue.NowUs + 200))
            {
                ballots.UnionWith(world.Nodes.Where(node => node.Replica!.IsLeading).Select(node => node.Replica!.Ballot));
            }

            Assert.True(ballots.Count == 1, $"seed {seed}: {string.Join(", ", ballots)}");
        }
    }

    [Fact]
    public void Cluster_OneFollowerThinksByMistakeThatTheLeaderEnded_TheLeaderLeadsOn()
    {
        for (var seed = 1UL; seed <= 50; seed++)
        {
            var world = Start(seed);
            var leader = world.Nodes.Single(node => node.Replica!.IsLeading);
            var ballot = leader.Replica!.Ballot;
            var mistaken = world.Nodes.First(node => node != leader);
            for (var times = 0; times < 20; times++)
            {
                mistaken.HearEnd(leader);
                world.Queue.RunUntil(world.Queue.NowUs + 37_000);
                Assert.Equal(leader.Id, mistaken.Replica!.Leader);
            }

            Assert.Equal((true, ballot), (leader.Replica!.IsLeading, leader.Replica.Ballot));
        }
    }

    private static World Start(ulong seed, int syncMaxUs = 3_000)
    {
        var world = new World(seed, Sabotage.None, false, new SimOptions
        {
            InitialVoters = 3,
            DelayMinUs = 100,
            DelayMaxUs = 1_000,
            SyncMinUs = 300,
            SyncMaxUs = syncMaxUs,
            Alpha = 64,
            History = 100,
            Requests = 1000,
            SnapshotSlots = 100,
            PipelinedBatches = 3,
            BatchCommands = 4096,
            CandidateLagSlots = 1024,
        });
        world.Network.BeCalm();
        world.Queue.RunUntil(3_000_000);
        return world;
    }

    private static void LeaveLead(World world)
    {
        world.Nodes.Single(node => node.Replica!.IsLeading).MayLead = false;
        while (world.Nodes.Exists(node => node.Replica!.IsLeading))
        {
            world.Queue.RunUntil(world.Queue.NowUs + 100);
        }
    }

    /// <summary>Somebody leads soon, and is not unseated at once.</summary>
    private static void RequireLeader(World world, long fromUs)
    {
        var leader = (Ballot.Zero, SinceUs: 0L);
        while (leader.Item1 == Ballot.Zero || world.Queue.NowUs - leader.SinceUs < 50_000)
        {
            world.Queue.RunUntil(world.Queue.NowUs + 1_000);
            var ballot = world.Nodes.Find(node => node.Replica is { IsLeading: true })?.Replica!.Ballot ?? Ballot.Zero;
            leader = ballot == leader.Item1 ? leader : (ballot, world.Queue.NowUs);
            Assert.True(leader.SinceUs - fromUs <= 80_000, $"seed {world.Seed}: {ballot} leads after {(leader.SinceUs - fromUs) / 1000} ms");
        }
    }

    private void HearLeader(long nowMs, OneNode? node = null) => (node ?? _node).Receive(A, new Heartbeat(new(1, A), Slot.Zero, new(1), _node.Hash, 0), nowMs);
}
