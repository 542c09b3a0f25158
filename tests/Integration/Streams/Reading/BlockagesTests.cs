using static Orleans.Doozer.Streaming.Tests.Lanes;

namespace Orleans.Doozer.Streaming.Tests;

public sealed class BlockagesTests
{
    private readonly Blockages _blockages = new();

    [Fact]
    public void Records_OfTwoBatches_AreWrittenOneAtATimeAndOnlyOnce()
    {
        Lane[] lanes = [Create(), Create()];
        Assert.False(_blockages.HasRecords);
        _blockages.Update(lanes);
        _blockages.Update(lanes);

        var first = _blockages.TakeDue()!;

        Assert.True(_blockages.HasRecords);
        Assert.Null(_blockages.TakeDue());
        _blockages.OnWritten(first, hasSucceeded: true);
        var second = _blockages.TakeDue()!;
        _blockages.Update(lanes);
        _blockages.OnWritten(second, hasSucceeded: true);
        Assert.Empty(Write(lanes));
    }

    [Fact]
    public void Records_OneWriteFails_LeaveTheOthersToTheNextCheck()
    {
        _blockages.Update([Create(), Create()]);

        _blockages.OnWritten(_blockages.TakeDue()!, hasSucceeded: false);

        Assert.Null(_blockages.TakeDue());
    }

    [Fact]
    public void Records_OneClassHasTooManyBlockedStreams_KeepTheirPlacesAndLeaveRoomForAnotherClass()
    {
        var early = Enumerable.Range(0, Blockages.MaxRecorded).Select(_ => Create()).ToList();
        var other = Create(subscriberClass: "other");
        Assert.Equal(early.Count, Write(early).Count);

        Assert.Equal(other.First, Assert.Single(Write([Create(), .. early, other])).Batch);
    }

    [Fact]
    public void Record_SeveralBatchesLackRoom_NamesOneUntilThatContinues()
    {
        Lane[] lanes = [Cramped(), Cramped()];
        Assert.Equal(lanes[0].First, Assert.Single(Write(lanes)).Batch);

        Assert.Empty(Write(lanes.Reverse()));
        var written = Write([lanes[1]]).Select(each => (each.Batch, each.Failures.Count));
        Assert.Equal([(lanes[0].First!, 0), (lanes[1].First!, 1)], written);
    }

    [Fact]
    public void Record_MoveIsRefused_NamesRoomInsteadOfTheFailureUntilTheBatchHasMoved()
    {
        var lane = Create();
        Write([lane]);

        _blockages.OnMoveRefused(lane.First!, "full");

        Assert.Equal(FailureCause.NoRoom, Assert.Single(Assert.Single(Write([lane])).Failures).Cause);
        _blockages.OnMoved(lane.First!);
        Assert.Empty(Assert.Single(Write([])).Failures);
        Assert.False(_blockages.HasRecords);
    }

    private static Lane Cramped()
    {
        var lane = Create();
        lane.Judge(new(AnswerKind.NoRoom), At(0), canWait: true);
        return lane;
    }

    private List<Blockage> Write(IEnumerable<Lane> lanes)
    {
        _blockages.Update(lanes);
        var written = new List<Blockage>();
        while (written.Count < 100 && _blockages.TakeDue() is { } blockage)
        {
            written.Add(blockage);
            _blockages.OnWritten(blockage, hasSucceeded: true);
        }

        return written;
    }
}
