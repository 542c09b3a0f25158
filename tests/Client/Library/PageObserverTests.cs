using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests pages that are pushed over Orleans, which may lose or reorder them.</summary>
public sealed class PageObserverTests
{
    private static readonly GrainId Address = GrainId.Create("sys.client", "observer");
    private readonly VirtualTime _time = new();
    private readonly WatchStreamRequest _request = new(Guid.NewGuid(), TimeSpan.FromSeconds(1), 10);
    private readonly List<WatchStreamRequest> _sent = [];
    private readonly List<int> _pushed = [];
    private readonly PageObserver _observer;

    public PageObserverTests() => _observer = new(_ => Address, _time);

    [Fact]
    public async Task Pages_AreOvertakenByEachOtherAndByTheReply_ArePassedOnInOrderBeforeIt()
    {
        var following = FollowAsync(pushed: 3);

        await _observer.OnPage(_request.Stream, Page(2));
        await _observer.OnPage(_request.Stream, Page(0));
        Assert.Equal([0], _pushed);
        Assert.False(following.IsCompleted);
        await _observer.OnPage(_request.Stream, Page(1));

        Assert.Equal(3, (await following.WaitAsync(TestTimes.Hang)).Pushed);
        Assert.Equal([0, 1, 2], _pushed);
    }

    [Fact]
    public async Task Reply_OfANodeThatPushesNothing_IsReturnedAtOnce()
    {
        var following = FollowAsync(pushed: 0);

        Assert.True(following.IsCompletedSuccessfully);
        await _observer.OnPage(_request.Stream, Page(0));
        Assert.Empty(_pushed);
    }

    [Fact]
    public async Task Page_IsLost_FailsTheRequestWithoutLaterPagesAndPollsFromThenOn()
    {
        var following = FollowAsync(pushed: 2);
        await _observer.OnPage(_request.Stream, Page(1));

        await _time.PassAsync(PageObserver.LatePageTimeout);

        await Assert.ThrowsAsync<TimeoutException>(() => following);
        Assert.Empty(_pushed);
        await FollowAsync(pushed: 0);
        Assert.Equal([Address, default], _sent.Select(request => request.Observer));
    }

    private static WatchStreamReply Page(int pushed) => new(default, [], default, 1) { Pushed = pushed };

    /// <summary>Makes a request whose reply arrives at once, and reports a number of pushed pages.</summary>
    private Task<WatchStreamReply> FollowAsync(int pushed) => _observer.FollowAsync(
        _request,
        request =>
        {
            _sent.Add(request);
            return Task.FromResult(Page(pushed));
        },
        page => _pushed.Add(page.Pushed));
}
