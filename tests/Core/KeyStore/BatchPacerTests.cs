namespace Orleans.Doozer.KeyStore.Tests;

public sealed class BatchPacerTests
{
    private readonly BatchPacer _pace = new();

    [Fact]
    public void BatchPace_FirstBatch_StartsImmediately() => Assert.True(_pace.IsDue(1, 0));

    [Theory]
    [InlineData(2, 100, 20L)]
    [InlineData(30, 100, 34L)]
    [InlineData(160, 100, 170L)]
    [InlineData(30, 500, null)]
    public void NextOverlap_TwoBatchesInFlight_FollowsTheirAgeUnlessTheyAreLarge(long secondMs, int bytes, long? dueMs)
    {
        _pace.OnProposed(new(1), 1, 0, bytes);
        _pace.OnProposed(new(2), 1, secondMs, bytes);

        Assert.Equal(dueMs, _pace.NextOverlapMs(batchBytes: 1000));
    }

    [Fact]
    public void BatchPace_SingleClient_NeverWaits()
    {
        for (var round = 1; round < 20; round++)
        {
            Assert.True(_pace.IsDue(1, round * 5));
            _pace.OnProposed(new(round), 1, round * 5);
            _pace.OnApplied(new(round), 0, (round + 1) * 5);
        }
    }

    [Theory]
    [InlineData(64, 0, 47, false)]
    [InlineData(64, 0, 48, true)]
    [InlineData(64, 64, 64, false)]
    [InlineData(64, 64, 96, true)]
    [InlineData(0, 3, 3, true)]
    public void BatchPace_ClientsAreExpectedBack_WaitsFor75PercentOfThem(int size, int waitedAtItsEnd, int waiting, bool due)
    {
        _pace.OnProposed(new(1), size, 100);
        _pace.OnApplied(new(1), waitedAtItsEnd, 104);
        Assert.Equal(due, _pace.IsDue(waiting, 104));
    }

    [Theory]
    [InlineData(0, 100)]
    [InlineData(4, 112)]
    [InlineData(10, 120)]
    [InlineData(500, 610)]
    public void BatchPace_ClientsDoNotReturn_WaitsTwiceTheLastBatchTimeUpToTenMs(int took, int due)
    {
        _pace.OnProposed(new(1), 64, 100);
        _pace.OnApplied(new(1), 0, 100 + took);
        Assert.Equal(due, _pace.DueMs);
        Assert.Equal(took == 0, _pace.IsDue(1, 100 + took));
        Assert.True(_pace.IsDue(1, due));
    }

    [Fact]
    public void BatchPace_ClientsRepeatedlyDoNotReturn_WaitsLessOften()
    {
        var waits = new List<int>();
        _pace.OnProposed(new(1), 64, 0);
        for (var slot = 1; slot <= 100; slot++)
        {
            if (Follow(slot, comeBack: 10))
            {
                waits.Add(slot);
            }
        }

        Assert.Equal([1, 3, 7, 15, 31, 63, 95], waits);
    }

    [Fact]
    public void BatchPace_ClientsComeBackInTime_AreWaitedForAfterEachBatch()
    {
        _pace.OnProposed(new(1), 64, 0);
        Assert.Equal([true, false], [Follow(1, comeBack: 10), Follow(2, comeBack: 10)]);
        Assert.All(Enumerable.Range(3, 20), slot => Assert.True(Follow(slot, comeBack: 48)));
    }

    [Theory]
    [InlineData(1, 1, true)]
    [InlineData(64, 31, false)]
    [InlineData(64, 32, true)]
    public void BatchPace_OneBatchInFlight_StartsAnotherAtHalfItsSize(int underWay, int waiting, bool due)
    {
        _pace.OnProposed(new(1), underWay, 100);
        Assert.Equal(due, _pace.IsDue(waiting, 1_000_000));
        Assert.Null(_pace.DueMs);
    }

    [Fact]
    public void BatchPace_OneOfTwoIsApplied_WaitsForItsClientsAndThenStartsConcurrently()
    {
        _pace.OnProposed(new(1), 64, 100);
        _pace.OnProposed(new(2), 40, 101);
        Assert.False(_pace.IsDue(51, 102));
        Assert.True(_pace.IsDue(52, 102));

        _pace.OnApplied(new(1), 4, 102);
        Assert.False(_pace.IsDue(50, 102));
        Assert.True(_pace.IsDue(51, 102));
        Assert.False(_pace.IsDue(1, 105));
        Assert.True(_pace.IsDue(1, 106));

        _pace.OnProposed(new(3), 51, 102);
        Assert.False(_pace.IsDue(44, 104));
        Assert.True(_pace.IsDue(45, 104));
    }

    /// <summary>
    /// A slot may be learned from peers. This node's proposal for it is then no longer in flight, whichever node decided it.
    /// </summary>
    [Fact]
    public void BatchPace_LaterSlotIsApplied_NothingIsInFlight()
    {
        _pace.OnProposed(new(1), 64, 100);
        _pace.OnProposed(new(2), 40, 101);
        _pace.OnApplied(new(7), 0, 110);
        Assert.Equal(120, _pace.DueMs);
        Assert.False(_pace.IsDue(77, 110));
        Assert.True(_pace.IsDue(78, 110));
        _pace.OnProposed(new(8), 1, 120);
        Assert.True(_pace.IsDue(1, 120));
    }

    [Fact]
    public void BatchPace_LeadershipIsLost_StartsImmediatelyWhenReelected()
    {
        _pace.OnProposed(new(1), 64, 100);
        _pace.Reset();
        Assert.True(_pace.IsDue(1, 101));
    }

    /// <summary>
    /// Applies a batch and starts the next, with 64 commands or with those of the clients that return during the wait.
    /// </summary>
    /// <returns>Whether the pacer waited.</returns>
    private bool Follow(int slot, int comeBack)
    {
        _pace.OnApplied(new(slot), 0, (slot * 100) + 4);
        var dueMs = _pace.DueMs;
        _pace.OnProposed(new(slot + 1), dueMs is null ? 64 : comeBack, dueMs ?? (slot * 100) + 4);
        return dueMs is not null;
    }
}
