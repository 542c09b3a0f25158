using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Replication;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Tests.Watches;

/// <summary>The directory hierarchy without Orleans. Each test decides when a grain call runs and whether it fails.</summary>
public sealed class DirectoryTreeTests : IDirectoryGrains, IDisposable
{
    private const int HistoryLength = 3 * DirectoryQueue.Capacity;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly NodeIdentity _identity = NodeIdentity.Open(new DoozerOptions { InMemory = true });
    private readonly StateMachine _machine = new(new() { History = HistoryLength });
    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();
    private readonly Dictionary<string, DirectoryActivation> _activations = [];
    private readonly DirectoryTree _tree;
    private volatile bool _areReachable = true;

    public DirectoryTreeTests()
    {
        var services = new StoreHostServices(
            _identity, null!, null!, null!, new() { MaxWatchers = 3 }, new NoSweeps(), NullLogger.Instance, null!, 1, null!)
        {
            Directories = this,
        };
        _tree = new("default", () => _machine.History, services);
    }

    bool IDirectoryGrains.AreReachable => _areReachable;

    private Revision Head => _machine.History.Head;

    public void Dispose()
    {
        _tree.Dispose();
        _identity.Dispose();
    }

    Func<ChangeBatch, Task<Revision>> IDirectoryGrains.Connect(string path) => batch =>
    {
        var call = new Call(path, batch, new());
        return batch != ChangeBatch.Empty && _calls.Writer.TryWrite(call) ? call.Reply.Task : Task.FromResult(batch.Through);
    };

    [Fact]
    public async Task Changes_UnderNestedWatches_PassThroughTheWatchedLevelsOnly()
    {
        var (upper, lower) = (Subscribe("/a/*"), Subscribe("/a/b/c/**"));
        Subscribe("/a/bc/*");

        Write("/other/x", "/a/b/c/d/x", "/a/x", "/ab/x");

        Assert.Equal("/a: /a/b/c/d/x /a/x", Describe(await RunNextAsync()));
        Assert.Equal("/a/b/c: /a/b/c/d/x", Describe(await RunNextAsync()));
        await CoveredAsync();
        Assert.Equal((new Revision(3), new Revision(2)), (_tree.Take(upper).From, _tree.Take(lower).From));
    }

    [Fact]
    public void Changes_OutsideWatchedDirectories_AreCoveredWithoutACall()
    {
        var subscriber = Subscribe("/a/*");
        var woken = _tree.Take(subscriber).Woken;

        Write("/b/x", "/a");

        Assert.Equal(Head, _tree.Coverage.Covered);
        Assert.False(woken.IsCompleted);
        Assert.Equal(Head.Next, _tree.Take(subscriber).From);
    }

    [Fact]
    public async Task Subscriber_OneOfItsDirectoriesIsSlow_SkipsNothingThatItHasNotCovered()
    {
        var subscriber = Subscribe("/slow/*");
        _tree.Subscribe(subscriber, Glob.Parse("/fast/*"), Head.Next);
        Write("/other/x", "/slow/x");
        var slow = await NextAsync();

        Write("/fast/x");
        await RunNextAsync();

        Assert.Equal(new Revision(1), _tree.Coverage.Covered);
        var unread = _tree.Take(subscriber);
        Assert.Equal((new Revision(2), new Revision(3)), (unread.From, unread.Through));
        Run(slow);
        await CoveredAsync();
        Assert.False(unread.Woken.IsCompleted);
    }

    [Fact]
    public async Task Activation_AfterALostBatch_ReloadsAndCatchesUpFromTheHistory()
    {
        var (parent, child) = (Subscribe("/a/x"), Subscribe("/a/b/x"));
        Write("/a/y");
        await RunNextAsync();
        Write("/a/z", "/a/x", "/a/b/x");
        var lost = await NextAsync();

        Deactivate("/a");
        lost.Reply.SetException(new TimeoutException());

        Assert.Equal(new ChangeBatch(new(2), new(4), null), (await RunNextAsync()).Batch);
        Assert.Equal("/a/b: /a/b/x", Describe(await RunNextAsync()));
        await CoveredAsync();
        Assert.Equal((new Revision(3), new Revision(4)), (_tree.Take(parent).From, _tree.Take(child).From));

        // The lost call arrives after all.
        Deactivate("/a");
        Activate("/a").Apply(lost.Batch);
        Assert.Equal((Head.Next, Head.Next), (_tree.Take(parent).From, _tree.Take(child).From));
    }

    [Fact]
    public async Task Queue_OverflowsBehindASlowCall_KeepsOnlyTheCursor()
    {
        var subscriber = Subscribe("/a/last");
        Write("/a/first");
        var slow = await NextAsync();
        Write([.. Enumerable.Repeat("/a/x", DirectoryQueue.Capacity), "/a/last"]);

        Run(slow);
        for (var applied = new Revision(1); applied < Head;)
        {
            var call = await RunNextAsync();
            Assert.Equal(new ChangeBatch(applied.Next, Head, null), call.Batch);
            applied = await call.Reply.Task;
        }

        await CoveredAsync();
        Assert.Equal(Head, _tree.Take(subscriber).From);
    }

