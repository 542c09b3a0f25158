using System.Collections.Concurrent;
using System.Threading.Channels;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Observers of directory grains, and <see cref="DirectorySubscriber"/>.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DirectoryObserverTests(OverOrleans shared) : IClassFixture<OverOrleans>, IDisposable
{
    private static readonly TimeSpan NoHeartbeat = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FastHeartbeat = TimeSpan.FromMilliseconds(100);
    private readonly string _directory = SharedCluster.NewDirectory();
    private readonly CancellationTokenSource _stop = new(TestTimes.Hang);

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    [Fact]
    public async Task Observer_ThatFailsOnce_ReceivesTheSameBatchBeforeTheNext()
    {
        var first = await WriteAsync("a");
        await using var observer = await SubscribeAsync(first);
        var failed = await observer.NextAsync();
        var second = await WriteAsync("sub/b");

        failed.Acknowledged.SetException(new InvalidOperationException("not now"));

        Assert.Equal([first], failed.Revisions);
        Assert.Equal([first], (await observer.AcknowledgeNextAsync()).Revisions);
        Assert.Equal([second], (await observer.AcknowledgeNextAsync()).Revisions);
    }

    [Fact]
    public async Task Observer_ThatIsSlow_DelaysNoOtherAndThenReceivesTheRestInOneBatch()
    {
        var first = await WriteAsync("a");
        await using var slow = await SubscribeAsync(first);
        await using var fast = await SubscribeAsync(first.Next);
        var held = await slow.NextAsync();

        var written = new List<Revision>();
        for (var i = 0; i < 5; i++)
        {
            written.Add(await WriteAsync("a"));
            Assert.Equal([written[^1]], (await fast.AcknowledgeNextAsync()).Revisions);
        }

        held.Acknowledged.SetResult();
        Assert.Equal(written, (await slow.AcknowledgeNextAsync()).Revisions);
    }

    [Fact]
    public async Task Observer_ThatAlwaysFails_IsDroppedAfterThreeAttempts()
    {
        await using var dead = await SubscribeAsync(await WriteAsync("a"));

        for (var attempt = 0; attempt < 3; attempt++)
        {
            (await dead.NextAsync()).Acknowledged.SetException(new InvalidOperationException("broken"));
        }

        await shared.Cluster.UntilAsync(() => !IsWatched(), "the subscription is still open");
    }

    [Fact]
    public async Task Observer_WithAPatternAndNoMatch_ReceivesProgressUntilItUnsubscribes()
    {
        var first = await WriteAsync("a");
        await using (var observer = await SubscribeAsync(first, "*.json", FastHeartbeat))
        {
            for (var next = first; next <= first;)
            {
                var batch = await observer.AcknowledgeNextAsync();
                Assert.Empty(batch.Revisions);
                next = batch.Changes.Next;
            }
        }

        await shared.Cluster.UntilAsync(() => !IsWatched(), "the subscription is still open");
    }

    [Fact]
    public async Task Subscriber_HandlerThrows_ContinuesWithThatBatchWhenRunAgain()
    {
        var first = await WriteAsync("a");
        var subscriber = new DirectorySubscriber(shared.Cluster.GetService<IGrainFactory>(2), _directory, first);
        await Assert.ThrowsAsync<FormatException>(() => subscriber.RunAsync(_ => throw new FormatException(), _stop.Token));

        var seen = new ConcurrentQueue<Revision>();
        var run = RunAsync(subscriber, seen);

        await shared.Cluster.UntilAsync(() => subscriber.Cursor > first, "the change was not handled");
        Assert.Equal([first], seen);
        await StopAsync(run);
        await shared.Cluster.UntilAsync(() => !IsWatched(), "the subscription is still open");
    }

    [Fact]
    public async Task Subscriber_InvalidPatternOrStore_Throws()
    {
        var grains = shared.Cluster.ClusterClient;

        await Assert.ThrowsAsync<DoozerBadPathException>(() => RunAsync(new(grains, "/a", default) { Pattern = "a b" }, []));
        await Assert.ThrowsAsync<DoozerException>(() => RunAsync(new(grains, "/a", default) { Store = "unknown" }, []));
    }

    [Fact]
    public async Task Subscriber_LostAcknowledgementsAndASiloRestart_HandlesEachChangeOnce()
    {
        var filter = new LoseAcknowledgements();
        await using var cluster = await TestCluster.StartAsync(1, options =>
        {
            options.OnDisk = true;
            options.ConfigureSilo = silo => silo.AddOutgoingGrainCallFilter(filter.InvokeAsync);
        });
        List<Revision> written = [await cluster.Client.CreateAsync("/d/a", default)];
        var seen = new ConcurrentQueue<Revision>();
        var run = RunAsync(new(cluster.ClusterClient, "/d", written[0]) { Heartbeat = FastHeartbeat }, seen);
        await cluster.UntilAsync(() => filter.Deliveries >= 2, "the first batch was not sent again");

        await cluster.RestartNodeAsync(0);
        written.Add(await cluster.ClientOf(0).CreateAsync("/d/b", default));

        await cluster.UntilAsync(() => seen.Contains(written[^1]), "the subscriber did not resubscribe");
        Assert.Equal(written, seen);
        await StopAsync(run);
    }

    [Fact]
    public async Task Subscriber_CursorIsTooLate_Throws()
    {
        await using var cluster = await TestCluster.StartAsync(
            1, options => options.ConfigureNode = (_, node) => node.History = 5);
        var first = await cluster.Client.CreateAsync("/d/a", default);
        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => cluster.Client.NopAsync()));

        await Assert.ThrowsAsync<DoozerTooLateException>(() => RunAsync(new(cluster.ClusterClient, "/d", first), []));
    }

    private Task<Revision> WriteAsync(string name) => shared.Client.SetAsync($"{_directory}/{name}", default, Revision.Clobber);

    private bool IsWatched() => Enumerable.Range(0, shared.Cluster.Size).Any(index =>
        shared.Cluster.GetService<OpenStores>(index).GetStore("default").Watches.Directories
            .Find(_directory)?.Subscriptions.Count > 0);

    private Task RunAsync(DirectorySubscriber subscriber, ConcurrentQueue<Revision> seen) => subscriber.RunAsync(
        changes =>
        {
            changes.ToList().ForEach(change => seen.Enqueue(change.Revision));
            return Task.CompletedTask;
        },
        _stop.Token);

    private async Task StopAsync(Task run)
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
    }

    private async Task<Observer> SubscribeAsync(Revision from, string pattern = "**", TimeSpan? heartbeat = null)
    {
        var grains = shared.Cluster.ClusterClient;
        var observer = new Observer(await grains.GetDirectoryAsync(_directory), _stop.Token);
        var request = new SubscribeRequest(observer.Id, from) { Pattern = pattern, Heartbeat = heartbeat ?? NoHeartbeat };
        var status = await observer.Directory.Subscribe(request, grains.CreateObjectReference<IDirectoryObserver>(observer));
        Assert.Equal(DoozerErrorCode.None, status.Error);
        return observer;
    }

    private sealed record Delivery(DirectoryChanges Changes, TaskCompletionSource Acknowledged)
    {
        public IEnumerable<Revision> Revisions => Changes.Events.Select(change => change.Revision);
    }

    /// <summary>Acknowledges a batch only when the test releases it.</summary>
    private sealed class Observer(IDirectoryGrain directory, CancellationToken stop) : IDirectoryObserver, IAsyncDisposable
    {
        private readonly Channel<Delivery> _deliveries = Channel.CreateUnbounded<Delivery>();

        public Guid Id { get; } = Guid.NewGuid();

        public IDirectoryGrain Directory => directory;

        public Task OnChanges(DirectoryChanges changes)
        {
            var delivery = new Delivery(changes, new(TaskCreationOptions.RunContinuationsAsynchronously));
            return _deliveries.Writer.TryWrite(delivery) ? delivery.Acknowledged.Task : Task.CompletedTask;
        }

        public ValueTask<Delivery> NextAsync() => _deliveries.Reader.ReadAsync(stop);

        public async Task<Delivery> AcknowledgeNextAsync()
        {
            var delivery = await NextAsync();
            delivery.Acknowledged.SetResult();
            return delivery;
        }

        public async ValueTask DisposeAsync()
        {
            _deliveries.Writer.Complete();
            while (_deliveries.Reader.TryRead(out var delivery))
            {
                delivery.Acknowledged.SetResult();
            }

            await directory.Unsubscribe(Id);
        }
    }

    /// <summary>Fails every other delivery of changes after the observer has received it.</summary>
    private sealed class LoseAcknowledgements
    {
        private int _deliveries;

        public int Deliveries => Volatile.Read(ref _deliveries);

        public async Task InvokeAsync(IOutgoingGrainCallContext context)
        {
            await context.Invoke();
            if (context.InterfaceMethod.DeclaringType == typeof(IDirectoryObserver)
                && context.Request.GetArgument(0) is DirectoryChanges { Events.Length: > 0 }
                && Interlocked.Increment(ref _deliveries) % 2 == 1)
            {
                throw new TimeoutException("the acknowledgement was lost");
            }
        }
    }
}
