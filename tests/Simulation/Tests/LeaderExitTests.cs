using Orleans.Doozer.Consensus;
using Orleans.Doozer.Testing;
using static Orleans.Doozer.Simulation.OneNode;

namespace Orleans.Doozer.Simulation;

/// <summary>Tests a real or suspected exit of the leader's process.</summary>
public class LeaderExitTests
{
    private readonly OneNode _node = new([Self, A, B]);
    private readonly OneNode _young = new([Self, A, B]);

    public LeaderExitTests()
    {
        HearLeader(-9_000);
        HearLeader(1_000);
    }

    [Fact]
    public void Follower_LeaderExited_RequestsPreVotesUntilPeersNoticeToo()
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

    /// <summary>A node's first calls are its slowest, and writes would wait for them.</summary>
    [Fact]
    public void Follower_JustStartedWhenTheLeaderExits_LetsItsPeerCampaignFirst()
    {
        HearLeader(1_000, _young);
        _young.Run(effects => _young.Replica.OnPeerExited(A, 1_005, effects), 1_005);
        _young.Tick(1_040);
        Assert.Empty(_young.SentTo<PreVote>(B));

        _young.Tick(1_050);
        Assert.Single(_young.SentTo<PreVote>(B));
    }

    [Fact]
    public void Follower_SuspectedLeaderResponds_KeepsFollowing()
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

    /// <summary>
    /// If each voted for the other, both would start a ballot and the first leader would be deposed immediately.
    /// </summary>
    [Theory]
    [InlineData(0, 1_015, false)]       // SELF comes after B
    [InlineData(1, 1_015, true)]        // it has applied more
    [InlineData(0, 1_400, true)]        // SELF's turn has expired
    public void Candidates_CampaignConcurrently_OneYields(long applied, long nowMs, bool givesWay)
    {
        _node.Run(effects => _node.Replica.OnPeerExited(A, 1_005, effects), 1_005);
        _node.Tick(1_014);
        Assert.Single(_node.SentTo<PreVote>(B));

        Assert.Equal(givesWay, Assert.IsType<PreVoteReply>(_node.Receive(B, new PreVote(1, new(applied)), nowMs)).Granted);
    }

    /// <summary>The node that chose the higher ballot may be unable to lead with it.</summary>
    [Fact]
    public void Candidate_IsRejected_RetriesSoon()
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
    public void Follower_AnotherNodeExited_KeepsFollowing()
    {
        _node.Run(effects => _node.Replica.OnPeerExited(B, 1_005, effects), 1_005);
        _node.Tick(1_100);

        Assert.Empty(_node.SentTo<PreVote>(A));
    }

    [Fact]
    public void Cluster_LeaderExited_FailsOverWellBeforeTheElectionTimeout()
    {
        for (var seed = 1UL; seed <= 50; seed++)
        {
            var world = Start(seed);
            var leader = world.Nodes.Single(node => node.Replica!.IsLeading);
            leader.Crash();
            var endedUs = world.Queue.NowUs;
            foreach (var (node, afterUs) in world.Nodes.Where(node => node != leader).Zip((long[])[300, 2_000]))
            {
                node.RunLater(afterUs, () => node.NotifyPeerExit(leader));
            }

            RequireLeader(world, endedUs);
        }
    }

    /// <summary>The old leader votes until it has stopped, and could vote for both other nodes.</summary>
    [Fact]
    public void Cluster_LeaderResigns_FailsOverWellBeforeTheElectionTimeout()
    {
        for (var seed = 1UL; seed <= 100; seed++)
        {
            var world = Start(seed);
            LeaveLead(world);
            RequireLeader(world, world.Queue.NowUs);
        }
    }

    /// <summary>
    /// A leader that stepped down grants pre-votes. If it granted both, the second candidate would depose the first.
    /// </summary>
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Cluster_LeaderResigns_ElectsOnlyOneSuccessor()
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

            Assert.True(ballots.Count == 1, $"seed {seed}: expected one new leader, but found [{string.Join(", ", ballots)}]");
        }
    }

    [Fact]
    public void Cluster_OneFollowerWronglySuspectsTheLeader_KeepsItsLeader()
    {
        for (var seed = 1UL; seed <= 50; seed++)
        {
            var world = Start(seed);
            var leader = world.Nodes.Single(node => node.Replica!.IsLeading);
            var ballot = leader.Replica!.Ballot;
            var mistaken = world.Nodes.First(node => node != leader);
            for (var times = 0; times < 20; times++)
            {
                mistaken.NotifyPeerExit(leader);
                world.Queue.RunUntil(world.Queue.NowUs + 37_000);
                Assert.Equal(leader.Id, mistaken.Replica!.Leader);
            }

            Assert.Equal((true, ballot), (leader.Replica!.IsLeading, leader.Replica.Ballot));
        }
    }

    private static World Start(ulong seed, int syncMaxUs = 3_000)
    {
        var world = new World(seed, InjectedBug.None, false, new SimOptions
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

    /// <summary>Checks that a leader is elected soon and is not deposed immediately.</summary>
    private static void RequireLeader(World world, long fromUs)
    {
        var leader = (Ballot.Zero, SinceUs: 0L);
        while (leader.Item1 == Ballot.Zero || world.Queue.NowUs - leader.SinceUs < 50_000)
        {
            world.Queue.RunUntil(world.Queue.NowUs + 1_000);
            var ballot = world.Nodes.Find(node => node.Replica is { IsLeading: true })?.Replica!.Ballot ?? Ballot.Zero;
            leader = ballot == leader.Item1 ? leader : (ballot, world.Queue.NowUs);
            Assert.True(
                leader.SinceUs - fromUs <= 80_000,
                $"seed {world.Seed}: {ballot} became leader only after {(leader.SinceUs - fromUs) / 1000} ms");
        }
    }

    private void HearLeader(long nowMs, OneNode? node = null) => (node ?? _node).Receive(A, new Heartbeat(new(1, A), Slot.Zero, new(1), _node.Hash, 0), nowMs);
}
