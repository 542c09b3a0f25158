using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

public sealed class WatchReconnectionTests
{
    [Fact]
    public async Task NewStream_WatchesShareAPattern_StartsAtTheEarliestOfThem()
    {
        var time = new FakeTimeProvider();
        var channel = new RecordingChannel();
        var node = new WatchNode("A", () => channel, FakeStore.CreateChannels(time), new(new(), new(), time), TestTimes.Hang);
        var groups = new WatchGroups();
        foreach (var from in new[] { 20, 10, 30 })
        {
            groups.Add(new(Glob.Parse("/d/*"), new(from), 10), connection: null);
        }

        groups.AddAllTo(new(node, _ => { }, (_, _, _) => { }));

        Assert.Equal(new("/d/*", new(10)), Assert.Single((await channel.First.Task.WaitAsync(TestTimes.Hang)).Added));
    }

    private sealed class RecordingChannel : IWatchChannel
    {
        public TaskCompletionSource<WatchStreamChange> First { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<WatchStreamChanged> Change(WatchStreamChange change)
        {
            First.TrySetResult(change);
            return Task.FromResult(new WatchStreamChanged(default, []));
        }

        public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }
}
