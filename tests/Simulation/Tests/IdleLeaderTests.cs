using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using static Orleans.Doozer.Simulation.OneNode;

namespace Orleans.Doozer.Simulation;

/// <summary>An idle leader sends heartbeats less often and announces the longer interval.</summary>
public class IdleLeaderTests
{
    private static readonly ConsensusTimes Times = new();
    private readonly OneNode _node = new([Self, A]);

    [Fact]
    public void Leader_Idle_AnnouncesALongerHeartbeatInterval()
    {
        _node.Lead(1_000);
        Answer(_node, 1_000, 9_000);

        var last = _node.SentTo<Heartbeat>(A).TakeLast(5).ToList();
        Assert.All(last, beat => Assert.Equal(Times.RestMs, beat.RestMs));
        Assert.InRange(_node.SentTo<Heartbeat>(A).Count(), 2_000 / Times.HeartbeatMs, (3_000 / Times.HeartbeatMs) + (6_000 / Times.RestMs));
    }

    /// <summary>With a shorter timeout, every node would look unresponsive when the leader plans the voters.</summary>
    [Theory]
    [InlineData(250, 0)]
    [InlineData(449, 0)]
    [InlineData(450, 300)]
    [InlineData(0, 300)]
    public void Leader_Idle_LengthensTheIntervalOnlyWithinTheVoterTimeout(long voterTimeoutMs, long restMs)
    {
        var node = new OneNode([Self, A], voterTimeoutMs: voterTimeoutMs);
        node.Lead(1_000);
        Answer(node, 1_000, 9_000);

        Assert.Equal(restMs, node.SentTo<Heartbeat>(A).Max(beat => beat.RestMs));
    }

    [Fact]
    public void Leader_AFollowerIsUnresponsive_KeepsTheNormalHeartbeatInterval()
    {
        _node.Lead(1_000);
        Answer(_node, 1_000, 5_000);
        _node.Sent.Clear();
        for (var nowMs = 5_000; nowMs < 6_000; nowMs = (int)_node.Replica.NextTickMs(nowMs))
        {
            _node.Tick(nowMs);
        }

        Assert.Equal(0, _node.SentTo<Heartbeat>(A).Last().RestMs);
        Assert.InRange(_node.SentTo<Heartbeat>(A).Count(), (1_000 - (2 * Times.RestMs)) / Times.HeartbeatMs, 1_000 / Times.HeartbeatMs);
    }

    /// <summary>After the write, the followers use the normal election timeout.</summary>
    [Fact]
    public void Leader_WriteAfterIdling_ResumesNormalHeartbeats()
    {
        _node.Lead(1_000);
        Answer(_node, 1_000, 5_000);
        _node.Sent.Clear();
        long? wakeAtMs = null;
        _node.Run(
            effects =>
            {
                _node.Replica.Propose(1, CommandCodec.Encode(new(null, WriteKind.Nop, "/", default, Revision.Clobber)), effects);
                _node.Replica.ProcessPending(5_001, effects);
                wakeAtMs = effects.WakeAtMs;
            },
            5_001);

        Assert.Single(_node.SentTo<Accept>(A));
        Assert.InRange(Assert.NotNull(wakeAtMs), 5_001, 5_001 + Times.HeartbeatMs);
        _node.Tick(5_001 + Times.HeartbeatMs);
        Assert.Equal(0, _node.SentTo<Heartbeat>(A).Last().RestMs);
    }

    /// <summary>This holds for any announced interval.</summary>
    [Theory]
    [InlineData(0, 600)]
    [InlineData(300, 900)]
    [InlineData(long.MaxValue, 900)]
    public void Follower_IdleLeaderIsUnresponsive_TimesOutCorrespondinglyLater(long restMs, long atMostMs)
    {
        _node.Receive(A, new Heartbeat(new(1, A), Slot.Zero, new(1), _node.Hash, 0, RestMs: restMs), 1_000);
        _node.Tick(1_000 + atMostMs - Times.ElectionMaxMs + Times.ElectionMinMs - 1);
        Assert.Empty(_node.SentTo<PreVote>(A));

        _node.Tick(1_000 + atMostMs);
        Assert.Single(_node.SentTo<PreVote>(A));
    }

    /// <summary>A repeated proposal ends a follower's longer timeout, so it would campaign between two idle heartbeats.</summary>
    [Fact]
    public void Leader_FollowersDiskStalls_KeepsTheNormalHeartbeatInterval()
    {
        _node.Lead(1_000);
        var nop = CommandCodec.Encode(new(null, WriteKind.Nop, "/", default, Revision.Clobber));
        _node.Run(effects => _node.Replica.Propose(1, nop, effects));
        Answer(_node, 1_000, 9_000, votes: false);

        Assert.True(_node.Replica.IsLeading);
        Assert.NotEmpty(_node.SentTo<Accept>(A));
        Assert.All(_node.SentTo<Heartbeat>(A), beat => Assert.Equal(0, beat.RestMs));
    }

    private static void Answer(OneNode node, int fromMs, int toMs, bool votes = true)
    {
        for (var nowMs = fromMs; nowMs < toMs; nowMs = (int)node.Replica.NextTickMs(nowMs))
        {
            node.Tick(nowMs);
            node.Receive(A, new AppliedReply(node.Replica.Applied), nowMs);
            foreach (var accept in node.SentTo<Accept>(A).Where(_ => votes).ToList())
            {
                node.Receive(A, new Accepted(accept.Entry.Ballot, accept.Entry.Slot), nowMs);
            }

            node.Receive(A, new HeartbeatReply(node.Replica.Ballot, node.Replica.Applied, node.Replica.Applied, 0), nowMs);
        }
    }
}
