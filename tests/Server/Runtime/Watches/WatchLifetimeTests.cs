using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Replication;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Tests.Watches;

/// <summary>Where streams start, and how they close, on a node whose clock is stopped.</summary>
public sealed class WatchLifetimeTests : IDirectoryGrains, IDirectoryObserver, IAsyncLifetime
{
    private readonly NodeIdentity _identity = NodeIdentity.Open(new DoozerOptions { InMemory = true });
    private readonly DoozerMetrics _metrics = new();
    private readonly MemoryJournal _journal = new();
    private readonly TaskCompletionSource<DirectoryChanges> _delivered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private StoreHost _host = null!;

    bool IDirectoryGrains.AreReachable => true;

    private DirectoryTree Tree => _host.Directories;

    public Task InitializeAsync()
    {
        var services = new StoreHostServices(
            _identity, null!, null!, _journal, new(), new FakeTimeProvider(), NullLogger.Instance, _metrics, 1, null!)
        {
            Directories = this,
        };
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([_identity.Self, NodeId.Parse("OTHER")]));
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(new StateMachine(new()).CaptureAt(Slot.Zero), [voters]));
        _host = new("default", services, new() { State = new() { History = 10 } }, PersistedState.Empty, snapshot);
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await _host.DisposeAsync();
        await _journal.DisposeAsync();
        _metrics.Dispose();
        _identity.Dispose();
    }

    Func<ChangeBatch, Task<Revision>> IDirectoryGrains.Connect(string path)
    {
        var activation = new DirectoryActivation(Tree, path, () => { });
        return batch => Task.FromResult(activation.Apply(batch));
    }

    Task IDirectoryObserver.OnChanges(DirectoryChanges changes)
    {
        _delivered.TrySetResult(changes);
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Follow_StreamIsClosedMeanwhile_IsUnavailableAtOnce()
    {
        var id = Guid.NewGuid();
        _host.WatchStreams.Change(new(id, 1, [new("/a/*", new(1))], []));
        var pending = _host.WatchStreams.FollowAsync(new(id, TimeSpan.FromSeconds(1), 1), default);

        _host.WatchStreams.Remove(id);

        Assert.Equal(DoozerErrorCode.Unavailable, (await pending.WaitAsync(TestTimes.Hang)).Status.Error);
    }

    [Fact]
    public async Task Observer_LaggingNodeCompactsChangesBeforeItsStart_IsNotTooLate()
    {
        _host.Observers.Subscribe("/a", new(Guid.NewGuid(), new(100)), this);

        Write(100);

        var batch = await _delivered.Task.WaitAsync(TestTimes.Hang);
        Assert.Equal(DoozerErrorCode.None, batch.Status.Error);
        Assert.Equal(new Revision(100), Assert.Single(batch.Events).Revision);
    }

    [Fact]
    public async Task Subscribe_RejectedWithTheIdOfAnOpenSubscription_LeavesItOpen()
    {
        var request = new SubscribeRequest(Guid.NewGuid(), new(1));
        _host.Observers.Subscribe("/a", request, this);

        var status = _host.Observers.Subscribe("/a", request with { Pattern = "a b" }, this);
        Write(1);

        Assert.Equal(DoozerErrorCode.BadPath, status.Error);
        Assert.Single((await _delivered.Task.WaitAsync(TestTimes.Hang)).Events);
    }

    private void Write(int count)
    {
        var command = CommandCodec.Encode(new Command(null, WriteKind.Set, "/a/x", default, Revision.Clobber));
        _host.Machine!.Apply(_host.Machine.Applied.Next, BatchCodec.Encode([.. Enumerable.Repeat(command, count)]));
        Tree.RouteAppliedChanges();
    }
}
