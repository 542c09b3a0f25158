namespace Orleans.Doozer.Views.Tests;

public sealed class ViewFollowerTests : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ScriptedView _view = new() { IsHeld = true };

    private ViewFollower Follower => _view.Follower;

    public void Dispose() => _view.Dispose();

    [Fact]
    public async Task Queries_ArriveDuringAStep_ShareTheNextOne()
    {
        Task[] queries = [Follower.CatchUpAsync(default), Follower.CatchUpAsync(default), Follower.CatchUpAsync(default)];
        Assert.Single(_view.Requests);

        await _view.AnswerAsync();
        await queries[0].WaitAsync(TestTimes.Hang);
        Assert.False(queries[1].IsCompleted);
        await _view.AnswerAsync();

        await Task.WhenAll(queries).WaitAsync(TestTimes.Hang);
        Assert.Empty(_view.Requests);
    }

    [Fact]
    public async Task Step_Fails_FailsOnlyItsOwnQueries()
    {
        var first = Follower.CatchUpAsync(default);
        var second = Follower.CatchUpAsync(default);

        await _view.AnswerAsync(new InvalidOperationException("denied"));
        await _view.AnswerAsync();

        await Assert.ThrowsAsync<InvalidOperationException>(() => first.WaitAsync(TestTimes.Hang));
        await second.WaitAsync(TestTimes.Hang);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Step_Hangs_FailsEachQueryAfterItsOwnTimeAndSuspectsTheStoreOnceLoaded(bool isLoaded)
    {
        if (isLoaded)
        {
            _ = Follower.CatchUpAsync(default);
            await _view.AnswerAsync();
        }

        Task[] early = [Follower.CatchUpAsync(default), Follower.CatchUpAsync(default)];
        _view.Time.Advance(Minute);
        var late = Follower.CatchUpAsync(default);

        foreach (var query in early)
        {
            var failure = await Assert.ThrowsAsync<DoozerUnavailableException>(() => query.WaitAsync(TestTimes.Hang));
            Assert.Equal(isLoaded, failure.Message.Contains("doozer status"));

            // A view that is still loading reports its number of rows instead.
            Assert.Equal(!isLoaded, failure.Message.Split(' ').Contains("0"));
        }

        await _view.AnswerAsync();
        await _view.AnswerAsync();
        await late.WaitAsync(TestTimes.Hang);
    }

    [Theory]
    [InlineData(DoozerErrorCode.None, false)]
    [InlineData(DoozerErrorCode.AccessDenied, false)]
    [InlineData(DoozerErrorCode.Unavailable, true)]
    public async Task FirstLoad_CompletesOrIsRefused_HasEndedForGood(DoozerErrorCode outcome, bool isStillLoading)
    {
        _view.States["grain"] = TextStates.Damaged;
        var first = Follower.CatchUpAsync(default);
        Assert.True(Follower.IsInFirstLoad);

        await _view.AnswerAsync(outcome == DoozerErrorCode.None ? null : DoozerException.From(outcome, null));
        await Record.ExceptionAsync(() => first.WaitAsync(TestTimes.Hang));
        _view.Cluster = "second";
        _ = Follower.CatchUpAsync(default);

        Assert.Equal(isStillLoading, Follower.IsInFirstLoad);
    }

    [Fact]
    public async Task States_OneForWhichTheFunctionThrowsPrecedesAnUndecodedOne_TheSecondIsStillRetried()
    {
        _view.IsHeld = false;
        _view.States["first"] = TextStates.Unexpected;
        _view.States["second"] = TextStates.Damaged;
        Assert.Single((await Follower.CatchUpAsync(default)).Undecoded);

        _view.States["second"] = "y";

        Assert.Empty((await Follower.CatchUpAsync(default)).Undecoded);
    }

    [Fact]
    public async Task Description_KeyHasControlCharacters_IsOneLineOfText()
    {
        _view.IsHeld = false;
        _view.States["ü\e[2J\r\nx"] = TextStates.Unexpected;

        var text = Follower.DescribeUnreadable(await Follower.CatchUpAsync(default))!;

        Assert.Contains("account/ü", text);
        Assert.DoesNotContain(text, char.IsControl);
    }

    [Fact]
    public async Task Lag_AfterASlowStep_CountsFromItsStart()
    {
        _view.Time.Advance(Minute);
        _ = Follower.CatchUpAsync(default);
        _view.Time.Advance(Minute / 60);

        await _view.AnswerAsync();

        Assert.Equal(Minute / 60, Follower.Lag);
    }

    [Fact]
    public async Task Query_AnotherClusterHasTheSameRevision_LoadsItsStates()
    {
        _view.IsHeld = false;
        _view.States["grain"] = "old";
        await Follower.CatchUpAsync(default);
        _view.States["grain"] = "new";

        _view.Cluster = "second";

        Assert.Equal("new", Assert.Single((await Follower.CatchUpAsync(default)).Entries).Key);
    }

    [Fact]
    public void Dispose_DuringAStep_CancelsItsRequest()
    {
        _ = Follower.CatchUpAsync(default);

        Follower.Dispose();

        Assert.True(_view.Requests.Peek().Token.IsCancellationRequested);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task States_TwoAreUnreadable_AreNamedUpToALimitUntilBothCanBeRead(int limit, bool countsTheRest)
    {
        _view.IsHeld = false;
        _view.States["first"] = TextStates.Damaged;
        _view.States["second"] = TextStates.Damaged;

        var text = Follower.DescribeUnreadable(await Follower.CatchUpAsync(default), limit)!;

        Assert.Contains("account/first", text);
        Assert.Equal((!countsTheRest, countsTheRest), (text.Contains("account/second"), text.Split(' ').Contains("2")));
        _view.States["first"] = "x";
        _view.States["second"] = "y";
        Assert.Null(Follower.DescribeUnreadable(await Follower.CatchUpAsync(default)));
    }
}
