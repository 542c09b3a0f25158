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

    [Fact]
    public void Start_RoundJustBegan_WaitsAndRequestsAStep()
    {
        Read(1, 0);
        Read(2, 3);

        Assert.Empty(_effects.Messages);
        Assert.Equal(20, _effects.WakeAtMs);
    }

    [Fact]
    public void Receive_AnswerToAnEarlierRound_DoesNotReleaseALaterReader()
    {
        Read(1, 0);
        Read(2, 20);

        Assert.Equal([1], Answer(round: 1, 60));
        Assert.Equal([1, 2], Answer(round: 2, 80));
    }

    [Fact]
    public void Receive_AnswerToALaterRound_AlsoReleasesEarlierReaders()
    {
        Read(1, 0);
        Read(2, 20);
        Read(3, 40);

        Assert.Equal([1, 2], Answer(round: 2, 80).Order());
    }

    [Fact]
    public void Start_PeersNeverAnswer_StartsABoundedNumberOfRounds()
    {
        var rounds = new HashSet<long>();
        for (var nowMs = 0; nowMs < 5_000; nowMs++)
        {
            Read(nowMs, nowMs);
            rounds.UnionWith(_effects.Messages.Select(outgoing => ((HighestAcceptedQuery)outgoing.Message).Round));
        }

        Assert.Equal(32, rounds.Count);
    }

    private void Read(long token, long nowMs)
    {
        _rounds.Add(token);
        Start(nowMs);
    }

    private List<long> Answer(long round, long nowMs)
    {
        _rounds.Receive(A, new HighestAccepted(round, Slot.Zero), nowMs);
        _rounds.OnApplied(Slot.Zero, _schedule, _effects.Reads);
        return _effects.Reads;
    }

    private void Start(long nowMs)
    {
        _effects.Clear();
        _rounds.Tick(nowMs, _effects);
        _rounds.Start(Slot.Zero, Slot.Zero, _schedule, 4, nowMs, _effects);
    }
}
