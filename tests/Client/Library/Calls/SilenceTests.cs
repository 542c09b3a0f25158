using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests when calls and watches regard a node as silent.</summary>
public sealed class SilenceTests
{
    private readonly VirtualTime _time = new();
    private readonly DoozerClientOptions _options = new();

    /// <summary>A node without a majority answers local reads, and its other calls must be free to move.</summary>
    [Fact]
    public void Channel_AnswersOnlyLocalReads_IsSilentForOtherCalls()
    {
        var pool = FakeStore.CreateChannels(_time);
        var channel = pool.Next();
        pool.RecordReply(channel, _time.GetTimestamp(), isServed: true);
        Assert.False(pool.IsSilent(channel, isLocal: false));

        _time.Advance(_options.SilenceTimeout);
        pool.RecordReply(channel, _time.GetTimestamp(), isServed: false);

        Assert.True(pool.IsSilent(channel, isLocal: false));
        Assert.False(pool.IsSilent(channel, isLocal: true));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Channel_AnswersNoCall_IsSilentExceptDuringALargeTransfer(bool isTransferring)
    {
        var connection = new FakeConnection("A") { HasLargeTransfer = isTransferring };
        var channel = new ChannelState(ChannelKind.Connection, 0) { Opened = connection };

        Assert.Equal(!isTransferring, FakeStore.CreateChannels(_time).IsSilent(channel, isLocal: false));
    }

    [Fact]
    public async Task Attempt_CanceledAndStillUnansweredAtTheFailoverTime_CountsAsAFailure()
    {
        var store = FakeStore.Create().Store;
        store.OnPosition = () => new TaskCompletionSource<ReadStatus>().Task;
        using var cancellation = new CancellationTokenSource();
        var read = store.CreateClient(_time).RevisionAsync(cancellationToken: cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
        Assert.Empty(store.RouteChannels);

        _time.Advance(_options.SilenceTimeout);

        await store.UntilAsync(() => store.RouteChannels.Count >= _options.FrontDoors);
    }

    [Theory]
    [InlineData(0.1, 10, 1)]
    [InlineData(0.9, 10, 4)]
    [InlineData(0.1, 1 << 20, 4)]
    public async Task WatchNode_PickedAfterFailures_KeepsTheLongerSilenceWhileItIsSlowOrBehind(
        double roundTrip, int pageBytes, int silence)
    {
        var retries = new RetryPolicy(_options, new(), _time);
        var node = new WatchNode(
            "A", () => throw new NotSupportedException(), FakeStore.CreateChannels(_time), retries, 4 * _options.SilenceTimeout);
        var reply = new TaskCompletionSource<bool>();
        var request = node.Measure(reply.Task);

        _time.Advance(roundTrip * _options.SilenceTimeout);
        reply.SetResult(true);
        await request;
        Assert.Equal(4 * _options.SilenceTimeout, node.Silence);
        node.RecordPage([new(DoozerEventKind.Set, "/a", new byte[pageBytes], new(1), null)]);

        Assert.Equal(silence * _options.SilenceTimeout, node.Silence);
    }
}
