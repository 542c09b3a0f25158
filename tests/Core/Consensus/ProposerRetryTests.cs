using static Orleans.Doozer.Consensus.Tests.Paxos;

namespace Orleans.Doozer.Consensus.Tests;

/// <summary>Tests a proposer whose messages are lost, late or rejected, and its next ballot.</summary>
public class ProposerRetryTests
{
    private readonly ConfigurationSchedule _schedule = new([new(new(1), Voters(A, B, C))]);
    private readonly Proposer _proposer = new(A, new(), 4);
    private readonly List<Outgoing> _outbox = [];

    [Fact]
    public void Tick_AfterTheRetryInterval_RepeatsOnlyUnansweredMessages()
    {
        Lead();
        var entry = Propose();
        _proposer.Receive(B, new Accepted(entry.Ballot, entry.Slot));
        var accept = new Accept(entry, Slot.Zero);
        Assert.Equal([new(A, accept), new(B, accept), new(C, accept)], TakeSent());

        _proposer.Tick(149, _outbox);
        Assert.Empty(TakeSent());
        _proposer.Tick(150, _outbox);
        Assert.Equal([new(C, new Prepare(entry.Ballot, new(1))), new(A, accept), new(C, accept)], TakeSent());
    }

    [Fact]
    public void Stop_WithAProposalInFlight_SendsAndDecidesNothingMore()
    {
        Lead();
        var entry = Propose();
        Assert.True(_proposer.IsInFlight(entry));
        Assert.False(_proposer.IsInFlight(entry with { Ballot = Ballot.Zero }));
        _outbox.Clear();

        _proposer.Stop();
        _proposer.Tick(10_000, _outbox);
        Receive(C, Page(Vote(2)) with { More = true });

        Assert.Empty(_outbox);
        Assert.False(_proposer.IsInFlight(entry));
        Assert.False(_proposer.CanPropose(_schedule, Slot.Zero));
        Assert.False(_proposer.Receive(new Rejected(entry.Ballot, new(99, B))));
        Assert.False(_proposer.IsBehind(Page() with { ReleasedTo = new(9) }));
    }

    [Fact]
    public void Begin_SecondBallot_CountsNothingOfTheFirst()
    {
        Lead(Vote(2));
        var late = Page();
        var entry = Propose();
        _proposer.Receive(B, new Accepted(entry.Ballot, entry.Slot));

        Prepare();
        Receive(B, late);

        Assert.True(_proposer.Ballot > entry.Ballot);
        Assert.Equal([A, B, C], TakeSent().Select(sent => sent.To));
        Assert.False(_proposer.IsLeading);
        Assert.Equal(0, _proposer.InFlight);
        Assert.Null(_proposer.ConfirmedBy(B));
        Receive(C, Page());
        Assert.Empty(Propose().Batch);
        Assert.Empty(Propose().Batch);
    }

    [Fact]
    public void Begin_OwnPromiseIsTheHighestBallot_ExceedsIt()
    {
        Prepare();

        Assert.Equal(new Ballot(6, A), _proposer.Ballot);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void Promises_VotesInEitherOrder_AdoptTheHigherBallot(int first, int second)
    {
        Prepare(Vote(1, first, bytes: first));
        Receive(B, Page(Vote(1, second, bytes: second)));

        Assert.True(_proposer.MustFill);
        Assert.Equal(2, Propose().Batch.Length);
    }

    [Fact]
    public void Promise_WithMorePages_RequestsTheNextAndIsNotRequestedAgainWhenComplete()
    {
        Prepare();
        _outbox.Clear();
        Receive(B, Page(Vote(1), Vote(3)) with { More = true });
        Assert.Equal([new(B, new Prepare(_proposer.Ballot, new(4)))], TakeSent());

        Receive(B, Page() with { From = new(4) });
        _proposer.RequestPromises(_schedule, Slot.Zero, 0, _outbox);
        Assert.Empty(_outbox);
    }

    [Fact]
    public void Promise_OmitsTheNextSlot_ShowsThatTheProposerIsBehind()
    {
        Prepare();

        Assert.False(_proposer.IsBehind(Page()));
        Assert.True(_proposer.IsBehind(Page() with { ReleasedTo = new(1) }));
        Assert.False(_proposer.IsBehind(Page() with { ReleasedTo = new(1), Ballot = Ballot.Zero }));
    }

    [Fact]
    public void Rejection_OfTheCurrentBallotByAHigherOne_EndsTheAttempt()
    {
        Lead();

        Assert.False(_proposer.Receive(new Rejected(_proposer.Ballot, _proposer.Ballot)));
        Assert.False(_proposer.Receive(new Rejected(Ballot.Zero, new(20, B))));
        Assert.True(_proposer.Receive(new Rejected(_proposer.Ballot, new(10, B))));
        Assert.Equal(new Ballot(20, B), _proposer.HighestSeen);
    }

    [Fact]
    public void Votes_OutOfOrder_ConfirmTheHighestSlotAndDecideOnce()
    {
        Lead();
        var first = Propose();
        var second = Propose();
        Assert.Equal(Slot.Zero, _proposer.ConfirmedBy(B));

        _proposer.Receive(B, new Accepted(second.Ballot, second.Slot));
        _proposer.Receive(B, new Accepted(first.Ballot, first.Slot));

        Assert.Equal(second.Slot, _proposer.ConfirmedBy(B));
        Assert.Equal(first, _proposer.Receive(A, new Accepted(first.Ballot, first.Slot)));
        Assert.Null(_proposer.Receive(C, new Accepted(first.Ballot, first.Slot)));
    }

    [Fact]
    public void Fill_LowerSlotAfterAHigherOne_KeepsTheHigher()
    {
        Lead();
        _proposer.Fill(new(3));
        _proposer.Fill(new(2));

        Assert.Equal(new Slot(3), _proposer.FillTo);
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(5, false)]
    public void RequestPromises_NewVoterBeginsWithinTheWindow_AsksItInAdvance(long from, bool isAsked)
    {
        _schedule.Schedule(new(from), Voters(A, B, D));

        Prepare();

        Assert.Equal(isAsked, _outbox.Exists(sent => sent.To == D));
    }

    [Fact]
    public void OwnPromise_Incomplete_KeepsTheBallotFromOtherNodes()
    {
        _proposer.Begin(Ballot.Zero, Slot.Zero, 0, _outbox);

        Receive(A, Page() with { From = new(7) });
        Receive(A, Page(Vote(1)) with { More = true });
        _proposer.RequestPromises(_schedule, Slot.Zero, 0, _outbox);

        Assert.All(_outbox, sent => Assert.Equal(A, sent.To));
    }

    private void Prepare(params AcceptedEntry[] ownVotes)
    {
        _outbox.Clear();
        _proposer.Begin(new(5, B), Slot.Zero, 0, _outbox);
        Receive(A, Page(ownVotes));
        _proposer.RequestPromises(_schedule, Slot.Zero, 0, _outbox);
    }

    private void Lead(params AcceptedEntry[] votes)
    {
        Prepare();
        Receive(B, Page(votes));
        _outbox.Clear();
    }

    private Promise Page(params AcceptedEntry[] votes) => new(_proposer.Ballot, new(1), votes, Slot.Zero, false);

    private void Receive(NodeId from, Promise promise) => _proposer.Receive(from, promise, _schedule, 0, _outbox);

    private AcceptedEntry Propose() => _proposer.Propose([], _schedule, 0, _outbox);

    private List<Outgoing> TakeSent()
    {
        List<Outgoing> sent = [.. _outbox];
        _outbox.Clear();
        return sent;
    }
}
