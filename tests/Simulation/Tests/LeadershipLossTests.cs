using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using static Orleans.Doozer.Simulation.OneNode;

namespace Orleans.Doozer.Simulation;

/// <summary>Tests a leader that loses leadership with a batch in flight and is then reelected.</summary>
public class LeadershipLossTests
{
    private readonly OneNode _node = new([Self, A]);

    /// <summary>
    /// A small batch waits while a large one is in flight. Only applying the slot settles the large batch: it may have been
    /// decided under another leader, so that no vote for it arrives here. If it still counted as in flight, the next write would
    /// wait forever.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Leader_ReelectedAfterABatchInFlight_ProposesAWriteImmediately(bool isDecidedByOthers)
    {
        _node.Lead(1_000);
        Propose(1_010, 1, 2, 3, 4, 5, 6, 7, 8);
        _node.Receive(A, new AppliedReply(Slot.Zero), 1_010);
        var batch = _node.SentTo<Accept>(A).Single();
        var other = new Ballot(batch.Entry.Ballot.Round + 1, A);
        _node.Receive(A, new Prepare(other, new(1)), 1_020);
        Assert.False(_node.Replica.IsLeading);
        if (isDecidedByOthers)
        {
            _node.Receive(A, new Accept(batch.Entry with { Ballot = other }, new(1)), 1_030);
            Assert.Equal(new Slot(1), _node.Replica.Applied);
        }

        _node.Lead(3_000);
        if (!isDecidedByOthers)
        {
            Propose(3_005);
            _node.Receive(A, new AppliedReply(Slot.Zero), 3_005);

            // The leader cannot know that it found every proposal, so it also fills the slots that may hold others.
            for (var slot = 1; slot <= 1 + Alpha; slot++)
            {
                _node.Receive(A, new Accepted(_node.Replica.Ballot, new(slot)), 3_010);
            }

            Assert.Equal(new Slot(1 + Alpha), _node.Replica.Applied);
        }

        _node.Sent.Clear();
        var next = _node.Replica.Applied.Next;
        Propose(3_100, 9);

        Assert.Equal(next, _node.SentTo<Accept>(A).Single().Entry.Slot);
    }

    /// <summary>An operator removes a healthy voter while another voter is down.</summary>
    [Fact]
    public void Leader_NewVotersWouldLackALiveQuorum_RejectsTheChange()
    {
        var node = new OneNode([Self, A, B]);
        node.Lead(1_000);
        for (var nowMs = 1_075; nowMs <= 3_000; nowMs += 75)
        {
            node.Tick(nowMs);
            node.Receive(A, new HeartbeatReply(node.Replica.Ballot, Slot.Zero, Slot.Zero, 0), nowMs);
        }

        Assert.Equal(CommandStatus.LosesQuorum, Propose(Cal(1, "")));     // SELF and B are left, and B is silent
        Assert.Null(Propose(Cal(2, "")));                               // SELF and A are left

        CommandStatus? Propose(Command command)
        {
            CommandStatus? fate = null;
            node.Run(
                effects =>
                {
                    node.Replica.Propose(1, CommandCodec.Encode(command), effects);
                    fate = effects.Completions.Count > 0 ? effects.Completions[^1].Status : null;
                },
                3_000);
            return fate;
        }
    }

    /// <summary>The node is stopping, or its disk is full.</summary>
    [Fact]
    public void Leader_NoLongerEligible_AnnouncesItAtTheNextTick()
    {
        _node.Lead(1_000);
        _node.Replica.MayLead = false;

        _node.Tick(1_015);

        Assert.False(_node.Replica.IsLeading);
        Assert.True(_node.SentTo<Heartbeat>(A).Last().IsLast);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Follower_LeaderResigned_StartsAnElectionWithinAHeartbeat(bool isLast)
    {
        var times = new ConsensusTimes();
        _node.Receive(A, new Heartbeat(new(1, A), Slot.Zero, new(1), _node.Hash, 0, isLast), 1_000);

        _node.Tick(1_000 + times.HeartbeatMs);

        Assert.Equal(isLast, _node.SentTo<PreVote>(A).Any());
    }

    /// <summary>
    /// Messages can be reordered. A follower that treated a late one as a heartbeat would deny its vote to the others for a full
    /// election timeout.
    /// </summary>
    [Fact]
    public void Follower_LateMessageFromAResignedLeader_StillStartsAnElection()
    {
        _node.Receive(A, new Heartbeat(new(1, A), Slot.Zero, new(1), _node.Hash, 0, IsLast: true), 1_000);
        var reply = _node.Receive(A, new Accept(new(new(1), new(1, A), BatchCodec.Empty), Slot.Zero), 1_001);
        _node.Tick(1_050);

        Assert.IsType<Accepted>(reply);
        Assert.True(_node.Replica.Leader.IsNone);
        Assert.Single(_node.SentTo<PreVote>(A));
    }

    private void Propose(long nowMs, params long[] tokens)
    {
        foreach (var token in tokens)
        {
            var command = CommandCodec.Encode(new(null, WriteKind.Nop, "/", default, Revision.Clobber));
            _node.Run(effects => _node.Replica.Propose(token, command, effects), nowMs);
        }

        _node.Run(effects => _node.Replica.ProcessPending(nowMs, effects), nowMs);
    }
}
