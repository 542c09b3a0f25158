using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using static Orleans.Doozer.Simulation.OneNode;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Tests which followers get the leader's vote report because of their watches, and which get the announcement.
/// </summary>
public class WatchedFollowerTests
{
    private const long StartMs = 1_010;
    private const long LateMs = StartMs + 3;
    private static readonly NodeId C = NodeId.Parse("C");
    private OneNode _node = new([Self, A, B], slots: 1);
    private Func<HeartbeatReply, HeartbeatReply?> _alterReply = reply => reply;
    private long _nowMs = StartMs;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Follower_AnswersAHeartbeat_ReportsWhetherItHasWatches(bool hasWatches)
    {
        _node.Replica.HasWatches = hasWatches;

        var reply = _node.Receive(A, new Heartbeat(new(1, A), new(1), new(1), _node.Hash, Round: 0));

        Assert.Equal(hasWatches, Assert.IsType<HeartbeatReply>(reply).HasWatches);
    }

    [Theory]
    [InlineData("nothing", 2)]
    [InlineData("the report", 0)]
    [InlineData("the marked Accept", 0)]
    [InlineData("an earlier slot", 0)]
    public void Follower_HasMissedAMessage_DoesNotConfirmThatItDecides(string missed, long decidesTo)
    {
        var ballot = new Ballot(1, A);
        var slot = new Slot(missed == "an earlier slot" ? 3 : 2);
        _node.Receive(A, new Accept(new(slot, ballot, BatchCodec.Empty), new(1), IsReported: missed != "the marked Accept"));
        var heartbeat = new Heartbeat(ballot, new(1), new(1), _node.Hash, 0, VotedTo: missed == "the report" ? Slot.Zero : slot);

        var reply = _node.Receive(A, heartbeat);

        Assert.Equal(new Slot(decidesTo), Assert.IsType<HeartbeatReply>(reply).DecidesTo);
    }

    [Fact]
    public void Leader_NoFollowerHasWatches_OnlyAnnounces()
    {
        Lead();

        Write(Self, A, B);

        Assert.Equal(("announcement", "announcement"), (SentBy(LateMs, A), SentBy(LateMs, B)));
    }

    [Fact]
    public void Leader_OneFollowerHasWatches_ReportsToItAndAnnouncesToTheOtherAtOnce()
    {
        Lead(watched: [A]);

        Write(Self, A);

        Assert.Equal(("report", "announcement"), (SentBy(StartMs, A), SentBy(StartMs, B)));
        Assert.Equal(("report", "announcement"), (SentBy(LateMs, A), SentBy(LateMs, B)));
    }

    [Fact]
    public void Leader_BothFollowersVoteInTime_AnnouncesNothing()
    {
        Lead(watched: [A, B]);

        Write(Self, A, B);

        Assert.Equal(("report", "report"), (SentBy(LateMs, A), SentBy(LateMs, B)));
    }

