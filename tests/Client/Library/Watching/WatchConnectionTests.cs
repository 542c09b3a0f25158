using System.Collections.Concurrent;
using Orleans.Doozer.Grains;
using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests which replies end a stream, and which of them count against its node.</summary>
public sealed class WatchConnectionTests
{
    private readonly ScriptedCluster _cluster = new();
    private readonly ConcurrentQueue<(long Update, RefusedGlob Glob)> _refused = new();
    private readonly WatchConnection _connection;

    public WatchConnectionTests()
    {
        _connection = new(_cluster.CreateNode(silenceMs: 2400), _ => { }, (_, update, glob) => _refused.Enqueue((update, glob)));
        _connection.Add("/a", new(10));
    }

    [Theory]
    [InlineData(DoozerErrorCode.Unavailable, true)]
    [InlineData(DoozerErrorCode.TooLate, false)]
    public async Task Request_IsRejected_EndsTheStreamWithoutAPage(DoozerErrorCode error, bool blamesNode)
    {
        var following = FollowAsync();
        await _cluster.AcceptUpdateAsync("+/a@10");

        (await _cluster.Follows.TakeAsync()).Reply(new(Failure(error), [], default, 0));

        Assert.False(await following);
        Assert.Null(_connection.TakePage());
        Assert.Equal(blamesNode, _cluster.HasFailedAWatch("A"));
    }

    [Fact]
    public async Task Update_NodeIsUnavailable_EndsTheStreamWithoutFurtherCalls()
    {
        var following = FollowAsync();
        var update = await _cluster.Updates.TakeAsync();
        _connection.Add("/b", new(10));

        update.Reply(new(Failure(DoozerErrorCode.Unavailable), []));

        Assert.False(await following);
        Assert.True(_cluster.Updates.IsEmpty);
        Assert.True(_cluster.Follows.IsEmpty);
        Assert.True(_cluster.HasFailedAWatch("A"));
        Assert.Empty(_refused);
    }

    [Fact]
    public async Task Update_ExceedsALimit_RejectsItsPatternsWithTheNodesReason()
    {
        (await _cluster.Updates.TakeAsync()).Reply(new(Failure(DoozerErrorCode.LimitExceeded), []));

        Assert.False(await FollowAsync());
        Assert.Equal((1, new("/a", DoozerErrorCode.LimitExceeded, "scripted error")), Assert.Single(_refused));
        Assert.False(_cluster.HasFailedAWatch("A"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Acknowledgment_IsLost_EndsTheStreamAndWithholdsThePagesOfItsUpdate(bool hasPage)
    {
        await _cluster.AcceptUpdateAsync("+/a@10");
        _connection.Add("/b", new(1));
        var update = await _cluster.Updates.TakeAsync();
        var following = FollowAsync();
        if (hasPage)
        {
            _cluster.Follows.Take().Reply(Page("/b@10", 11, update: 2));
        }

        update.Fail();

        Assert.False(await following);
        Assert.Null(_connection.TakePage());
        Assert.True(_cluster.HasFailedAWatch("A"));
    }

    [Fact]
    public async Task Page_ArrivesQuicklyAfterASlowUpdate_RestoresTheShortSilence()
    {
        var update = await _cluster.Updates.TakeAsync();
        await _cluster.Time.WaitForTimerAsync(_cluster.Options.SilenceTimeout);
        _cluster.Time.Advance(Ms(400));
        update.Reply(Accepted);
        var following = FollowAsync();

        (await _cluster.Follows.TakeAsync()).Reply(Page("", 11));

        Assert.True(await following);
        Assert.Equal(_cluster.Options.SilenceTimeout, _connection.Node.Silence);
    }

    private Task<bool> FollowAsync() => _connection.FollowAsync(Ms(4000), limit: 10).WaitAsync(TestTimes.Hang);
}
