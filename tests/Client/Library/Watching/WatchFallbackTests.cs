using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests watches whose grains Orleans has pinned to a failed gateway.</summary>
public sealed class WatchFallbackTests
{
    [Fact]
    public async Task Pick_OnlyTheFailedNodesStoreChannelAnswers_UsesThatChannel()
    {
        var time = new VirtualTime();
        var options = new DoozerClientOptions();
        var connection = new ClusterConnection();
        var grains = FakeStore.Create().Grains;
        var transport = new BlockedWatchGrains(new(() => grains, options));
        var retries = new RetryPolicy(options, connection, time);
        var starts = new WatchStartResolver(Task.CompletedTask, () => Task.FromResult(default(ReadStatus)));
        var picker = new NodePicker(transport, new(transport, options, connection, retries, starts, new(time), time), retries);
        var failed = await picker.PickAsync(null, 0, [], null, CancellationToken.None);

        var next = await picker.PickAsync(failed!.Id, 1, [], null, CancellationToken.None);

        Assert.Equal(failed.Id, next!.Id);
        Assert.True(await next.IsAliveAsync(CancellationToken.None));
    }

    private sealed class BlockedWatchGrains(OrleansTransport inner) : IStoreTransport, IPinnedRoutes
    {
        public IPinnedRoutes PinnedRoutes => this;

        public int SpareKeys => inner.SpareKeys;

        public IStoreChannel this[int index] => inner[index];

        public IWatchChannel GetWatchChannel(string node) => throw new NotSentException("the gateway has failed");

        public IWatchChannel FindDirectWatches(string node) => inner.GetWatchChannel(node);

        public IStoreChannel OpenSpare(int key) => inner.OpenSpare(key);

        public IStoreChannel OpenRelay(string node) => inner.OpenRelay(node);
    }
}
