using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Runtime.Tests.Watches;

/// <summary>Where streams start, and how they close, on a node whose clock is stopped.</summary>
public sealed class WatchLifetimeTests : IDirectoryObserver, IAsyncLifetime
{
    private readonly TaskCompletionSource<DirectoryChanges> _delivered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private OpenStore _store = null!;

    public Task InitializeAsync()
    {
        var self = NodeId.Parse("SELF");
        var journal = new InlineJournal(new(new()), self, NodeId.Parse("OTHER"));
        var services = LoneNode.CreateServices(self, journal, new FakeTimeProvider());
        _store = LoneNode.Load("default", services, new() { State = new() { History = 10 } });
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await _store.DisposeAsync();

    Task IDirectoryObserver.OnChanges(DirectoryChanges changes)
    {
        _delivered.TrySetResult(changes);
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Follow_StreamIsClosedMeanwhile_IsUnavailableAtOnce()
    {
        var id = Guid.NewGuid();
        _store.Watches.Streams.Change(new(id, 1, [new("/a/*", new(1))], []));
        var pending = _store.Watches.Streams.FollowAsync(new(id, TimeSpan.FromSeconds(1), 1), default);

        _store.Watches.Streams.Remove(id);

        Assert.Equal(DoozerErrorCode.Unavailable, (await pending.WaitAsync(TestTimes.Hang)).Status.Error);
    }

    [Fact]
    public async Task Observer_LaggingNodeCompactsChangesBeforeItsStart_IsNotTooLate()
    {
        _store.Watches.Observers.Subscribe("/a", new(Guid.NewGuid(), new(100)), this);

        Write(100);

        var batch = await _delivered.Task.WaitAsync(TestTimes.Hang);
        Assert.Equal(DoozerErrorCode.None, batch.Status.Error);
        Assert.Equal(new Revision(100), Assert.Single(batch.Events).Revision);
    }

    [Fact]
    public async Task Subscribe_RejectedWithTheIdOfAnOpenSubscription_LeavesItOpen()
    {
        var request = new SubscribeRequest(Guid.NewGuid(), new(1));
        _store.Watches.Observers.Subscribe("/a", request, this);

        var status = _store.Watches.Observers.Subscribe("/a", request with { Pattern = "a b" }, this);
        Write(1);

        Assert.Equal(DoozerErrorCode.BadPath, status.Error);
        Assert.Single((await _delivered.Task.WaitAsync(TestTimes.Hang)).Events);
    }

    private void Write(int count)
    {
        var command = CommandCodec.Encode(new Command(null, WriteKind.Set, "/a/x", default, Revision.Clobber));
        var machine = _store.Host.RequiredMachine;
        machine.Apply(machine.Applied.Next, BatchCodec.Encode([.. Enumerable.Repeat(command, count)]));
        _store.Watches.Directories.RouteAppliedChanges();
    }
}
