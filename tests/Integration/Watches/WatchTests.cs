using System.Collections.Concurrent;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public abstract class WatchTests(SharedCluster shared)
{
    private readonly string _directory = SharedCluster.NewDirectory();

    private IDoozer Client => shared.Client;

    [Fact]
    public Task Watches_OfAllKindsWhileOthersWrite_EachSeesEachOfItsChangesOnceAndInOrder() =>
        WatchWhileWritingAsync(writes: 150, maxWatches: 24);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Watches_ManyWhileOthersWrite_EachSeesEachOfItsChangesOnceAndInOrder() =>
        WatchWhileWritingAsync(writes: 600, maxWatches: 150);

    [Fact]
    public async Task Watch_FromNow_StartsAfterTheCurrentRevision()
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        await Client.CreateAsync(_directory + "/before", default);
        await using var events = Client.WatchAsync(_directory + "/*", null, timeout.Token).GetAsyncEnumerator(timeout.Token);
        var first = events.MoveNextAsync().AsTask();

        // The watch first resolves the current revision. Each of these writes either follows it or is not delivered.
        var number = 0;
        while (!first.IsCompleted)
        {
            await Client.CreateAsync($"{_directory}/{number++}", default, timeout.Token);
        }

        Assert.True(await first);
        Assert.NotEqual(_directory + "/before", events.Current.Path);
    }

    [Fact]
    public async Task Watch_FromNow_DeliversWritesMadeBeforeEnumeration()
    {
        await Client.CreateAsync(_directory + "/before", default);
        var changes = Client.WatchAsync(_directory + "/**", null, new CancellationTokenSource(TestTimes.Hang).Token);
        var revision = await Client.CreateAsync(_directory + "/after", default);

        await using var events = changes.GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        Assert.Equal((_directory + "/after", revision), (events.Current.Path, events.Current.Revision));
    }

    [Fact]
    public async Task Wait_NoMatchYet_CompletesWithTheFirstMatch()
    {
        var from = (await Client.RevisionAsync()).Next;
        var wait = Client.WaitAsync(_directory + "/**/x", from);
        await Client.CreateAsync(_directory + "/a/y", default);
        Assert.False(wait.IsCompleted);
        var revision = await Client.CreateAsync(_directory + "/a/b/x", Bytes.Of("!"));
        var change = await wait.WaitAsync(TestTimes.Hang);
        Assert.Equal((revision, "!"), (change.Revision, change.Text()));
    }

    [Fact]
    public async Task Watch_IdleLongerThanOnePoll_Continues()
    {
        var client = shared.NewClient(new DoozerClientOptions { WatchWait = TimeSpan.FromMilliseconds(20) });
        var wait = client.WaitAsync(_directory + "/*", (await Client.RevisionAsync()).Next);
        for (var i = 0; i < 30; i++)
        {
            await Client.NopAsync();
        }

        var revision = await Client.CreateAsync(_directory + "/file", default);
        Assert.Equal(revision, (await wait.WaitAsync(TestTimes.Hang)).Revision);
    }

    [Fact]
    public void Watch_BadPattern_FailsImmediately() =>
        Assert.Throws<DoozerBadPathException>(() => Client.WatchAsync("no-slash", null));

    [Fact]
    public async Task Watch_Cancelled_Throws()
    {
        using var cancel = new CancellationTokenSource();
        var wait = Client.WaitAsync(_directory + "/*", (await Client.RevisionAsync()).Next, cancel.Token);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait.WaitAsync(TestTimes.Hang));
    }

    /// <summary>
    /// Small pages make watches fall behind and read the history. Some watches start in the past, during concurrent writes.
    /// </summary>
    private async Task WatchWhileWritingAsync(int writes, int maxWatches)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        var client = shared.NewClient(new DoozerClientOptions { PageSize = 5, WatchWait = TimeSpan.FromMilliseconds(50) });
        string[] patterns = ["/**", "/*/a", "/?/b", "/x/*", "/x/a", "/y/b", "/y/**", "/*/?"];
        var random = new Random(7);
        var start = (await Client.RevisionAsync(default, timeout.Token)).Next;
        var watches = new List<RunningWatch>();
        var wrote = 0;
        var writing = Task.WhenAll(Enumerable.Range(0, 3).Select(async writer =>
        {
            while (Interlocked.Increment(ref wrote) is var number && number <= writes)
            {
                var path = $"{_directory}/{"xyz"[number % 3]}/{"abc"[number / 3 % 3]}";
                await shared.Cluster.ClientOf(writer).SetAsync(path, Bytes.Of($"{number}"), Revision.Clobber, timeout.Token);
            }
        }));
        while (watches.Count < 10 || (!writing.IsCompleted && watches.Count < maxWatches))
        {
            var now = await Client.RevisionAsync(DoozerRead.AtLeast(new(start.Value - 1)), timeout.Token);
            var from = new Revision(random.NextInt64(start.Value, now.Value + 5));
            watches.Add(new(client, _directory + patterns[random.Next(patterns.Length)], from,
                isSlow: watches.Count % 3 == 0, timeout.Token));
        }

        await writing;
        var all = await CollectAsync(Client, _directory + "/**", start, writes, timeout.Token);
        foreach (var watch in watches)
        {
            var expected = all.Where(change => change.Revision >= watch.From && watch.Glob.IsMatch(change.Path))
                .Select(change => change.Revision).ToList();
            await shared.Cluster.UntilAsync(
                () => watch.Seen.Count >= expected.Count, $"the watch of {watch.Glob} from {watch.From} missed events");
            Assert.Equal(expected, watch.Seen);
        }

        await timeout.CancelAsync();
        await Task.WhenAll(watches.Select(watch => watch.Ended));
    }

    private static async Task<List<DoozerEvent>> CollectAsync(
        IDoozer client, string glob, Revision from, int count, CancellationToken cancellationToken)
    {
        var events = new List<DoozerEvent>();
        await foreach (var change in client.WatchAsync(glob, from, cancellationToken))
        {
            events.Add(change);
            if (events.Count == count)
            {
                break;
            }
        }

        return events;
    }

    /// <summary>A watch and its received revisions. A slow watch queries the store after each change.</summary>
    private sealed class RunningWatch
    {
        public RunningWatch(DoozerClient client, string glob, Revision from, bool isSlow, CancellationToken stop)
        {
            (Glob, From) = (Glob.Parse(glob), from);
            Ended = Task.Run(() => RunAsync(client, isSlow, stop), CancellationToken.None);
        }

        public Glob Glob { get; }

        public Revision From { get; }

        public ConcurrentQueue<Revision> Seen { get; } = new();

        public Task Ended { get; }

        private async Task RunAsync(DoozerClient client, bool isSlow, CancellationToken stop)
        {
            try
            {
                await foreach (var change in client.WatchAsync(Glob.Pattern, From, stop))
                {
                    Seen.Enqueue(change.Revision);
                    if (isSlow)
                    {
                        await client.RevisionAsync(default, stop);
                    }
                }
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The test cancelled the watch.
            }
        }
    }
}

public sealed class WatchTestsOverOrleans(OverOrleans shared) : WatchTests(shared), IClassFixture<OverOrleans>;

public sealed class WatchTestsOverTcp(OverTcp shared) : WatchTests(shared), IClassFixture<OverTcp>;
