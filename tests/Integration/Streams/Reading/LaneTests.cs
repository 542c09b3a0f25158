using static Orleans.Doozer.Streaming.Tests.Lanes;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The attempts of one subscription, and the batches that share its calls.</summary>
public sealed class LaneTests
{
    private readonly Lane _lane = Create(batches: 3);

    [Fact]
    public void Failure_Lasts_IsRepeatedWithBackoffAndEndsEachAttemptOnTime()
    {
        Assert.Equal(
            [(0, Verdict.Retry), (10, Verdict.Retry), (30, Verdict.Retry), (60, Verdict.RetryInNextAttempt),
                (60, Verdict.Retry), (70, Verdict.Retry), (90, Verdict.Retry), (120, Verdict.GiveUp)],
            FailUntilGivenUp(from: 0));
        Assert.Equal(2, _lane.FailedAttempts);
    }

    [Fact]
    public void Failure_OfTheNextBatch_GetsAllAttemptsAgain()
    {
        var first = FailUntilGivenUp(from: 0);
        _lane.HasWaited = true;
        _lane.HasOfferedFollowers = true;

        _lane.TakeFirst();

        Assert.False(_lane.HasWaited || _lane.HasOfferedFollowers || _lane.IsStuckFor(TimeSpan.Zero, At(500)));
        Assert.Equal(FailureCause.Slow, _lane.Trouble.Cause);
        Assert.Equal(first.Select(each => (each.Second + 500, each.Verdict)), FailUntilGivenUp(from: 500));
    }

    [Fact]
    public void Backoff_OutlastsTheAttempt_IsShortened()
    {
        _lane.OnCalled(At(0));

        Assert.Equal(Verdict.Retry, _lane.Judge(Error, At(55), canWait: true));
        Assert.Equal(At(60), _lane.RetryAt);
    }

    [Fact]
    public void Failure_InTheLastCall_GivesUpAtOnce()
    {
        _lane.OnCalled(At(0));
        _lane.IsLastCall = true;

        Assert.Equal(Verdict.GiveUp, _lane.Judge(Error, At(1), canWait: true));
    }

    [Fact]
    public void Trouble_AnswerIsPostponed_KeepsTheEarlierCauseAndUsesNoAttempt()
    {
        _lane.OnCalled(At(0));
        _lane.Judge(new(AnswerKind.NoRoom), At(0), canWait: true);
        Assert.Equal(FailureCause.NoRoom, _lane.Trouble.Cause);

        Assert.Equal(Verdict.Retry, _lane.Judge(Answer.Postponed, At(1000), canWait: true));

        Assert.True(_lane.LacksRoom);
        Assert.Same(_lane.Trouble, _lane.Trouble);
        Assert.True(_lane.IsStuckFor(At(1000), At(1000)));
        _lane.OnCalled(At(1000));
        _lane.Judge(Error, At(1000), canWait: true);
        Assert.Equal((FailureCause.Error, false), (_lane.Trouble.Cause, _lane.LacksRoom));
        Assert.True(_lane.IsStuckFor(At(1000), At(1000)));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void MissingHandler_Returns_WaitsOnlyIfABatchWasHandledMeanwhile(bool wasHandled, bool waits)
    {
        Answer missing = new(AnswerKind.NoHandler);
        Assert.Equal(Verdict.Retry, _lane.Judge(missing, At(5), canWait: true));
        Assert.InRange(_lane.RetryAt, At(5.1), At(10));
        Assert.Equal(Verdict.GiveUp, _lane.Judge(missing, _lane.RetryAt, canWait: true));
        _lane.TakeFirst();
        if (wasHandled)
        {
            _lane.OnHandled(CallOf(_lane), Answer.Handled);
        }

        Assert.Equal(waits, _lane.Judge(missing, At(20), canWait: true) == Verdict.Retry);
    }

    [Theory]
    [InlineData(0, 0, 120, true)]
    [InlineData(0, 0, 119, false)]
    [InlineData(100, 0, 219, false)]
    [InlineData(0, 100, 219, false)]
    [InlineData(100, 50, 220, true)]
    public void Absence_GivesUp_OnlyIfTheClassAndTheBatchHaveBothWaited(int absentSince, int readAt, int now, bool givesUp)
    {
        var lane = Create(batches: 0);
        lane.Add(Batch(1, At(readAt)), 1);
        lane.Judge(new(AnswerKind.Absent), At(absentSince), canWait: true);

        Assert.Equal(givesUp, lane.Judge(new(AnswerKind.Absent), At(now), canWait: true) == Verdict.GiveUp);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void Timeout_SubscriberHasMadeProgressSinceTheCall_RestartsTheAttempts(int progressAt, int failedAttempts)
    {
        _lane.OnCalled(At(0));
        _lane.Judge(Error, At(60), canWait: true);
        _lane.OnCalled(At(60));
        _lane.IsLastCall = true;

        _lane.ExcuseTimeout(At(progressAt), At(61));

        Assert.Equal((failedAttempts, failedAttempts > 0), (_lane.FailedAttempts, _lane.IsLastCall));
    }

    [Fact]
    public void Timeout_AlwaysFollowsProgress_IsNotExcusedForever()
    {
        var verdicts = Enumerable.Range(0, 100).Select(round =>
        {
            _lane.OnCalled(At(60 * round));
            _lane.ExcuseTimeout(At((60 * round) + 1), At(60 * (round + 1)));
            return _lane.Judge(Error, At(60 * (round + 1)), canWait: true);
        });

        Assert.InRange(verdicts.TakeWhile(verdict => verdict != Verdict.GiveUp).Count(), 3, 99);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(60)]
    public void Followers_FirstBatchHasFailed_AreNotOffered(int failedAt)
    {
        Assert.Equal(2, _lane.ChooseFollowers().Count);
        _lane.OnCalled(At(0));

        _lane.Judge(Error, At(failedAt), canWait: true);

        Assert.Empty(_lane.ChooseFollowers());
    }

    [Fact]
    public void Followers_SubscriberTakesAllOrNoneOrTheFewOffered_GrowOrShrinkOrStay()
    {
        var lane = Create(batches: 60);
        var offered = CallOf(lane);

        lane.OnHandled(offered with { Followers = [offered.Followers[0]] }, Answer.Handled with { Followers = 1 });
        Assert.Equal(offered.Followers.Count, lane.ChooseFollowers().Count);
        lane.OnHandled(offered, Answer.Handled with { Followers = offered.Followers.Count });
        Assert.InRange(lane.ChooseFollowers().Count, 2 * offered.Followers.Count, 59);
        lane.OnHandled(offered, Answer.Handled);
        Assert.Single(lane.ChooseFollowers());
    }

    private List<(int Second, Verdict Verdict)> FailUntilGivenUp(int from)
    {
        var verdicts = new List<(int Second, Verdict Verdict)>();
        for (var now = At(from); verdicts.Count < 20 && verdicts is not [.., (_, Verdict.GiveUp)]; now = _lane.RetryAt)
        {
            _lane.OnCalled(now);
            verdicts.Add(((int)now.TotalSeconds, _lane.Judge(Error, now, canWait: true)));
        }

        return verdicts;
    }
}
