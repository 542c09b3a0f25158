using static Orleans.Doozer.Consensus.Tests.Paxos;

namespace Orleans.Doozer.Consensus.Tests;

public class ElectionTests
{
    private const long Now = 10_000;
    private static readonly VotingConfiguration[] Three = [Voters(A, B, C)];

    // Equal bounds remove the random part of the timeout.
    private static readonly ConsensusTimes Times = new() { ElectionMinMs = 300, ElectionMaxMs = 300 };
    private readonly Election _election = new(Times, new(1));

    [Fact]
    public void Timeout_NewNode_StartsAtTheFirstCheck()
    {
        Assert.True(_election.HasLostLeader(0));
        Assert.False(_election.IsDue(Now));
        Assert.False(_election.IsDue(Now + 299));
        Assert.True(_election.IsDue(Now + 300));
    }

    [Theory]
    [InlineData(0, 300)]
    [InlineData(100, 400)]
    [InlineData(9_000, 600)]
    public void Timeout_LeaderAnnouncesAnIdleInterval_GrowsByItUpToABound(long interval, long timeout)
    {
        _election.OnLeaderMessage(Now, interval);

        Assert.Equal(Now + timeout, _election.DueMs);
        Assert.False(_election.HasLostLeader(Now + timeout - 1));
        Assert.True(_election.HasLostLeader(Now + timeout));
    }

    [Fact]
    public void Timeout_Extended_MultipliesTheRemainingTime()
    {
        _election.ResetTimeout(Now);
        _election.ExtendTimeout(4, Now + 100);

        Assert.Equal(Now + 900, _election.DueMs);
    }

    [Theory]
    [InlineData(4_999, 40)]
    [InlineData(5_000, 0)]
    public void LeaderLost_ByTheNodesAge_AWarmNodeCampaignsFirst(long age, long delay)
    {
        var due = RangeOfDueTimes(election =>
        {
            election.ResetTimeout(Now - age);
            election.OnLeaderMessage(Now);
            election.OnLeaderLost(Now);
        });

        Assert.Equal((delay, delay + 5), due);
    }

    [Fact]
    public void LeaderLost_ReportedTwice_KeepsTheFastElectionAndItsPreVote()
    {
        _election.OnLeaderMessage(0);
        _election.StartPreVote(Slot.Zero, 0);
        _election.OnLeaderLost(1);
        Assert.True(_election.HasLostLeader(1));
        Assert.False(_election.IsPreVoting);

        _election.StartPreVote(Slot.Zero, 50);
        _election.OnLeaderLost(100);

        Assert.True(_election.IsPreVoting);
        Assert.True(_election.IsFastElection(300));
        Assert.False(_election.IsFastElection(301));
    }

    [Fact]
    public void PreVote_Unanswered_IsRepeatedSoonerInAFastElection()
    {
        Assert.Equal((300L, 450L), RangeOfDueTimes(election => election.StartPreVote(Slot.Zero, Now)));
        Assert.Equal((5L, 10L), RangeOfDueTimes(election =>
        {
            election.OnLeaderLost(Now);
            election.StartPreVote(Slot.Zero, Now);
        }));
    }

    [Fact]
    public void PreVote_NewRound_ForgetsEarlierGrantsAndIsWonOnce()
    {
        var first = _election.StartPreVote(Slot.Zero, Now);
        Assert.False(Grant(A, first));
        var second = _election.StartPreVote(Slot.Zero, Now + 500);

        Assert.True(second.Round > first.Round);
        Assert.False(Grant(B, second));
        Assert.False(Grant(C, first));
        Assert.False(_election.CountReply(C, new(second.Round, false, Ballot.Zero), Three));
        Assert.True(Grant(C, second));
        Assert.False(Grant(A, second));
    }

    [Theory]
    [InlineData(300, true)]
    [InlineData(301, false)]
    public void SuccessorPreVote_OfferedAgain_KeepsItsGrantsForOneTimeout(long later, bool isWon)
    {
        var ordinary = _election.StartPreVote(Slot.Zero, 0);
        var first = _election.StartSuccessorPreVote(new(1, C), Slot.Zero, 100);
        Assert.True(first.Round > ordinary.Round);
        Assert.False(Grant(A, first));
        _election.OnLeaderMessage(100 + later);

        Assert.Equal(isWon, Grant(B, _election.StartSuccessorPreVote(new(1, C), Slot.Zero, 100 + later)));
    }

    [Fact]
    public void Support_TwoCandidates_GoesToTheFirstForOneRetryInterval()
    {
        Assert.True(_election.TrySupport(A, 10));
        Assert.True(_election.TrySupport(A, 159));
        Assert.False(_election.TrySupport(B, 159));
        Assert.True(_election.TrySupport(B, 160));
        Assert.False(_election.TrySupport(A, 161));
    }

    private static (long Earliest, long Latest) RangeOfDueTimes(Action<Election> act)
    {
        var elections = Enumerable.Range(0, 1_500).Select(seed => new Election(Times, new((ulong)seed))).ToList();
        elections.ForEach(act);
        return (elections.Min(election => election.DueMs) - Now, elections.Max(election => election.DueMs) - Now);
    }

    private bool Grant(NodeId voter, PreVote vote) => _election.CountReply(voter, new(vote.Round, true, Ballot.Zero), Three);
}
