using static Orleans.Doozer.Consensus.Tests.Paxos;

namespace Orleans.Doozer.Consensus.Tests;

public class ValueTests
{
    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 2)]
    [InlineData(3, 2)]
    public void SlotsAndBallots_Compared_AreOrderedAsTheirNumbers(long left, long right)
    {
        bool[] expected = [left < right, left <= right, left >= right, left > right];
        Slot[] slots = [new(left), new(right)];
        Ballot[] ballots = [new(left, A), new(right, A)];

        Assert.Equal(expected, new[] { slots[0] < slots[1], slots[0] <= slots[1], slots[0] >= slots[1], slots[0] > slots[1] });
        Assert.Equal(
            expected, new[] { ballots[0] < ballots[1], ballots[0] <= ballots[1], ballots[0] >= ballots[1], ballots[0] > ballots[1] });
    }

    [Fact]
    public void Ballots_OfOneRound_AreOrderedByNode()
    {
        Assert.True(new Ballot(1, A) < new Ballot(1, B));
        Assert.True(new Ballot(1, B) < new Ballot(2, A));
    }

    [Theory]
    [InlineData(1, true, true)]
    [InlineData(7 + Ballot.MaxRoundGap, true, true)]
    [InlineData(8 + Ballot.MaxRoundGap, false, true)]
    [InlineData(long.MinValue + Ballot.MaxRoundGap, false, true)]
    [InlineData(long.MinValue + Ballot.MaxRoundGap + 1, false, false)]
    public void Ballot_FarAboveTheHighestSeen_IsInvalid(long round, bool inRequest, bool inReply)
    {
        Assert.Equal(inRequest, new Ballot(round, A).IsValidInRequest(new(7, B)));
        Assert.Equal(inReply, new Ballot(round, A).IsValidInReply(new(7, B)));
    }

    [Fact]
    public void Replies_ThatAQuorumReliesOn_WaitForTheDisk()
    {
        Assert.True(new Promise(Ballot.Zero, Slot.Zero, [], Slot.Zero, false).RequiresSync);
        Assert.True(new Accepted(Ballot.Zero, Slot.Zero).RequiresSync);
        Assert.True(new AppliedReply(Slot.Zero).RequiresSync);
        Assert.False(new HeartbeatReply(Ballot.Zero, Slot.Zero, Slot.Zero, 0).RequiresSync);
    }

    [Fact]
    public void NodeId_FromTenBytes_IsTheirBase32()
    {
        Assert.Equal("MZXW6YTBMZXW6YTB", NodeId.FromRandom("foobafooba"u8).ToString());
        Assert.Throws<ArgumentOutOfRangeException>(() => NodeId.FromRandom(new byte[9]));
        Assert.Equal("-", NodeId.None.ToString());
    }

    [Fact]
    public void NodeId_NoValidPathSegment_IsRejected()
    {
        Assert.True(NodeId.TryParse(new('a', 64), out _));
        Assert.All([null, "", "a/b", "a*", new string('a', 65)], text => Assert.False(NodeId.TryParse(text, out _)));
        Assert.Throws<FormatException>(() => NodeId.Parse(""));
    }

    [Fact]
    public void TwoVotes_OfDistinctVotersAmongThree_AreAQuorum()
    {
        Assert.True(Voters(A, B, C).IsQuorum(A, B));
        Assert.False(Voters(A, B, C).IsQuorum(A, A));
        Assert.False(Voters(A, B, C).IsQuorum(A, D));
        Assert.False(Voters(A, B, C).IsQuorum(D, A));
        Assert.False(Voters(A, B, C, D).IsQuorum(A, B));
    }

    [Fact]
    public void Invariant_Violated_ThrowsWithItsReason()
    {
        Assert.Throws<InvariantViolationException>(() => Invariant.Require(false, "reason"));
        Assert.Equal("node A", Assert.Throws<InvariantViolationException>(() => Invariant.Require(false, $"node {A}")).Message);
        Invariant.Require(true, $"node {A}");
    }
}
