using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests where and when watches resume after their stream is lost.</summary>
public sealed class StreamFailureTests
{
    private readonly ScriptedCluster _cluster = new();
    private readonly ScriptedStream _stream;

    public StreamFailureTests() => _stream = new(_cluster);

    [Theory]
    [InlineData(10, "+/a@20")]
    [InlineData(30, "+/a@30")]
    public async Task IdleWatch_StreamIsLost_ResumesAtItsProgressOnAnotherNode(long from, string expected)
    {
        await _stream.WatchAsync("/a", from);
        await _stream.ServeAsync(Page("", 20));

        await _stream.FailAsync();

        Assert.Equal("B", (await _cluster.ExpectUpdateAsync(expected)).Node);
        Assert.True(_cluster.HasFailedAWatch("A"));
    }

    [Fact]
    public async Task Rewind_TwoStreamsAreLostBeforeItsFirstPage_IsRepeated()
    {
        var first = await _stream.WatchAsync("/a", 10);
        await _stream.ServeAsync(Page("/a@15", 20));
        var joined = await _stream.WatchAsync("/a", 12);

        await _stream.FailAsync();
        (await _cluster.ExpectUpdateAsync("+/a@12")).Fail();
        await _cluster.AcceptUpdateAsync("+/a@12");
        await _stream.ServeAsync(Page("/a@15 /a@20", 21));

        Assert.All([first, joined], watch => Assert.Equal("/a@15 /a@20", Drain(watch)));
    }

    [Fact]
    public async Task LostStream_StillPushesAPage_IsIgnored()
    {
        var watch = await _stream.WatchAsync("/a", 10);
        await _stream.ServeAsync(Page("", 20));
        var lost = await _stream.TakeRequestAsync();
        lost.Fail();
        await _cluster.AcceptUpdateAsync("+/a@20");

        lost.Push(Page("/a@25", 26));
        await _stream.ServeAsync(Page("/a@20 /a@25", 26));

        Assert.Equal("/a@20 /a@25", Drain(watch));
    }

    [Fact]
    public async Task Streams_FailWithoutAPage_BackOffLongerUntilOneServes()
    {
        _stream.Attach("/a", 10);
        (await _cluster.Updates.TakeAsync()).Fail();
        (await _cluster.Updates.TakeAsync()).Fail();
        await _cluster.AcceptUpdateAsync("+/a@10");
        await _stream.ServeAsync(Page("", 20));

        await _stream.FailAsync();
        (await _cluster.Updates.TakeAsync()).Fail();
        await _cluster.ExpectUpdateAsync("+/a@20");

        Assert.Equal([10, 20, 10], _cluster.BackoffsMs);
    }

    [Fact]
    public async Task Watch_StartsDuringAnOutage_OpensItsStreamAfterIt()
    {
        _cluster.StartOutage();

        _stream.Attach("/a", 10);

        await _cluster.ExpectUpdateAsync("+/a@10");
    }

    [Fact]
    public async Task Stream_LastWatchLeaves_EndsAndTheNextWatchOpensAnother()
    {
        var watch = await _stream.WatchAsync("/a", 10);
        var request = await _stream.TakeRequestAsync();
        _stream.Multiplexer.Detach(watch);
        await _cluster.AcceptUpdateAsync("-/a");
        request.Push(Page("", 5000));
        request.Reply(Page("", 5000));

        // A watch that starts this far back cannot join the old stream.
        await Wait.UntilAsync(() => _stream.Multiplexer.TryAttach(Glob.Parse("/b"), new(10)) is not null, "the stream's end");

        Assert.NotEqual(request.Request.Stream, (await _cluster.ExpectUpdateAsync("+/b@10")).Request.Stream);
        Assert.True(_cluster.Follows.IsEmpty);
    }

    [Theory]
    [InlineData(DoozerErrorCode.AccessDenied)]
    [InlineData(DoozerErrorCode.Other)]
    public async Task Stream_FailsPermanently_ClosesAllWatchesAndServesLaterOnes(DoozerErrorCode error)
    {
        Subscription[] watches = [await _stream.WatchAsync("/a", 10), await _stream.WatchAsync("/b", 10)];

        await _stream.FailAsync(error == DoozerErrorCode.Other ? new ArgumentException("bad") : new DoozerException(error, "no"));

        foreach (var watch in watches)
        {
            Assert.Null(await watch.ReadAsync(CancellationToken.None).AsTask().WaitAsync(TestTimes.Hang));
            Assert.Equal((null, error), (watch.Refusal!.Node, watch.Refusal.Error));
        }

        await _stream.WatchAsync("/c", 10);
    }
}
