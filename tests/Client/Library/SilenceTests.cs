namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests when calls and watches regard a node as silent.</summary>
public sealed class SilenceTests
{
    private readonly VirtualTime _time = new();
    private readonly DoozerClientOptions _options = new();

    /// <summary>A node without a majority answers pings, and its calls must be free to move to another node.</summary>
    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Channel_ReceivesDataButAnswersNoCall_IsSilentExceptDuringALargeTransfer(bool isTransferring, bool isSilent)
    {
        _options.FrontDoors = 1;
        var pool = new ChannelPool(new PingedTransport(isTransferring), _options, _time, new(1));
        var channel = pool.Next();
        pool.RecordReply(channel);
        Assert.False(pool.IsSilent(channel));

        _time.Advance(_options.SilenceTimeout);

        Assert.Equal(isSilent, pool.IsSilent(channel));
    }

    [Theory]
    [InlineData(0.1, 10, 1)]
    [InlineData(0.9, 10, 4)]
    [InlineData(0.1, 1 << 20, 4)]
    public async Task WatchNode_PickedAfterFailures_KeepsTheLongerSilenceWhileItIsSlowOrBehind(
        double roundTrip, int pageBytes, int silence)
    {
        var retries = new RetryPolicy(_options, new(), _time);
        var node = new WatchNode("A", () => throw new NotSupportedException(), retries, 4 * _options.SilenceTimeout);
        var reply = new TaskCompletionSource<bool>();
        var request = node.Measure(reply.Task);

        _time.Advance(roundTrip * _options.SilenceTimeout);
        reply.SetResult(true);
        await request;
        Assert.Equal(4 * _options.SilenceTimeout, node.Silence);
        node.RecordPage([new(DoozerEventKind.Set, "/a", new byte[pageBytes], new(1), null)]);

        Assert.Equal(silence * _options.SilenceTimeout, node.Silence);
    }

    private sealed class PingedTransport(bool isTransferring) : IStoreTransport
    {
        public IStoreChannel this[int index] => throw new NotSupportedException();

        public IWatchChannel GetWatchChannel(string node) => throw new NotSupportedException();

        public bool HasReceivedSince(int index, long timestamp) => true;

        public bool HasLargeTransfer(int index) => isTransferring;
    }
}
