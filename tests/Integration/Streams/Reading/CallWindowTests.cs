using static Orleans.Doozer.Streaming.Tests.Lanes;

namespace Orleans.Doozer.Streaming.Tests;

public sealed class CallWindowTests
{
    private static readonly Answer Timeout = Answer.Of(new TimeoutException());

    private readonly CallWindow _window = new(GrainId.Create("class", "key"), Policy);

    [Fact]
    public void Lanes_WindowIsFull_WaitInTheOrderOfTheirTurns()
    {
        var calling = Fill();
        Lane[] waiting = [Due(turn: 21), Due(turn: 20)];
        Assert.False(_window.HasWaitingLanes);

        Assert.DoesNotContain(waiting, lane => _window.TryEnter(lane, At(0)));

        Assert.True(_window.HasWaitingLanes);
        Assert.DoesNotContain(calling, lane => lane.HasWaited);
        Assert.False(_window.TryWake(hasRoom: false, At(0), out _));
        Assert.True(_window.TryWake(hasRoom: true, At(0), out var first));
        Assert.True(_window.TryWake(hasRoom: true, At(0), out var second));
        Assert.Equal([waiting[1], waiting[0]], [first, second]);
    }

    [Theory]
    [InlineData(0, "Handled", 0, true)]
    [InlineData(1, "Handled", 0, false)]
    [InlineData(0, "Handled", 1, false)]
    [InlineData(0, "Failed", 1, true)]
    public void Lane_HasWaitedForTheTimeOfAllAttempts_GetsALastCallUnlessTheSubscriberProgresses(
        int dueSince, string answer, int answeredAt, bool getsLastCall)
    {
        _window.OnAnswered(Fill()[0], new(Enum.Parse<AnswerKind>(answer)), At(answeredAt));
        Assert.True(_window.TryEnter(Due(turn: 19), At(answeredAt)));
        var lane = Due(turn: 20, dueSince);

        Assert.Equal(getsLastCall, _window.TryEnter(lane, At(120)));
        Assert.Equal(getsLastCall, lane.IsLastCall);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Lane_IsOverdueWhenThereIsRoom_GetsALastCallOnlyIfItHasWaited(bool hasWaited)
    {
        var lane = Due(turn: 1);
        lane.HasWaited = hasWaited;

        Assert.True(_window.TryEnter(lane, At(500)));
        Assert.Equal(hasWaited, lane.IsLastCall);
    }

    [Theory]
    [InlineData(new[] { 0, 1 }, true)]
    [InlineData(new[] { 1, 3 }, false)]
    [InlineData(new[] { 3, 1 }, false)]
    public void Timeout_OfTheThirdCall_ShrinksTheWindowUnlessALaterOneHasCompleted(int[] completed, bool shrinks)
    {
        var lanes = Fill();
        Array.ForEach(completed, index => _window.OnAnswered(lanes[index], Answer.Handled, At(1)));

        _window.OnAnswered(lanes[2], Timeout, At(2));

        Assert.Equal(shrinks, _window.Room < 0);
    }

    [Fact]
    public void Window_StoreLacksRoom_AllowsOneCallAndGrowsSlowlyAgain()
    {
        var rooms = Enumerable.Range(0, 100).Select(call =>
        {
            var lane = Due(call);
            Assert.True(_window.TryEnter(lane, At(0)));
            _window.OnAnswered(lane, call == 0 ? new(AnswerKind.NoRoom) : Answer.Handled, At(0));
            return _window.Room;
        }).ToList();

        Assert.Equal([1, 2, 2], rooms[..3]);
        Assert.Equal(CallWindow.MaxCalls, rooms[^1]);
    }

    private static Lane Due(long turn, int since = 0)
    {
        var lane = Create();
        lane.Turn = turn;
        lane.DueSince = At(since);
        return lane;
    }

    private List<Lane> Fill()
    {
        var lanes = Enumerable.Range(0, CallWindow.MaxCalls).Select(turn => Due(turn)).ToList();
        Assert.All(lanes, lane => Assert.True(_window.TryEnter(lane, At(0))));
        return lanes;
    }
}
