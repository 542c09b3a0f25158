using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests watches that join and leave a running stream.</summary>
public sealed class SharedStreamTests
{
    private readonly ScriptedCluster _cluster = new();
    private readonly ScriptedStream _stream;

    public SharedStreamTests() => _stream = new(_cluster);

    [Fact]
    public async Task Changes_MatchSeveralPatterns_ReachEachMatchingWatchOnce()
    {
        var one = await _stream.WatchAsync("/a", 10);
        var all = await _stream.WatchAsync("/*", 10);

        await _stream.ServeAsync(Page("/a@9 /a@10 /b@11 /x/y@12", 13, update: 2));
        await _stream.ServeAsync(Page("/a@10 /b@11 /a@13", 14, update: 2));

        Assert.Equal("/a@10 /a@13", Drain(one));
        Assert.Equal("/a@10 /b@11 /a@13", Drain(all));
    }

    [Theory]
    [InlineData(20, "/a@20 /a@21")]
    [InlineData(21, "/a@21")]
    public async Task Watch_StreamHasNotPassedItsStart_JoinsWithoutAnUpdate(long from, string expected)
    {
        await _stream.WatchAsync("/a", 10);
        await _stream.ServeAsync(Page("", 20));

        var joined = _stream.Attach("/a", from);
        await _stream.ServeAsync(Page("/a@20 /a@21", 22));

        Assert.Equal(expected, Drain(joined));
        await _stream.AssertNoUpdateAsync();
    }

    [Fact]
    public async Task Watch_StreamHasPassedItsStart_RewindsItWithoutDuplicatesForOthers()
    {
        var first = await _stream.WatchAsync("/a", 10);
        await _stream.ServeAsync(Page("/a@19", 20));

        var joined = await _stream.WatchAsync("/a", 19);
        var sharing = _stream.Attach("/a", 19);
        await _stream.ServeAsync(Page("/a@20", 21));
        await _stream.ServeAsync(Page("/a@19 /a@20", 21, update: 2));

        Assert.All([first, joined, sharing], watch => Assert.Equal("/a@19 /a@20", Drain(watch)));
        await _stream.AssertNoUpdateAsync();
    }

    [Fact]
    public async Task Watch_StartsBeforeAPendingRewind_RewindsFurther()
    {
        await _stream.WatchAsync("/a", 10);
        await _stream.ServeAsync(Page("", 20));
        await _stream.WatchAsync("/a", 15);

        _stream.Attach("/a", 14);

        await _cluster.ExpectUpdateAsync("+/a@14");
    }

    [Fact]
    public async Task Watches_JoinWhileAnUpdateIsInFlight_ShareTheNextOne()
    {
        _stream.Attach("/a", 10);
        var first = await _cluster.Updates.TakeAsync();

        _stream.Attach("/a", 11);
        _stream.Attach("/b", 8);
        _stream.Attach("/b", 6);
        _stream.Attach("/c", 7);
        first.Reply(Accepted);

        await _cluster.AcceptUpdateAsync("+/b@6 +/c@7");
        _stream.Attach("/b", 7);
        await _stream.AssertNoUpdateAsync();
    }

    [Theory]
    [InlineData(999, false)]
    [InlineData(1000, true)]
    public async Task Watch_StartsBehindTheStream_JoinsWithinAThousandRevisions(long from, bool joins)
    {
        await _stream.WatchAsync("/a", 10);
        await _stream.ServeAsync(Page("", 2000));

        Assert.Equal(joins, _stream.Multiplexer.TryAttach(Glob.Parse("/b"), new(from)) is not null);
    }

    [Fact]
    public async Task Pattern_HasTwoWatches_IsRemovedWithTheLastAndCanReturn()
    {
        var first = await _stream.WatchAsync("/a", 10);
        var second = _stream.Attach("/a", 10);

        _stream.Multiplexer.Detach(first);
        await _stream.AssertNoUpdateAsync();
        await _stream.ServeAsync(Page("/a@10", 11));
        Assert.Equal(("", "/a@10"), (Drain(first), Drain(second)));
        _stream.Multiplexer.Detach(second);
        await _cluster.AcceptUpdateAsync("-/a");

        var third = await _stream.WatchAsync("/a", 11);
        _stream.Multiplexer.Detach(second);
        await _stream.ServeAsync(Page("/a@11", 12, update: 4));
        Assert.Equal("/a@11", Drain(third));
    }

    [Fact]
    public async Task Watch_BufferOverflows_LeavesAtItsFirstMissedChangeAndDelaysNoOther()
    {
        var slow = await _stream.WatchAsync("/a", 10);
        var other = await _stream.WatchAsync("/b", 10);

        await _stream.ServeAsync(Page("/a@10 /a@11 /a@12 /a@14 /a@15 /b@16", 17, update: 2));

        Assert.Equal((true, 14), (slow.IsClosed, slow.Next.Value));
        Assert.Equal(("/a@10 /a@11 /a@12", "/b@16"), (Drain(slow), Drain(other)));
        await _cluster.ExpectUpdateAsync("-/a");
    }

    [Fact]
    public async Task Page_ReplaysTheHistoryForAnotherWatch_KeepsTheBoundaryOfUnreadChanges()
    {
        var first = await _stream.WatchAsync("/a", 10);
        await _stream.ServeAsync(Page("/a@19", 20));
        await _stream.WatchAsync("/b", 5);

        await _stream.ServeAsync(Page("/b@5", 6, update: 2) with { Status = At(19) });

        Assert.Equal(19, ResultOf(first.ReadAsync(CancellationToken.None).AsTask())?.CompleteThrough.Value);
    }

    [Fact]
    public async Task Rewind_IsRejectedAfterItsPageArrived_ClosesOnlyItsOwnWatchWithoutThatPage()
    {
        var first = await _stream.WatchAsync("/a", 10);
        await _stream.ServeAsync(Page("", 20));
        var old = _stream.Attach("/a", 1);
        var rewind = await _cluster.Updates.TakeAsync();

        (await _stream.TakeRequestAsync()).Push(Page("/a@20", 21, update: 2));
        rewind.Reply(Refused("/a", DoozerErrorCode.TooLate));
        await _stream.AssertNoUpdateAsync();

        Assert.Equal(new("A", DoozerErrorCode.TooLate, "scripted error"), old.Refusal);
        Assert.Equal((Closed, 1), (Drain(old), old.Next.Value));
        Assert.Equal(("/a@20", false), (Drain(first), first.IsClosed));
    }

    [Fact]
    public async Task Pattern_IsRejected_IsRemovedFromTheStream()
    {
        _stream.Attach("/a", 1);
        var update = await _cluster.Updates.TakeAsync();
        _stream.Attach("/b", 10);

        update.Reply(Refused("/a", DoozerErrorCode.AccessDenied));

        await _cluster.ExpectUpdateAsync("+/b@10 -/a");
    }
}
