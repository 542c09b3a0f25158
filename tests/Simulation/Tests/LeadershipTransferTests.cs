using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using static Orleans.Doozer.Simulation.OneNode;

namespace Orleans.Doozer.Simulation;

public sealed class LeadershipTransferTests
{
    private static readonly Ballot BallotOfA = new(1, A);
    private readonly OneNode _node =
        new([Self, A, B], placement: ClusterPlacement.Create(new PrefersB(), ["default"]));
    private long _nowMs = 1_000;

    [Fact]
    public void Leader_SuccessorDoesNotTakeOver_ResumesWithTheWaitingWriteAndBacksOff()
    {
        _node.Lead(_nowMs);
        _node.Receive(A, new AppliedReply(Slot.Zero), _nowMs);
        RunLeader(until: () => _node.Replica.Successor == B);
        var (ballot, offeredMs) = (_node.Replica.Ballot, _nowMs);
        Assert.True(_node.SentTo<Heartbeat>(B).Last().OffersLeadership);
        Assert.DoesNotContain(_node.SentTo<Heartbeat>(A), heartbeat => heartbeat.OffersLeadership);
        Assert.Equal((true, false), (Grants(B, ballot), Grants(A, ballot)));

        var write = CommandCodec.Encode(new(null, WriteKind.Set, "/x", default, Revision.Clobber));
        _node.Run(effects => _node.Replica.Propose(1, write, effects), _nowMs);
        RunLeader(until: () => _node.SentTo<Accept>(A).Any());

        Assert.InRange(_nowMs - offeredMs, 600, 650);
        Assert.Equal(ballot, _node.SentTo<Accept>(A).Single().Entry.Ballot);
        Assert.False(Grants(B, ballot));

        _node.Receive(A, new Accepted(ballot, new(1)), _nowMs);
        RunLeader(until: () => _node.Replica.Successor == B);
        Assert.InRange(_nowMs - offeredMs, 3_000, 3_500);
    }

    [Fact]
    public void Successor_MajorityGrants_DrawsABallotAlthoughOffersKeepArriving()
    {
        Offer(decidedTo: 0);
        var preVote = _node.SentTo<PreVote>(B).Single();
        Offer(decidedTo: 0);
        Assert.Empty(_node.SentTo<Prepare>(B));

        _node.Receive(B, new PreVoteReply(preVote.Round, true, BallotOfA), _nowMs);

        Assert.Single(_node.SentTo<Prepare>(B));
    }

    [Fact]
    public void Successor_LeaderHasResumed_IgnoresALateGrant()
    {
        Offer(decidedTo: 0);
        _node.Receive(A, new Heartbeat(BallotOfA, Slot.Zero, new(1), _node.Hash, 0), _nowMs);

        _node.Receive(B, new PreVoteReply(_node.SentTo<PreVote>(B).Single().Round, true, BallotOfA), _nowMs);

        Assert.Empty(_node.SentTo<Prepare>(B));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(0, false)]
    public void Successor_IsBehindOrMayNotLead_IgnoresTheOffer(long decidedTo, bool mayLead)
    {
        _node.Replica.MayLead = mayLead;

        Offer(decidedTo);

        Assert.Empty(_node.SentTo<PreVote>(B));
    }

    [Fact]
    public void Follower_HearsItsLeader_GrantsOnlyToThatLeadersSuccessor()
    {
        _node.Receive(A, new Heartbeat(BallotOfA, Slot.Zero, new(1), _node.Hash, 0), _nowMs);

        Assert.Equal((true, false, false), (Grants(B, BallotOfA), Grants(B, new(1, B)), Grants(B, Ballot.Zero)));
    }

    private void Offer(long decidedTo) =>
        _node.Receive(A, new Heartbeat(BallotOfA, new(decidedTo), new(1), _node.Hash, 0, OffersLeadership: true), _nowMs);

    private bool Grants(NodeId candidate, Ballot offeredBy) =>
        Assert.IsType<PreVoteReply>(_node.Receive(candidate, new PreVote(1, _node.Replica.Applied, offeredBy), _nowMs)).Granted;

    private void RunLeader(Func<bool> until)
    {
        while (!until())
        {
            Assert.InRange(_nowMs += 25, 0, 20_000);
            var reply = new HeartbeatReply(_node.Replica.Ballot, _node.Replica.Applied, Slot.Zero, 0);
            _node.Receive(A, reply, _nowMs);
            _node.Receive(B, reply, _nowMs);
            _node.Tick(_nowMs);
        }
    }

    private sealed class PrefersB : IQuorumPlacementPolicy
    {
        public string Name => "prefers-b";

        public IReadOnlyList<StorePlacement> Place(PlacementRequest request) => [new([Self, A, B], B)];
    }
}
