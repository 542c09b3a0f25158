using System.Threading.Channels;

namespace Orleans.Doozer.Integration.Tests.Guarantees;

/// <summary>Compares a watch on each route with the acknowledged writes.</summary>
[Collection(nameof(RoutedCluster))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class WatchDeliveryTests(RoutedCluster routed) : IAsyncLifetime
{
    private readonly string _directory = SharedCluster.NewDirectory();
    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<DoozerEvent> _received = Channel.CreateUnbounded<DoozerEvent>();
    private readonly List<Change> _expected = [];
    private Task _watching = Task.CompletedTask;
    private int _files;

    private int Watches => routed.Stores.Sum(store => store.Watches.Directories.Count);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _watching.WaitAsync(TestTimes.Hang);
        _stop.Dispose();
    }

    [Theory]
    [MemberData(nameof(RoutedCluster.Routes), MemberType = typeof(RoutedCluster))]
    public async Task Watch_OfPastAndNewChanges_DeliversEachOnceInOrderAndReturnsItsQuota(Route route)
    {
        await WatchAndWriteAsync(route);
        await Wait.UntilAsync(() => Watches > 0, "a node counts the watch");

        await _stop.CancelAsync();

        await Wait.UntilAsync(() => Watches == 0, "no node counts a watch");
        await Wait.UntilAsync(() => Budgets().All(memory => memory.WatchBuffers.Used == 0), "the buffers are free");
    }

    [Theory]
    [MemberData(nameof(RoutedCluster.Routes), MemberType = typeof(RoutedCluster))]
    public async Task Watch_WithATinyMemoryBudget_DeliversEachChangeOnceInOrder(Route route)
    {
        // This is room for two small changes, which is less than one of the transactions.
        const int FreeBytes = 600;
        var accounts = Budgets().SelectMany(memory => new[] { memory.WatchBuffers, memory.PushedPages }).ToList();
        accounts.ForEach(account => account.Add(account.Limit - FreeBytes));
        try
        {
            await WatchAndWriteAsync(route);
        }
        finally
        {
            accounts.ForEach(account => account.Release(account.Limit - FreeBytes));
        }
    }

    [Theory]
    [MemberData(nameof(RoutedCluster.Routes), MemberType = typeof(RoutedCluster))]
    public async Task Watch_ItsNodeForgetsIt_ResumesWithoutAGapOrARepeat(Route route)
    {
        await StartAsync(route);
        await AssertDeliveredAsync();

        foreach (var store in routed.Stores)
        {
            store.Watches.Streams.Remove(idleTimeout: TimeSpan.FromTicks(-1));
            store.Watches.Observers.Dispose();
        }

        await WriteAsync(transactions: 6);
        await AssertDeliveredAsync();
    }

    [Theory]
    [MemberData(nameof(RoutedCluster.Routes), MemberType = typeof(RoutedCluster))]
    public async Task Watch_ItsFirstRevisionIsCompacted_FailsInsteadOfSkippingIt(Route route)
    {
        await WriteAsync(transactions: 1);
        var from = _expected[0].Revision;
        while (routed.Stores.Any(store => store.Node.Status.OldestRevision <= from))
        {
            await WriteAsync(transactions: 30);
        }

        _watching = WatchAsync(route, from);

        await Assert.ThrowsAsync<DoozerTooLateException>(ReceiveAsync);
    }

    [Theory]
    [MemberData(nameof(RoutedCluster.Routes), MemberType = typeof(RoutedCluster))]
    public async Task WatchAndRead_BeforeAPurge_FailInsteadOfReturningAnOldValue(Route route)
    {
        var (client, path) = (routed.Cluster.Client, $"{_directory}/secret");
        var plain = await client.CreateAsync(path, "plain");
        var cipher = await client.SetAsync(path, "cipher", plain);
        var purge = await client.SetAsync(ControlPaths.PurgedVersions, _directory, Revision.Clobber);
        await Wait.UntilAsync(() => routed.Stores.All(store => store.Node.Current.Revision >= purge), "all nodes have the purge");

        // The second change has the old value as its previous one.
        _watching = WatchAsync(route, cipher);

        await Assert.ThrowsAsync<DoozerTooLateException>(ReceiveAsync);
        client = route == Route.Directory ? client : routed.ClientOf(route);
        await Assert.ThrowsAsync<DoozerTooLateException>(() => client.GetAsync(path, DoozerRead.At(plain)));
        await Assert.ThrowsAsync<DoozerTooLateException>(
            () => client.WalkAsync("/**", DoozerRead.At(plain)).CountAsync().AsTask());
        await Assert.ThrowsAsync<DoozerTooLateException>(() => client.WaitAsync(path, plain));
        Assert.Equal("cipher", (await client.GetAsync(path, DoozerRead.At(cipher)))?.Text);
        Assert.Null(await client.GetAsync($"{_directory}-other", DoozerRead.At(plain)));
    }

    private IEnumerable<MemoryBudget> Budgets() => routed.Stores.Select(store => store.Watches.Directories.Services.Memory);

    /// <summary>Starts the watch in the middle of a past transaction.</summary>
    private async Task StartAsync(Route route)
    {
        await WriteAsync(transactions: 4);
        _expected.RemoveAt(0);
        _watching = WatchAsync(route, _expected[0].Revision);
    }

    private async Task WatchAndWriteAsync(Route route)
    {
        await StartAsync(route);
        await WriteAsync(transactions: 12);
        await AssertDeliveredAsync();

        // Each of these is a page, and a request's credit is at most 64 pages.
        for (var i = 0; i < 70; i++)
        {
            await WriteAsync(transactions: 1);
            await AssertDeliveredAsync();
        }

        await WriteAsync(transactions: 12, padding: 10_000);
        await WriteAsync(transactions: 1);
        await AssertDeliveredAsync();
    }

    /// <summary>Commits concurrently at all nodes. Each transaction also changes a file that the watch must not report.</summary>
    private async Task WriteAsync(int transactions, int padding = 0)
    {
        var changes = await Task.WhenAll(Enumerable.Range(_files, transactions).Select(CommitAsync));
        _files += transactions;
        _expected.AddRange(changes.SelectMany(each => each).OrderBy(change => change.Revision));

        async Task<Change[]> CommitAsync(int number)
        {
            var path = $"{_directory}/{number % 2}/{number}";
            var value = $"{number}".PadRight(padding);
            var result = await routed.Cluster.ClientOf(number % 3).Transaction()
                .Set($"{_directory}-other", "").Set(path, "first").Set(path, value).Delete(path).CommitAsync();
            return
            [
                new(new(result.Revision.Value - 2), DoozerEventKind.Set, path, "first", null),
                new(new(result.Revision.Value - 1), DoozerEventKind.Set, path, value, "first"),
                new(result.Revision, DoozerEventKind.Delete, path, "", value),
            ];
        }
    }

    private async Task AssertDeliveredAsync()
    {
        foreach (var change in _expected)
        {
            Assert.Equal(change, await ReceiveAsync());
        }

        _expected.Clear();
    }

    private async Task<Change> ReceiveAsync()
    {
        Assert.True(await _received.Reader.WaitToReadAsync().AsTask().WaitAsync(TestTimes.Hang), "The watch has ended.");
        var change = await _received.Reader.ReadAsync();
        return new(change.Revision, change.Kind, change.Path, change.Text, change.Previous?.Text);
    }

    private async Task WatchAsync(Route route, Revision from) => _received.Writer.Complete(
        await Record.ExceptionAsync(() => route == Route.Directory ? SubscribeAsync(from) : EnumerateAsync(route, from)));

    private async Task EnumerateAsync(Route route, Revision from)
    {
        await foreach (var change in routed.ClientOf(route).WatchAsync($"{_directory}/**", from, _stop.Token))
        {
            await _received.Writer.WriteAsync(change);
        }
    }

    private Task SubscribeAsync(Revision from)
    {
        var subscriber = new DirectorySubscriber(routed.Cluster.ClusterClient, _directory, from)
        {
            Heartbeat = TimeSpan.FromMilliseconds(100),
        };
        return subscriber.RunAsync(
            changes => Task.WhenAll(changes.Select(change => _received.Writer.WriteAsync(change).AsTask())), _stop.Token);
    }

    private sealed record Change(Revision Revision, DoozerEventKind Kind, string Path, string Value, string? Previous);
}
