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

    public static TheoryData<Route> ClientRoutes => [.. Enum.GetValues<Route>().Where(route => route != Route.Directory)];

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

    [Theory]
    [MemberData(nameof(ClientRoutes))]
    public async Task Watch_IncludesPurgedChanges_DeliversHashesAndCurrentValuesAndContinues(Route route)
    {
        var client = routed.Cluster.Client;
        var erased = $"{_directory}/erased";
        var kept = $"{_directory}/kept";
        var first = await client.Transaction().Set(erased, "secret").Set(kept, "old").Set(kept, "new").Delete(erased)
            .CommitAsync();
        await PurgeAsync(_directory);
        var from = first.Revision.Value - 3;
        _expected.Add(new(new(from), DoozerEventKind.Purged, PurgedPath.Hash(erased), "", null));
        _expected.Add(new(new(from + 1), DoozerEventKind.Purged, PurgedPath.Hash(kept), "", null));
        _expected.Add(new(new(from + 2), DoozerEventKind.Set, kept, "new", null));
        _expected.Add(new(new(from + 3), DoozerEventKind.Purged, PurgedPath.Hash(erased), "", null));

        _watching = WatchAsync(route, new WatchOptions($"{_directory}/**") { From = new(from), IncludesPurged = true });

        await AssertDeliveredAsync();
        await WriteAsync(transactions: 2);
        await AssertDeliveredAsync();
    }

    [Theory]
    [MemberData(nameof(ClientRoutes))]
    public async Task Watch_OfAQuietDirectory_ReportsProgressThatKeepsItsCursorInTheHistory(Route route)
    {
        const int Interval = 100;
        var client = routed.Cluster.Client;
        var start = await client.CreateAsync($"{_directory}/first", "");
        _watching = WatchAsync(route, new WatchOptions($"{_directory}/**") { From = start, ProgressInterval = Interval });
        var cursor = (await ReceiveAsync()).Revision;

        while (routed.Stores.Any(store => store.Node.Status.OldestRevision <= start.Next))
        {
            var others = Enumerable.Range(0, Interval)
                .Aggregate(client.Transaction(), (all, _) => all.Set($"{_directory}-b", ""));
            await Task.WhenAll(others.CommitAsync(), others.CommitAsync(), others.CommitAsync());
            var last = await client.RevisionAsync();
            while (cursor.Value < last.Value - Interval)
            {
                var progress = await ReceiveAsync();
                Assert.Equal(DoozerEventKind.Progress, progress.Kind);
                Assert.True(progress.Revision.Value / Interval > cursor.Value / Interval, "progress is reported twice");
                cursor = progress.Revision;
            }
        }

        var next = await client.CreateAsync($"{_directory}/next", "");
        Assert.Equal(next, (await routed.ClientOf(route).WaitAsync($"{_directory}/**", cursor.Next)).Revision);
    }

    [Theory]
    [MemberData(nameof(ClientRoutes))]
    public async Task Reads_OfARevisionBeforeAnErasure_ReturnTheOtherFiles(Route route)
    {
        var erased = $"{_directory}/erased";
        var kept = $"{_directory}/kept/state";
        var written = await routed.Cluster.Client.Transaction().Set($"{erased}/state", "").Set(kept, "").CommitAsync();
        await routed.Cluster.Client.DeleteAsync($"{erased}/state", Revision.Clobber);
        await PurgeAsync(erased);
        var client = routed.ClientOf(route);
        var before = DoozerRead.At(written.Revision);

        Assert.Equal([kept], await client.WalkAsync($"{_directory}/**", before).Select(file => file.Path).ToListAsync());
        Assert.Equal(["kept"], await client.ListAsync(_directory, before));
        Assert.Equal(1, (await client.StatAsync(_directory, before)).Length);
        Assert.Equal(kept, (await client.WaitAsync($"{_directory}/k*/state", new(written.Revision.Value - 1))).Path);
        await Assert.ThrowsAsync<DoozerTooLateException>(() => client.GetAsync($"{erased}/state", before));
    }

    [Fact]
    public async Task Poll_ForThePurgedPathsAsByAnEarlierView_IsTooLateSoThatTheViewLoadsAgain()
    {
        var from = await routed.Cluster.Client.CreateAsync($"{_directory}/state", "");
        await PurgeAsync(_directory);
        var node = routed.Stores.First().Node;

        var refused = await node.WatchAsync(new(ControlPaths.PurgedVersions, from, TimeSpan.Zero, 1), default);
        var others = await node.WatchAsync(new("/ctl/versions/*", from, TimeSpan.Zero, 1), default);

        Assert.Equal(DoozerErrorCode.TooLate, refused.Status.Error);
        Assert.Equal(PurgedPath.Hash(_directory), Assert.Single(others.Events).Text);
    }

    private async Task PurgeAsync(string path)
    {
        await routed.Cluster.Client.PurgeAsync(path);
        var purge = await routed.Cluster.Client.RevisionAsync();
        await Wait.UntilAsync(() => routed.Stores.All(store => store.Node.Current.Revision >= purge), "all nodes have the purge");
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

    private async Task WatchAsync(Route route, WatchOptions options) => _received.Writer.Complete(
        await Record.ExceptionAsync(() => EnumerateAsync(routed.ClientOf(route).WatchAsync(options, _stop.Token))));

    private Task EnumerateAsync(Route route, Revision from) =>
        EnumerateAsync(routed.ClientOf(route).WatchAsync($"{_directory}/**", from, _stop.Token));

    private async Task EnumerateAsync(IAsyncEnumerable<DoozerEvent> watch)
    {
        await foreach (var change in watch)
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
