using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using static Orleans.Doozer.Simulation.OneNode;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Tests a voter restarted from a stale copy of its disk while the leader that has its later acknowledgments still leads.
/// </summary>
public class StaleDiskTests
{
    private static readonly Ballot Theirs = new(3, A);

    [Fact]
    public void Leader_VoterConfirmedSlots_RemindsItOfTheLast()
    {
        var node = new OneNode([Self, A, B]);
        node.Lead(1_000);
        node.Run(effects => node.Replica.Propose(1, CommandCodec.Encode(Cal(3, "")), effects), 1_010);
        node.Run(effects => node.Replica.ProcessPending(1_010, effects), 1_010);
        node.Receive(A, new Accepted(node.Replica.Ballot, new(1)), 1_020);
        node.Tick(1_200);

        Assert.Equal(new Slot(1), node.SentTo<Heartbeat>(A).Last().Confirmed);
        Assert.Null(node.SentTo<Heartbeat>(B).Last().Confirmed);
    }

    [Theory]
    [InlineData(2, 0)]      // the promise is missing
    [InlineData(3, 2)]      // the second slot is missing
    public void Voter_AcknowledgedMoreThanItsDiskHas_DoesNotParticipate(long promised, long confirmed) =>
        Assert.Throws<ForgottenVotesException>(() => Hear(Restarted(promised), confirmed));

    [Fact]
    public void Voter_DiskHasAllItAcknowledged_Continues()
    {
        var node = Restarted(3);

        Assert.IsType<HeartbeatReply>(Hear(node, 1));
        Assert.IsType<Accepted>(node.Receive(A, Next()));
    }

    /// <summary>Otherwise the voter would vote on slot 3, which would hide the loss of slot 2.</summary>
    [Fact]
    public void Voter_JustStarted_VotesOnlyAfterItWasReminded()
    {
        var node = Restarted(3);

        Assert.IsType<HeartbeatReply>(node.Receive(A, Next()));
        Assert.Throws<ForgottenVotesException>(() => Hear(node, 2));
    }

    /// <summary>Creates a node whose disk holds one accepted batch and a promise.</summary>
    private static OneNode Restarted(long round) => new(
        [Self, A, B], new(new(round, A), Slot.Zero, Slot.Zero, [new(new(1), new(round, A), BatchCodec.Empty)]));

    private static Message? Hear(OneNode node, long confirmed) =>
        node.Receive(A, new Heartbeat(Theirs, Slot.Zero, new(1), node.Hash, 0, Confirmed: new(confirmed)));

    private static Accept Next() => new(new(new(3), Theirs, BatchCodec.Empty), Slot.Zero);
}
