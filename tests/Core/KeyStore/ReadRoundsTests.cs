using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests the read rounds of a voter whose two peers do not respond.</summary>
public sealed class ReadRoundsTests
{
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly NodeId A = NodeId.Parse("A");
    private static readonly NodeId B = NodeId.Parse("B");
    private readonly ConfigurationSchedule _schedule = new([new(new(1), new VotingConfiguration([Self, A, B]))]);
    private readonly ReadRounds _rounds = new(Self, new ConsensusTimes());
    private readonly Effects _effects = new();

    [Fact]
    public void Remove_AllReadersOfARound_StopsQueryingPeers()
    {
        _rounds.Add(1);
        Start(0);
        Assert.Equal([A, B], _effects.Messages.Select(outgoing => outgoing.To));

        _rounds.Add(2);
        _rounds.Remove(1);
        _rounds.Remove(2);

        Start(60_000);
        Assert.Empty(_effects.Messages);
    }

    [Fact]
    public void Remove_OneReader_ItsRoundContinuesForTheOthers()
    {
        _rounds.Add(1);
        _rounds.Add(2);
        Start(0);
        var round = Assert.IsType<HighestAcceptedQuery>(_effects.Messages[0].Message).Round;
        _rounds.Remove(1);
        _rounds.Receive(A, new HighestAccepted(round, new(1)), 10);
        _rounds.OnApplied(Slot.Zero, _schedule, _effects.Reads);
        Assert.Empty(_effects.Reads);

        _rounds.OnApplied(new(1), _schedule, _effects.Reads);
        Assert.Equal([2], _effects.Reads);
    }

    /// <summary>The other voters' disks are full, so the leader's last proposal will never be decided.</summary>
    [Fact]
    public void Applied_OnlyOneCouldVoteForTheNextSlot_ReadsOnceAllHaveAnswered()
    {
        _rounds.Add(1);
        Start(0);
        var round = Assert.IsType<HighestAcceptedQuery>(_effects.Messages[0].Message).Round;
        _rounds.Receive(A, new HighestAccepted(round, new(1)), 10);
        _rounds.OnApplied(Slot.Zero, _schedule, _effects.Reads);
        Assert.Empty(_effects.Reads);

        _rounds.Receive(B, new HighestAccepted(round, Slot.Zero), 20);
        _rounds.OnApplied(Slot.Zero, _schedule, _effects.Reads);
        Assert.Equal([1], _effects.Reads);
    }

    private void Start(long nowMs)
    {
        _effects.Clear();
        _rounds.Tick(nowMs, _effects);
        _rounds.Start(Slot.Zero, Slot.Zero, _schedule, 4, nowMs, _effects);
    }
}
