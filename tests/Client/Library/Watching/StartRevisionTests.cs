using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests what the client verifies before a watch starts. The store is at revision 9.</summary>
public sealed class StartRevisionTests
{
    private readonly ScriptedCluster _cluster = new() { Options = { UsesWatchStream = false } };
    private readonly DoozerClient _client;

    public StartRevisionTests() => _client = _cluster.CreateClient();

    [Theory]
    [InlineData(0, 1)]
    [InlineData(10, 10)]
    public async Task Watch_ClientHasSeenThePreviousRevision_StartsWithoutARead(long from, long start)
    {
        await _client.RevisionAsync();

        _ = _client.WaitAsync("/a", new(from));

        Assert.Empty(_cluster.AwaitedRevisions);
        Assert.Equal(start, _cluster.Polls.Take().Request.From.Value);
    }

    [Fact]
    public async Task Watch_ClientHasNotSeenThePreviousRevision_WaitsForItThroughAnOutage()
    {
        await _client.RevisionAsync();
        _cluster.Revision = 10;
        _cluster.StartOutage();

        _ = _client.WaitAsync("/a", new(11));

        Assert.Equal([DoozerRead.AtLeast(new(10)), DoozerRead.AtLeast(new(10))], _cluster.AwaitedRevisions);
        Assert.Equal(11, _cluster.Polls.Take().Request.From.Value);
    }

    [Fact]
    public async Task Watch_RevisionIsFromAReplacedStore_ThrowsTooLate()
    {
        await _client.RevisionAsync();
        _cluster.Id = "second";
        _cluster.Revision = 50;

        Assert.Throws<DoozerTooLateException>(() => ResultOf(_client.WaitAsync("/a", new(11))));
    }

    [Fact]
    public void Watch_IsTheClientsFirstCall_StillNoticesAReplacedStore()
    {
        var change = _client.WaitAsync("/a", new(1));

        _cluster.Id = "second";
        _cluster.Polls.Take().Reply(History("", 10));

        Assert.Throws<DoozerTooLateException>(() => ResultOf(change));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Watch_IsAlreadyCanceled_ThrowsAndDelaysNoLaterCall(bool hasRevision)
    {
        await _client.RevisionAsync();

        var watch = _client.WatchAsync("/a", hasRevision ? new Revision(10) : null, new(canceled: true));

        Assert.Equal(9, ResultOf(_client.RevisionAsync()).Value);
        Assert.ThrowsAny<OperationCanceledException>(() => ResultOf(watch.FirstAsync().AsTask()));
    }

    [Fact]
    public async Task Watch_ClientIsDisposed_ThrowsBeforeItIsEnumerated()
    {
        await _client.DisposeAsync();

        Assert.Throws<ObjectDisposedException>(() => _client.WatchAsync("/a"));
    }

    [Fact]
    public void Watch_PageEndsInsideATransaction_ContinuesAfterIt()
    {
        var watch = _client.WatchAsync("/a", new Revision(10)).GetAsyncEnumerator();
        var first = watch.MoveNextAsync().AsTask();
        _cluster.Polls.Take().Reply(History("/a@10", 11, revision: 30));
        Assert.True(ResultOf(first));

        var second = watch.MoveNextAsync().AsTask();
        _cluster.Polls.Take().Reply(History("", 20, revision: 30));

        Assert.False(second.IsCompleted);
        Assert.Equal(20, _cluster.Polls.Take().Request.From.Value);
    }
}
