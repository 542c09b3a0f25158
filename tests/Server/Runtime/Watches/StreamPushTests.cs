using System.Threading.Channels;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Tests.Watches;

/// <summary>Tests the pages that directory grains push to a stream while its request waits.</summary>
public sealed class StreamPushTests : IPageObserver
{
    private readonly SingleNodeStore _store = new();
    private readonly Channel<long> _received = Channel.CreateUnbounded<long>();

    [Fact]
    public async Task Change_WhileTheRequestWaits_IsPushedUntilTheSinkRefusesAPage()
    {
        var pages = 0;
        var following = _store.Streams.FollowAsync(Open("/a/*"), page => ++pages <= 2 && Record(page), default);
        for (var write = 0; write < 2; write++)
        {
            var revision = _store.Set("/a/x", "1");
            Assert.Equal([revision], await ReceiveAsync(1));
        }

        Assert.False(following.IsCompleted);
        var refused = _store.Set("/a/x", "1");

        var last = await following.WaitAsync(TestTimes.Hang);
        Assert.Equal((refused, refused), (Assert.Single(last.Events).Revision.Value, last.CompleteThrough.Value));
    }

    [Fact]
    public async Task Stream_ItsSinkIsBusyWithAPage_AcceptsChangesOfItsGlobs()
    {
        var request = Open("/a/*");
        var changed = new TaskCompletionSource<WatchStreamChanged>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = _store.Streams.FollowAsync(request, ChangeGlobsOnAnotherThread, default);

        _store.Set("/a/x", "1");

        Assert.Equal(DoozerErrorCode.None, (await changed.Task.WaitAsync(TestTimes.Hang)).Status.Error);

        bool ChangeGlobsOnAnotherThread(WatchStreamReply page)
        {
            var thread = new Thread(() => changed.SetResult(_store.Streams.Change(new(request.Stream, 2, [], ["/a/*"]))));
            thread.Start();
            thread.Join();
            return true;
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public async Task Changes_OfSeveralDirectoriesAtOnce_ArriveOnceAndInOrder(int limit)
    {
        const int WritesPerDirectory = 150;
        string[] directories = ["/a", "/a/b", "/c", "/d"];
        var request = Open([.. directories.Select(directory => $"{directory}/*")]) with { Limit = limit };
        using var stop = new CancellationTokenSource();
        var reading = ReadAsync();

        var written = await Task.WhenAll(directories.Select(directory => Task.Factory.StartNew(
            () => Enumerable.Range(0, WritesPerDirectory).Select(_ => _store.Set($"{directory}/x", "1")).ToList(),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        var received = await ReceiveAsync(directories.Length * WritesPerDirectory);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        Assert.Equal(written.SelectMany(revisions => revisions).Order(), received);

        // The sink refuses every seventh page, so that pushed pages alternate with replies.
        async Task ReadAsync()
        {
            var pages = 0;
            while (true)
            {
                var last = await _store.Streams.FollowAsync(
                    request, page => Interlocked.Increment(ref pages) % 7 != 0 && Record(page), stop.Token);
                Record(last);
            }
        }
    }

    [Theory]
    [InlineData(0.1, 1, 0)]
    [InlineData(0.6, 0, 1)]
    public async Task Push_ByTheFreeMemoryOfWatches_PushesOrReplies(double used, int pushed, int replied)
    {
        var request = new WatchStreamRequest(Guid.NewGuid(), TimeSpan.Zero, 10);
        _store.Streams.Change(new(request.Stream, 1, [new("/a", new(_store.Set("/a", "1")))], []));
        _store.WatchMemory.Add((long)(used * _store.WatchMemory.Limit));

        var last = await _store.Streams.PushAsync(request, this, CancellationToken.None, CancellationToken.None);

        Assert.Equal((pushed, replied), (last.Pushed, last.Events.Length));
    }

    Task IPageObserver.OnPage(long request, WatchStreamReply page) => Task.FromResult(Record(page));

    private WatchStreamRequest Open(params string[] globs)
    {
        var stream = Guid.NewGuid();
        var from = _store.Current.Revision.Next;
        _store.Streams.Change(new(stream, 1, [.. globs.Select(glob => new WatchedGlob(glob, from))], []));
        return new(stream, TestTimes.Hang, 10);
    }

    private bool Record(WatchStreamReply page) => page.Events.All(change => _received.Writer.TryWrite(change.Revision.Value));

    private Task<List<long>> ReceiveAsync(int count) =>
        _received.Reader.ReadAllAsync().Take(count).ToListAsync().AsTask().WaitAsync(TestTimes.Hang);
}
