using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests watches that move between the shared stream and the history.</summary>
public sealed class StreamToHistoryTests
{
    private readonly ScriptedCluster _cluster = new();
    private readonly ScriptedStream _stream;
    private readonly DoozerClient _client;

    public StreamToHistoryTests()
    {
        _stream = new(_cluster);
        _client = _cluster.CreateClient();
    }

    [Fact]
    public async Task SlowWatch_HasReadTheHistory_ReturnsToTheStreamWithoutAGap()
    {
        var changes = _client.WatchAsync("/a", new Revision(10)).Take(5).ToListAsync().AsTask();
        await _cluster.AcceptUpdateAsync("+/a@10");
        var request = await _cluster.Follows.TakeAsync();

        request.Push(Page("/a@10 /a@11 /a@12 /a@14", 15));
        await _cluster.AcceptUpdateAsync("-/a");
        var poll = await _cluster.Polls.TakeAsync();
        Assert.Equal((14, TimeSpan.Zero), (poll.Request.From.Value, poll.Request.MaxWait));
        poll.Reply(History("/a@14", 20));
        await _cluster.AcceptUpdateAsync("+/a@20");
        request.Push(Page("/a@20", 21, update: 3));

        Assert.Equal("/a@10 /a@11 /a@12 /a@14 /a@20", Describe(await changes.WaitAsync(TestTimes.Hang)));
    }

    [Fact]
    public async Task Watch_StreamHasNoRoom_WaitsInAPollAtAnotherNode()
    {
        _ = _client.WaitAsync("/a", new(10));

        (await _cluster.Updates.TakeAsync()).Reply(Refused("/a", DoozerErrorCode.LimitExceeded));

        var poll = await _cluster.Polls.TakeAsync();
        Assert.Equal(("B", 10, _cluster.Options.WatchWait), (poll.Node, poll.Request.From.Value, poll.Request.MaxWait));
    }

    [Fact]
    public async Task Watch_IsDenied_ThrowsWithoutAPoll()
    {
        var change = _client.WaitAsync("/a", new(10));

        (await _cluster.Updates.TakeAsync()).Reply(Refused("/a", DoozerErrorCode.AccessDenied));

        var denial = await Assert.ThrowsAnyAsync<DoozerException>(() => change.WaitAsync(TestTimes.Hang));
        Assert.Equal(DoozerErrorCode.AccessDenied, denial.Code);
        Assert.True(_cluster.Polls.IsEmpty);
    }

    [Fact]
    public async Task Watch_ClientIsDisposed_Throws()
    {
        var change = _client.WaitAsync("/a", new(10));
        var update = await _cluster.Updates.TakeAsync();

        await _client.DisposeAsync();
        update.Fail();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => change.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Transaction_StreamContinuesBeforeTheReaderLeavesIt_IsReadAgainAfterTheLastDeliveredChange()
    {
        var transactions = _client.WatchTransactionsAsync("/*", new(10), CancellationToken.None).GetAsyncEnumerator();
        var first = transactions.MoveNextAsync().AsTask();
        await _cluster.AcceptUpdateAsync("+/*@10");
        await _stream.ServeAsync(Page("/a@10 /a@11", 12) with { Status = At(12), CompleteThrough = new(10) });
        Assert.True(await first.WaitAsync(TestTimes.Hang));
        Assert.Equal("/a@10", Describe(transactions.Current));
        await _stream.ServeAsync(Page("/b@12", 13));

        var second = transactions.MoveNextAsync().AsTask();
        var poll = _cluster.Polls.Take();
        poll.Reply(History("/b@12", 13));

        Assert.Equal(12, poll.Request.From.Value);
        Assert.True(ResultOf(second));
        Assert.Equal("/a@11 /b@12", Describe(transactions.Current));
    }
}
