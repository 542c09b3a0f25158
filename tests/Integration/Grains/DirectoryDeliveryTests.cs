using System.Collections.Concurrent;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>What depends on a directory's grain: the delivery of changes, and subscriptions that start with its files.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DirectoryDeliveryTests(OverOrleans shared) : IClassFixture<OverOrleans>, IDisposable
{
    private readonly string _directory = SharedCluster.NewDirectory();
    private readonly CancellationTokenSource _stop = new(TestTimes.Hang);
    private readonly ConcurrentQueue<string> _seen = [];

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    [Fact]
    public async Task Apply_BlockedForOneDirectory_HoldsBackOnlyItsWatches()
    {
        var unblocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await TestCluster.StartAsync(1, options => options.ConfigureSilo = silo =>
            silo.AddIncomingGrainCallFilter(async context =>
            {
                var isApply = context.InterfaceMethod.DeclaringType == typeof(IDirectoryLogGrain);
                if (isApply && context.TargetId.Key.ToString()!.EndsWith("/blocked", StringComparison.Ordinal))
                {
                    await unblocked.Task;
                }

                await context.Invoke();
            }));
        var store = cluster.GetService<OpenStores>(0).GetStore("default");
        var (next, stream) = ((await cluster.Client.NopAsync()).Next, Guid.NewGuid());
        store.Watches.Streams.Change(new(stream, 1, [new("/blocked/*", next)], []));
        var poll = cluster.Node(0).Store.WatchAsync(new("/blocked/*", next, TestTimes.Hang, 10), _stop.Token);
        var other = cluster.Client.WaitAsync("/other/*", next, _stop.Token);

        var written = await cluster.Client.CreateAsync("/blocked/a", default);
        Assert.Equal(await cluster.Client.CreateAsync("/other/a", default), (await other).Revision);

        var held = await store.Watches.Streams.FollowAsync(new(stream, TimeSpan.Zero, 10), default);
        Assert.Empty(held.Events);
        Assert.True(held.Next <= written);
        var moved = await store.Watches.Streams.FollowAsync(new(stream, TestTimes.Hang, 10), default);
        Assert.Equal(DoozerErrorCode.Unavailable, moved.Status.Error);
        Assert.False(poll.IsCompleted);
        unblocked.SetResult();
        Assert.Equal(written, Assert.Single((await poll).Events).Revision);
    }

    [Fact]
    public async Task Subscriber_WithoutACursor_ReceivesTheFilesInPagesAndThenTheChanges()
    {
        foreach (var names in Enumerable.Range(0, 1100).Chunk(100))
        {
            await names.Aggregate(shared.Client.Transaction(), (all, name) => all.Set($"{_directory}/{name}.json", "x"))
                .CommitAsync();
        }

        await shared.Client.CreateAsync(_directory + "/other", default);
        var run = RunAsync(new(shared.Cluster.ClusterClient, _directory) { Pattern = "*.json" });
        await shared.Cluster.UntilAsync(() => !_seen.IsEmpty, "the files did not arrive");

        await shared.Client.CreateAsync(_directory + "/new.json", default);

        await ExpectAsync(run, "1100 files", _directory + "/new.json");
    }

    [Fact]
    public async Task Subscriber_CursorIsTooLate_StartsAgainWithTheFiles()
    {
        await using var cluster = await TestCluster.StartAsync(
            1, options => options.ConfigureNode = (_, node) => node.History = 5);
        var first = await cluster.Client.CreateAsync("/d/a", default);
        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => cluster.Client.NopAsync()));

        await ExpectAsync(RunAsync(new(cluster.ClusterClient, "/d", first)), "1 files");
    }

    [Fact]
    public async Task Subscriber_ItsGrainIsDeactivated_ContinuesOnTheSameSubscription()
    {
        var management = shared.Cluster.GetService<IGrainFactory>(0).GetGrain<IManagementGrain>(0);
        var run = RunAsync(new(shared.Cluster.ClusterClient, _directory) { Heartbeat = TestTimes.Hang });
        await shared.Cluster.UntilAsync(() => !_seen.IsEmpty, "the files did not arrive");

        foreach (var name in new[] { "/a", "/b" })
        {
            var grains = await management.GetDetailedGrainStatistics();
            var active = grains.Where(grain => grain.GrainId.Key.ToString()!.EndsWith(_directory, StringComparison.Ordinal));
            await management.DeactivateGrain(Assert.Single(active).GrainId, _stop.Token);
            await shared.Client.CreateAsync(_directory + name, default);
            await shared.Cluster.UntilAsync(() => _seen.Contains(_directory + name), "the change did not arrive");
        }

        await ExpectAsync(run, "0 files", _directory + "/a", _directory + "/b");
    }

    private Task RunAsync(DirectorySubscriber subscriber) => subscriber.RunAsync(
        files =>
        {
            _seen.Enqueue($"{files.Count} files");
            return Task.CompletedTask;
        },
        changes =>
        {
            changes.ToList().ForEach(change => _seen.Enqueue(change.Path));
            return Task.CompletedTask;
        },
        _stop.Token);

    private async Task ExpectAsync(Task run, params string[] expected)
    {
        await shared.Cluster.UntilAsync(() => _seen.Count >= expected.Length || run.IsCompleted, "the subscriber is incomplete");
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
        Assert.Equal(expected, _seen);
    }
}
