namespace Orleans.Doozer.Consensus.Tests;

public sealed class ReconfigurationBarrierTests
{
    private static readonly NodeId A = NodeId.Parse("A");
    private static readonly NodeId B = NodeId.Parse("B");
    private static readonly NodeId C = NodeId.Parse("C");
    private static readonly ConfigurationChange Change = new(new Slot(10), new VotingConfiguration([A, B, C]));
    private readonly ReconfigurationBarrier _handover = new(new ConsensusTimes());
    private readonly List<Outgoing> _outbox = [];

    [Fact]
    public void NewVoters_QuorumHoldsAllEarlierSlots_MayBegin()
    {
        _handover.QueryVoters(Change, new Slot(9), 0, _outbox);
        Assert.Equal([A, B, C], _outbox.Select(message => message.To));

        _handover.Receive(A, new AppliedReply(new Slot(9)));
        Assert.False(_handover.IsPassed(Change, new Slot(9)));
        _handover.Receive(A, new AppliedReply(new Slot(9)));
        _handover.Receive(B, new AppliedReply(new Slot(8)));
        Assert.False(_handover.IsPassed(Change, new Slot(9)));
        _handover.Receive(C, new AppliedReply(new Slot(12)));
        Assert.True(_handover.IsPassed(Change, new Slot(9)));
    }

    [Fact]
    public void NewVoters_WithASlotDecided_NeedNoConfirmation() => Assert.True(_handover.IsPassed(Change, new Slot(10)));

    [Fact]
    public void Leader_MissingSlots_SendsNoQuery()
    {
        _handover.QueryVoters(Change, new Slot(8), 0, _outbox);
        Assert.Empty(_outbox);
        Assert.False(_handover.IsPassed(Change, new Slot(8)));
    }

    [Fact]
    public void Replies_ToAnEarlierQuery_DoNotCountForLaterVoters()
    {
        var later = Change with { From = new Slot(20) };
        _handover.QueryVoters(Change, new Slot(9), 0, _outbox);
        _handover.Receive(A, new AppliedReply(new Slot(9)));
        _handover.Receive(B, new AppliedReply(new Slot(9)));
        _handover.QueryVoters(later, new Slot(19), 0, _outbox);
        Assert.False(_handover.IsPassed(later, new Slot(19)));

        _handover.Reset();
        Assert.False(_handover.IsPassed(Change, new Slot(9)));
    }

    [Fact]
    public void Voter_Unresponsive_IsQueriedAgain()
    {
        _handover.QueryVoters(Change, new Slot(9), 0, _outbox);
        _handover.Receive(A, new AppliedReply(new Slot(9)));
        _outbox.Clear();
        _handover.QueryVoters(Change, new Slot(9), 10, _outbox);
        Assert.Empty(_outbox);
        _handover.QueryVoters(Change, new Slot(9), 200, _outbox);
        Assert.Equal([B, C], _outbox.Select(message => message.To));
    }
}
