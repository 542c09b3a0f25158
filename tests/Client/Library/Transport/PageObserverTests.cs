using Microsoft.Extensions.Logging.Abstractions;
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
    private int _registrations;

    public PageObserverTests() => _observer = new(Register, _time, NullLogger.Instance);

    [Fact]
    public async Task Pages_AreOvertakenByEachOtherAndByTheReply_ArePassedOnInOrderBeforeIt()
    {
        var following = FollowAsync(pushed: 3);

        await _observer.OnPage(request: 1, Page(2));
        await _observer.OnPage(request: 1, Page(0));
        Assert.Equal([0], _pushed);
        Assert.False(following.IsCompleted);
        await _observer.OnPage(request: 1, Page(1));

        Assert.Equal(3, (await following.WaitAsync(TestTimes.Hang)).Pushed);
        Assert.Equal([0, 1, 2], _pushed);
    }

    [Fact]
    public async Task Pages_AreRepeatedOrBelongToAnEarlierRequest_AreDropped()
    {
        await FollowAsync(pushed: 0);
        var following = FollowAsync(pushed: 2);

        await _observer.OnPage(_sent[0].Id, Page(0));
        Assert.Empty(_pushed);
        await _observer.OnPage(_sent[1].Id, Page(0));
        await _observer.OnPage(_sent[1].Id, Page(0));
        await _observer.OnPage(_sent[1].Id, Page(1));

        await following.WaitAsync(TestTimes.Hang);
        Assert.Equal([0, 1], _pushed);
    }

    [Fact]
    public async Task Reply_OfANodeThatPushesNothing_IsReturnedAtOnce()
    {
        var following = FollowAsync(pushed: 0);

        Assert.True(following.IsCompletedSuccessfully);
        await _observer.OnPage(request: 1, Page(0));
        Assert.Empty(_pushed);
    }

    [Fact]
    public async Task Page_IsLostWhileTheRequestWaits_FailsItWithoutPassingOnLaterPages()
    {
        var following = _observer.FollowAsync(
            _request, _ => new TaskCompletionSource<WatchStreamReply>().Task, page => _pushed.Add(page.Pushed));
        await _observer.OnPage(request: 1, Page(1));

        await _time.PassAsync(OrderedPages.GapTimeout);

        await Assert.ThrowsAsync<PageLostException>(() => following.WaitAsync(TestTimes.Hang));
        Assert.Empty(_pushed);
    }

    [Fact]
    public async Task LastPage_IsLost_FailsTheRequestAndPollsForAWhile()
    {
        var following = FollowAsync(pushed: 1);

        await _time.PassAsync(OrderedPages.GapTimeout);

        await Assert.ThrowsAsync<PageLostException>(() => following.WaitAsync(TestTimes.Hang));
        await FollowAsync(pushed: 0);
        _time.Advance(PageObserver.PauseAfterLoss);
        await FollowAsync(pushed: 0);
        Assert.Equal([Address, default, Address], _sent.Select(request => request.Observer));
    }

    [Fact]
    public async Task Page_ArrivesAfterItsRequestFailed_IsDropped()
    {
        await Assert.ThrowsAsync<IOException>(() => _observer.FollowAsync(
            _request, _ => Task.FromException<WatchStreamReply>(new IOException()), page => _pushed.Add(page.Pushed)));

        await _observer.OnPage(request: 1, Page(0));

        Assert.Empty(_pushed);
    }

    [Fact]
    public async Task Observer_ServesSeveralRequests_IsRegisteredOnce()
    {
        await FollowAsync(pushed: 0);
        await FollowAsync(pushed: 0);

        Assert.Equal(1, _registrations);
    }

    private GrainId Register(IPageObserver observer)
    {
        _registrations++;
        return Address;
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