    [Fact]
    public void Leader_VoteOfAWatchedFollowerIsLate_WakesToAnnounceToItOnce()
    {
        Lead(watched: [B]);
        Write(Self, A);
        var effects = new Effects();

        _node.Replica.ProcessPending(LateMs - 1, effects);

        Assert.Empty(effects.Messages);
        Assert.Equal(LateMs, effects.WakeAtMs);
        Assert.Equal("report announcement", SentBy(LateMs, B));
        Assert.Equal(("announcement", "report announcement"), (SentBy(LateMs + 1, A), SentBy(LateMs + 1, B)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Leader_FollowerVotesButDoesNotConfirmThatItDecides_AnnouncesToIt(bool replies)
    {
        Lead(watched: [A]);
        _alterReply = reply => replies ? reply with { DecidesTo = Slot.Zero } : null;

        Write(Self, A);

        Assert.Equal("report announcement", SentBy(LateMs, A));
    }

    [Fact]
    public void Leader_FollowersDecideBeforeItsOwnSync_AnnouncesInsteadOfReporting()
    {
        Lead(watched: [A, B]);

        Write(A, B, Self);

        Assert.Equal(("announcement", "announcement"), (SentBy(StartMs, A), SentBy(StartMs, B)));
    }

    [Fact]
    public void Leader_WatchesHaveEnded_AnnouncesAgain()
    {
        Lead(watched: [A]);
        ReplyToHeartbeat(A, hasWatches: false);

        Write(Self, A);

        Assert.Equal("announcement", SentBy(StartMs, A));
    }

    [Fact]
    public void Leader_WatchedFollowerIsSilent_ReportsOnlyToTheOther()
    {
        Lead(watched: [A, B]);
        Write(Self, A);
        _nowMs += 10;

        Write(Self, A);

        Assert.Equal([true, true], _node.SentTo<Accept>(A).Select(accept => accept.IsReported));
        Assert.Equal([true, false], _node.SentTo<Accept>(B).Select(accept => accept.IsReported));
    }

    [Fact]
    public void Leader_WritesFollowEachOther_ReportsOnlyTheFirst()
    {
        Lead(watched: [A]);

        Write(Self, A);
        Write(Self, A);

        Assert.Equal([true, false], _node.SentTo<Accept>(A).Select(accept => accept.IsReported));
        Assert.Equal("report announcement", SentBy(LateMs, A));
    }

    [Fact]
    public void Leader_FiveVoters_OnlyAnnounces()
    {
        _node = new([Self, A, B, C, NodeId.Parse("D")], slots: 1);
        Lead(watched: [A], supporters: [A, B]);

        Write(Self, A, B);

        Assert.Equal("announcement", SentBy(StartMs, A));
    }

    [Fact]
    public void Leader_NonVoterHasWatches_AnnouncesToIt()
    {
        _node = new([Self, A, B], slots: 1, others: [C]);
        _node.Receive(A, new Fetched([Entry(ControlFiles.RecordFormat(C))], new(2), false, NodeId.None, Ballot.Zero));
        Lead(watched: [A, C]);

        Write(Self, A);

        Assert.Equal(("report", "announcement"), (SentBy(StartMs, A), SentBy(StartMs, C)));

        static AcceptedEntry Entry(Command command) => new(new(2), new(1, A), Batch(command));
    }

    private void Lead(NodeId[]? watched = null, NodeId[]? supporters = null)
    {
        _node.Lead(1_000, supporters);
        Array.ForEach(watched ?? [], follower => ReplyToHeartbeat(follower, hasWatches: true));
        _node.Sent.Clear();
    }

    private void ReplyToHeartbeat(NodeId follower, bool hasWatches)
    {
        var applied = _node.Replica.Applied;
        _node.Receive(follower, new HeartbeatReply(_node.Replica.Ballot, applied, applied, 0) { HasWatches = hasWatches }, 1_000);
    }

    /// <summary>Proposes a write, and delivers the given votes in order, each after the reply to a report.</summary>
    private void Write(params NodeId[] votes)
    {
        var slot = _node.Replica.Applied.Next;
        var command = CommandCodec.Encode(new(null, WriteKind.Set, "/a", default, Revision.Clobber));
        _node.Run(
            effects =>
            {
                _node.Replica.Propose(slot.Value, command, effects);
                _node.Replica.ProcessPending(_nowMs, effects);
            },
            _nowMs,
            ownVotes: false);
        var reply = new HeartbeatReply(_node.Replica.Ballot, _node.Replica.Applied, slot, 0)
        {
            HasWatches = true,
            DecidesTo = slot,
        };
        foreach (var voter in votes)
        {
            var hasReport = _node.SentTo<Heartbeat>(voter).Any(sent => sent.VotedTo == slot);
            if (hasReport && _alterReply(reply) is { } altered)
            {
                _node.Receive(voter, altered, _nowMs);
            }

            _node.Receive(voter, new Accepted(_node.Replica.Ballot, slot), _nowMs);
        }

        Assert.Equal(slot, _node.Replica.Applied);
    }

    /// <summary>Names the heartbeats that a follower has been sent up to a time.</summary>
    private string SentBy(long nowMs, NodeId follower)
    {
        _node.Run(effects => _node.Replica.ProcessPending(nowMs, effects), nowMs);
        var kinds = _node.SentTo<Heartbeat>(follower).Select(sent => sent.VotedTo == Slot.Zero ? "announcement" : "report");
        return string.Join(' ', kinds);
    }
}