    [Fact]
    public async Task Subscribers_ChangesAreCompactedBeforeTheyAreRouted_AreSentToTheGap()
    {
        var subscriber = Subscribe("/a/x");

        Write(["/a/x", .. Enumerable.Repeat("/b/x", HistoryLength)]);

        await CoveredAsync();
        Assert.Equal(new Revision(1), _tree.Take(subscriber).From);
        Assert.True(_machine.History.Oldest > new Revision(1));
    }

    [Fact]
    public async Task Subscriber_WhileGrainsAreUnreachable_IsWokenToReadTheHistory()
    {
        _areReachable = false;
        var subscriber = Subscribe("/a/*");
        for (var revision = 1; revision <= 2; revision++)
        {
            var woken = _tree.Take(subscriber).Woken;
            Write("/a/x");
            await woken.WaitAsync(Timeout);
            Assert.Equal(new Revision(revision), _tree.Take(subscriber).From);
        }

        Assert.Equal(default, _tree.Coverage.Covered);
        _areReachable = true;
        await RunNextAsync();
        await CoveredAsync();
    }

    [Fact]
    public async Task Index_SubscriptionsChangeBetweenBatches_FollowsThem()
    {
        var (gone, back) = (new Subscriber(new(1)), new Subscriber(new(1)));
        var glob = Glob.Parse("/a/x");
        Subscription[] first = [_tree.Subscribe(gone, glob, new(1)), _tree.Subscribe(back, glob, new(1))];
        Activate("/a").Load();
        Array.ForEach(first, _tree.Unsubscribe);
        _tree.Unsubscribe(_tree.Subscribe(gone, glob, new(1)));
        _tree.Subscribe(back, glob, new(1));

        Write("/a/x");
        await RunNextAsync();

        await CoveredAsync();
        Assert.Equal((Head.Next, Head), (_tree.Take(gone).From, _tree.Take(back).From));
    }

    [Fact]
    public void Sweep_DirectoryUnwatchedForAWholeInterval_DeactivatesOnlyIt()
    {
        Subscribe("/kept/*");
        var subscription = _tree.Subscribe(new(new(1)), Glob.Parse("/a/*"), new(1));
        Activate("/kept").Load();
        Activate("/a").Load();
        _tree.Unsubscribe(subscription);

        _tree.Sweep();
        Assert.Equal(2, _activations.Count);
        _tree.Sweep();

        Assert.Equal(["/kept"], _activations.Keys);
        Assert.Null(_tree.Find("/a"));
    }

    [Fact]
    public void Subscribe_AtTheLimit_IsRejectedUntilOneIsRemoved()
    {
        Subscribe("/a");
        Subscribe("/b");
        var third = _tree.Subscribe(new(new(1)), Glob.Everything, new(1));

        Assert.Equal(DoozerErrorCode.LimitExceeded, Assert.Throws<DoozerException>(() => Subscribe("/c")).Code);
        _tree.Unsubscribe(third);
        _tree.Unsubscribe(third);
        Subscribe("/c");
        Assert.Equal(3, _tree.Count);
    }

    private static string Describe(Call call) =>
        $"{call.Path}: {string.Join(' ', call.Batch.Changes!.Select(change => change.Path))}";

    private Subscriber Subscribe(string glob)
    {
        var subscriber = new Subscriber(Head.Next);
        _tree.Subscribe(subscriber, Glob.Parse(glob), Head.Next);
        return subscriber;
    }

    private void Write(params string[] paths)
    {
        var commands = paths.Select(
            path => CommandCodec.Encode(new Command(null, WriteKind.Set, path, default, Revision.Clobber)));
        _machine.Apply(_machine.Applied.Next, BatchCodec.Encode([.. commands]));
        _tree.RouteAppliedChanges();
    }

    private Task<Call> NextAsync() => _calls.Reader.ReadAsync().AsTask().WaitAsync(Timeout);

    private async Task<Call> RunNextAsync() => Run(await NextAsync());

    private Call Run(Call call)
    {
        call.Reply.SetResult(Activate(call.Path).Apply(call.Batch));
        return call;
    }

    private DirectoryActivation Activate(string path) =>
        _activations.GetValueOrDefault(path) ?? (_activations[path] = new(_tree, path, () => Deactivate(path)));

    private void Deactivate(string path)
    {
        _activations.Remove(path, out var activation);
        activation!.Unload();
    }

    private async Task CoveredAsync()
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (_tree.Coverage.Covered < Head)
        {
            timeout.Token.ThrowIfCancellationRequested();
            await Task.Yield();
        }

        Assert.Equal(0, _calls.Reader.Count);
    }

    private sealed record Call(string Path, ChangeBatch Batch, TaskCompletionSource<Revision> Reply);

    /// <summary>The system's clock without periodic timers, so that only the tests sweep.</summary>
    private sealed class NoSweeps : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(period > TimeSpan.Zero ? _ => { }
        : callback, state, dueTime, period);
    }
}
