using System.Collections.Concurrent;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests how a watch stream handles the pages that a node pushes while its request is pending.</summary>
public sealed class PushedPageTests : IWatchChannel
{
    private static readonly TimeSpan Silence = new DoozerClientOptions().SilenceTimeout;
    private static readonly TimeSpan Half = Silence / 2;
    private readonly VirtualTime _time = new();
    private readonly ConcurrentQueue<long> _dispatched = [];
    private readonly TaskCompletionSource<Action<WatchStreamReply>> _push = new();
    private readonly TaskCompletionSource<WatchStreamReply> _last = new();
    private readonly TaskCompletionSource<WatchStreamReply> _probe = new();
    private readonly TaskCompletionSource _probed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _secondChange = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<WatchStreamChanged> _acknowledgment = new();
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly WatchConnection _connection;
    private int _notifications;

    public PushedPageTests()
    {
        var node = new WatchNode("A", () => this, FakeStore.CreateChannels(_time), new(new(), new(), _time), Silence);
        _connection = new(node, Dispatch, (_, _, _) => { });
    }

    [Fact]
    public async Task Pages_KeepArrivingBeyondTheTimeout_AreDispatchedAtOnceWithoutAProbe()
    {
        var (following, push) = await FollowAsync(wait: TimeSpan.Zero);

        for (var next = 1; next <= 10; next++)
        {
            push(Page(next));
            Assert.Equal(next, _dispatched.Count);
            _time.Advance(Half);
        }

        _last.SetResult(Page(11));

        Assert.True(await following.WaitAsync(TestTimes.Hang));
        Assert.Equal(Enumerable.Range(1, 11).Select(next => (long)next), _dispatched);
        Assert.False(_probed.Task.IsCompleted);
    }

    [Fact]
    public async Task Node_FallsSilentAfterAPage_IsProbedOneSilenceAfterThatPage()
    {
        var (following, push) = await FollowAsync(wait: 10 * Silence);
        _time.Advance(Half);
        push(Page(1));

        _time.Advance(Half);
        await _time.WaitForOnlyTimerAsync(Half);
        Assert.False(_probed.Task.IsCompleted);
        _time.Advance(Half);
        await _probed.Task.WaitAsync(TestTimes.Hang);
        _probe.SetException(new IOException("the probe was lost"));

        Assert.False(await following.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Probe_FailsBehindAPage_KeepsTheStream()
    {
        var (following, push) = await FollowAsync(wait: 10 * Silence);
        _time.Advance(Silence);
        await _probed.Task.WaitAsync(TestTimes.Hang);

        push(Page(1));
        _probe.SetException(new IOException("the probe was lost"));
        await _time.WaitForOnlyTimerAsync(Silence);
        _last.SetResult(Page(2));

        Assert.True(await following.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Pages_OvertakeAnAcknowledgment_WaitForItInOrder()
    {
        var (following, push) = await FollowAsync(wait: TestTimes.Hang);
        _connection.Add("/b", new(1));
        await _secondChange.Task.WaitAsync(TestTimes.Hang);

        push(Page(1));
        push(Page(2, update: 2));
        push(Page(3, update: 2));
        Assert.Equal([1], _dispatched);
        _acknowledgment.SetResult(new(default, []));
        _last.SetResult(Page(4, update: 2));

        Assert.True(await following.WaitAsync(TestTimes.Hang));
        Dispatch(_connection);
        Assert.Equal([1, 2, 3, 4], _dispatched);
    }

    Task<WatchStreamChanged> IWatchChannel.Change(WatchStreamChange change)
    {
        if (change.Number == 1)
        {
            return Task.FromResult(new WatchStreamChanged(default, []));
        }

        _secondChange.SetResult();
        return _acknowledgment.Task;
    }

    Task<WatchStreamReply> IWatchChannel.FollowWithCredit(WatchStreamRequest request, Action<WatchStreamReply> onPushed)
    {
        _push.SetResult(onPushed);
        return _last.Task;
    }

    Task<WatchStreamReply> IWatchChannel.Follow(WatchStreamRequest request, CancellationToken cancellationToken)
    {
        _probed.TrySetResult();
        return _probe.Task;
    }

    Task<WatchReply> IWatchChannel.Wait(WatchRequest request, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    private static WatchStreamReply Page(long next, long update = 1) => new(default, [], new(next), update);

    /// <summary>Opens the stream, and returns once its request waits.</summary>
    private async Task<(Task<bool> Following, Action<WatchStreamReply> Push)> FollowAsync(TimeSpan wait)
    {
        _connection.Add("/a", new(1));
        await _opened.Task.WaitAsync(TestTimes.Hang);
        var following = _connection.FollowAsync(wait, limit: 10);
        return (following, await _push.Task.WaitAsync(TestTimes.Hang));
    }

    private void Dispatch(WatchConnection connection)
    {
        lock (_dispatched)
        {
            while (connection.TakePage() is { } page)
            {
                _dispatched.Enqueue(page.Next.Value);
            }

            // The stream calls this method before it sends its first update, and again after the acknowledgment.
            _notifications++;
            if (_notifications == 2)
            {
                _opened.SetResult();
            }
        }
    }
}
