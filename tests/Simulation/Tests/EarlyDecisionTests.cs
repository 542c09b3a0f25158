using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using static Orleans.Doozer.Simulation.OneNode;

namespace Orleans.Doozer.Simulation;

/// <summary>Tests when a follower decides a slot from its own vote and the leader's.</summary>
public class EarlyDecisionTests
{
    private static readonly Ballot Leader = new(1, A);
    private static readonly Slot First = new(1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Follower_BothVotesAreDurableInEitherOrder_AppliesTheSlot(bool isReportFirst)
    {
        var node = new OneNode([Self, A, B]);
        Propose(node, First);
        Action[] events = [() => Report(node, Leader, First), () => Sync(node)];

        events[isReportFirst ? 0 : 1]();
        Assert.Equal(Slot.Zero, node.Replica.Applied);
        events[isReportFirst ? 1 : 0]();

        Assert.Equal((First, First), (node.Replica.Applied, node.Replica.DecidedEarly));
    }

    [Fact]
    public void Follower_AmongFiveVoters_WaitsForTheAnnouncement()
    {
        var node = new OneNode([Self, A, B, NodeId.Parse("C"), NodeId.Parse("D")]);
        Propose(node, First);
        Sync(node);

        Report(node, Leader, First);

        Assert.Equal(Slot.Zero, node.Replica.Applied);
    }

    [Fact]
    public void Follower_ReportOfAnotherBallot_DecidesNothing()
    {
        var node = new OneNode([Self, A, B]);
        Propose(node, First);
        Sync(node);

        Report(node, new(2, B), First);

        Assert.Equal(Slot.Zero, node.Replica.Applied);
    }

    [Fact]
    public void Follower_EarlierSlotArrivesAfterTheSync_DoesNotCountItsVote()
    {
        var node = new OneNode([Self, A, B]);
        Propose(node, First.Next);
        Sync(node);
        Propose(node, First);

        Report(node, Leader, First.Next);

        Assert.Equal(Slot.Zero, node.Replica.Applied);
    }

    [Fact]
    public void Follower_AheadOfALeaderWithAnotherHash_Stops()
    {
        var node = new OneNode([Self, A, B]);
        Propose(node, First);
        Sync(node);
        Report(node, Leader, First);

        Assert.Throws<InvariantViolationException>(() => node.Receive(A, new Heartbeat(Leader, Slot.Zero, First, ~node.Hash, 0)));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(0, false)]
    public void Leader_ForwardedWrite_IsReportedAfterItsSyncOnASlowLink(long roundTripMs, bool isReported)
    {
        var node = new OneNode([Self, A, B], slots: 1);
        node.Lead(1_000);
        MeasureRoundTrip(node, 1_100, roundTripMs);

        var command = CommandCodec.Encode(new(null, WriteKind.Set, "/a", default, Revision.Clobber));
        node.Run(
            effects =>
            {
                node.Replica.Propose(1, command, effects, origin: A);
                node.Replica.ProcessPending(1_110, effects);
            },
            1_110,
            ownVotes: false);
        var accept = Assert.Single(node.SentTo<Accept>(A));
        Assert.Empty(node.SentTo<Heartbeat>(A));
        node.Receive(Self, new Accepted(accept.Entry.Ballot, accept.Entry.Slot), 1_111);

        Assert.Equal(isReported, accept.IsReported);
        Assert.Equal(isReported ? [accept.Entry.Slot] : [], node.SentTo<Heartbeat>(A).Select(report => report.VotedTo));
        Assert.Empty(node.SentTo<Heartbeat>(B));
    }

    private static void MeasureRoundTrip(OneNode node, long nowMs, long roundTripMs)
    {
        var host = new RecordingHost();
        var driver = new ReplicaDriver(Self, node.Replica, host);
        node.Replica.Tick(nowMs, driver.Effects);
        driver.Finish(nowMs);
        var heartbeat = host.Sent.Single(sent => sent.To == A);
        var reply = new HeartbeatReply(node.Replica.Ballot, Slot.Zero, Slot.Zero, Round: 0);
        node.Replica.Flow.OnReply(heartbeat, reply, nowMs + roundTripMs);
    }

    private static void Propose(OneNode node, Slot slot) =>
        node.Receive(A, new Accept(new(slot, Leader, BatchCodec.Empty), Slot.Zero, IsReported: true));

    private static void Report(OneNode node, Ballot ballot, Slot slot) =>
        node.Receive(ballot.Node, new Heartbeat(ballot, Slot.Zero, First, node.Hash, Round: 0, VotedTo: slot));

    private static void Sync(OneNode node) => node.OwnVotes.ToList().ForEach(vote => node.Receive(Self, vote));

    /// <summary>Keeps the messages of a step, as flow control numbered them.</summary>
    private sealed class RecordingHost : IReplicaEffects
    {
        public List<Outgoing> Sent { get; } = [];

        public void Send(List<Outgoing> messages) => Sent.AddRange(messages);

        public void Append(List<JournalWrite> writes, List<PendingReply> replies) => Assert.Empty(writes);

        public void Reply(PendingReply reply) => throw new NotSupportedException();

        public void Complete(CommandCompletion completion) => throw new NotSupportedException();

        public void CompleteLease(LeaseAnswer answer) => throw new NotSupportedException();

        public void CompleteRead(long reader) => throw new NotSupportedException();

        public void FetchSnapshot(NodeId source) => throw new NotSupportedException();

        public void SaveSnapshot(CapturedState state, IReadOnlyList<ConfigurationChange> configurations) =>
            throw new NotSupportedException();

        public void WakeAt(long atMs) => throw new NotSupportedException();
    }
}
