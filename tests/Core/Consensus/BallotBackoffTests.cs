namespace Orleans.Doozer.Consensus.Tests;

public sealed class BallotBackoffTests
{
    private readonly BallotBackoff _backoff = new(maxFactor: 6);

    [Fact]
    public void Factor_BallotsDecideNothing_DoublesUpToTheBoundUntilADecision()
    {
        Assert.Equal([1, 2, 2, 4, 6, 6], Promise(1, 2, 2, 3, 4, 5));

        _backoff.OnDecided();

        Assert.Equal([1, 1, 2], Promise(5, 6, 7));
    }

    [Theory]
    [InlineData(1, false, 2)]
    [InlineData(3, false, 1)]
    [InlineData(3, true, 2)]
    public void Factor_Heartbeats_ResetsOnlyIfThereIsNothingToDecide(int heartbeats, bool hasUndecidedSlots, long expected)
    {
        Promise(1, 2);

        for (var i = 0; i < heartbeats; i++)
        {
            _backoff.OnHeartbeat(hasUndecidedSlots);
        }

        Assert.Equal(expected, _backoff.Factor);
    }

    private long[] Promise(params int[] rounds) => Array.ConvertAll(rounds, round =>
    {
        _backoff.OnPromised(new(round, NodeId.Parse("A")));
        return _backoff.Factor;
    });
}
