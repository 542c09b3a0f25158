using static Orleans.Doozer.Streaming.Tests.Lanes;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The lookups and the call windows of many streams with one implicit subscriber.</summary>
public sealed class DispatcherTests
{
    private static readonly Subscription[] Subscriptions = [new(Guid.Empty, GrainId.Create("class", "key"), IsImplicit: true)];

    private readonly Dispatcher _dispatcher = new(Policy, new(), settle: _ => { });
    private long _revision;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Lookups_OfManyNewStreams_AreBoundedAndEachResultMakesRoomForOne(bool succeeds)
    {
        Add(Enumerable.Range(0, 1000));
        var lookups = TakeDue<Lookup>();
        Assert.InRange(lookups.Count, 2, 999);

        if (succeeds)
        {
            _dispatcher.OnFound(lookups[0], []);
        }
        else
        {
            _dispatcher.OnLookupFailed(lookups[0], At(0));
        }

        Assert.Single(TakeDue<Lookup>());
    }

    [Fact]
    public void Lookup_KeepsFailing_BacksOffAndCallsNoImplicitSubscriberMeanwhile()
    {
        Add(0);
        var lookup = Assert.Single(TakeDue<Lookup>());
        foreach (var (failsAt, retriesAt) in ((int, int)[])[(0, 10), (10, 30)])
        {
            _dispatcher.OnLookupFailed(lookup, At(failsAt));
            Assert.Empty(TakeDue<Lookup>(retriesAt - 1));
            lookup = Assert.Single(TakeDue<Lookup>(retriesAt));

            _dispatcher.OnFoundImplicit(lookup, Subscriptions);

            Assert.Empty(TakeDue<Call>(retriesAt));
        }
    }

    [Fact]
    public void Subscriber_IsImplicit_IsCalledBeforeTheLookupCompletes()
    {
        Add(0);

        _dispatcher.OnFoundImplicit(Assert.Single(TakeDue<Lookup>()), Subscriptions);

        Assert.Single(TakeDue<Call>());
    }

    [Fact]
    public void Calls_WindowIsFull_FollowEachAnswerInTheOrderOfTheirBatches()
    {
        var calls = AddAndCall(Enumerable.Range(0, CallWindow.MaxCalls + 3));

        for (var index = 0; index < 3; index++)
        {
            _dispatcher.OnAnswered(calls[index], Answer.Handled, At(0));

            var next = Assert.IsType<Call>(_dispatcher.TakeDue(At(0)));
            Assert.Equal(Batches.Stream(CallWindow.MaxCalls + index), next.Stream);
            Assert.Null(_dispatcher.TakeDue(At(0)));
        }
    }

    [Fact]
    public void Call_WaitsBehindHangingOnes_StartsAfterTheTimeOfAllAttempts()
    {
        AddAndCall(Enumerable.Range(0, CallWindow.MaxCalls + 1));

        Assert.Empty(TakeDue<Call>(119));
        Assert.Single(TakeDue<Call>(120));
    }

    [Fact]
    public void Window_OneOfItsStreamsFinishes_StillBoundsTheCallsOfNewOnes()
    {
        var calls = AddAndCall(0, 1);

        _dispatcher.OnAnswered(calls[0], Answer.Handled, At(0));

        Assert.Equal(CallWindow.MaxCalls - 1, AddAndCall(Enumerable.Range(2, 20)).Count);
    }

    [Fact]
    public void Streams_HaveFinished_LeaveNoMemoryAndNoShrunkenWindow()
    {
        var call = Assert.Single(AddAndCall(0));
        var bytes = _dispatcher.StreamBytes;
        _dispatcher.OnAnswered(call, new(AnswerKind.NoRoom), At(0));
        _dispatcher.OnFound(Assert.Single(TakeDue<Lookup>(10)), Subscriptions);

        _dispatcher.OnAnswered(Assert.Single(TakeDue<Call>(10)), Answer.Handled, At(10));

        Assert.Empty(TakeDue<Call>(10));
        Assert.Equal((true, 0), (bytes > 0, _dispatcher.StreamBytes));
        Assert.Equal(CallWindow.MaxCalls, AddAndCall(Enumerable.Range(0, CallWindow.MaxCalls)).Count);
        Assert.Equal(CallWindow.MaxCalls * bytes, _dispatcher.StreamBytes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Call_IsRepeated_TellsWhetherItsFirstTryHadFollowers(int batches)
    {
        var first = Assert.Single(AddAndCall(Enumerable.Repeat(0, batches)));
        _dispatcher.OnAnswered(first, Error, At(0));
        _dispatcher.OnFound(Assert.Single(TakeDue<Lookup>(10)), Subscriptions);

        var repeated = Assert.Single(TakeDue<Call>(10));

        Assert.Empty(repeated.Followers);
        Assert.Equal((batches > 1, batches > 1), (first.HasOfferedFollowers, repeated.HasOfferedFollowers));
    }

    [Fact]
    public void Call_SubscriberHasTakenNoFollower_OffersFewer()
    {
        var first = Assert.Single(AddAndCall(Enumerable.Repeat(0, 20)));

        _dispatcher.OnAnswered(first, Answer.Handled, At(0));

        Assert.InRange(Assert.Single(TakeDue<Call>()).Followers.Count, 1, first.Followers.Count - 1);
    }

    private void Add(params IEnumerable<int> streams)
    {
        foreach (var stream in streams)
        {
            _revision++;
            _dispatcher.Add(Batch(_revision, stream: stream), new(_revision));
        }
    }

    private List<Call> AddAndCall(params IEnumerable<int> streams)
    {
        Add(streams);
        TakeDue<Lookup>().ForEach(lookup => _dispatcher.OnFound(lookup, Subscriptions));
        return TakeDue<Call>();
    }

    private List<T> TakeDue<T>(int second = 0)
    {
        _dispatcher.Sweep(At(second));
        var due = new List<T>();
        while (_dispatcher.TakeDue(At(second)) is { } work)
        {
            due.Add(Assert.IsType<T>(work));
        }

        return due;
    }
}
