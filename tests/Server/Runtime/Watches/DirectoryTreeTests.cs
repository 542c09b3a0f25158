using Orleans.Doozer.Runtime.Directories;

namespace Orleans.Doozer.Runtime.Tests.Watches;

/// <summary>The directory hierarchy without Orleans.</summary>
public sealed class DirectoryTreeTests : IDisposable
{
    private const long SmallHeap = 128 << 20;
    private DirectoryHarness _harness = new();

    private DirectoryTree Tree => _harness.Tree;

    public void Dispose() => _harness.Dispose();

    [Fact]
    public void Changes_UnderNestedWatches_PassThroughTheWatchedLevelsOnly()
    {
        var (upper, lower) = (_harness.Subscribe("/a/*"), _harness.Subscribe("/a/b/c/**"));
        _harness.Subscribe("/a/bc/*");
        _harness.RunAll();

        _harness.Write("/other/x", "/a/b/c/d/x", "/a/x", "/ab/x");

        Assert.Equal(
            ["/a: /a/b/c/d/x /a/x", "/a/b/c: /a/b/c/d/x"],
            _harness.RunAll().Select(call => $"{call.Path}: {PathsOf(call.Batch.Changes!)}"));
        Assert.Equal(("/a/x", "/a/b/c/d/x"), (Take(upper), Take(lower)));
    }

    [Fact]
    public void Subscriber_ChangesOutsideItsDirectories_AdvancesWithoutACall()
    {
        var subscriber = _harness.Subscribe("/a/*");
        _harness.RunAll();
        var woken = Tree.Take(subscriber, 1).Woken;

        _harness.Write("/b/x", "/a");

        Assert.Empty(_harness.Calls);
        Assert.False(woken.IsCompleted);
        Assert.Equal(_harness.Head.Next, Tree.Take(subscriber, 1).Next);
    }

    [Fact]
    public void Directory_ThatIsSlow_HoldsBackOnlyItsOwnSubscribersAndWholeSlots()
    {
        var (both, fast) = (_harness.Subscribe("/slow/*", "/fast/*"), _harness.Subscribe("/fast/*"));
        _harness.Write("/fast/x", "/slow/x");
        _harness.Write("/fast/y");

        _harness.RunAll(except: "/slow");

        Assert.Equal("/fast/x /fast/y", Take(fast));
        var held = Tree.Take(both, 10);
        Assert.Equal((0, new Revision(1)), (held.Events.Length, held.Next));
        _harness.RunAll();
        Assert.True(held.Woken.IsCompleted);
        Assert.Equal("/fast/x /slow/x /fast/y", Take(both));
    }

    [Fact]
    public void Directory_WhoseCallsFail_IsReportedOnlyToTheSubscribersBelowIt()
    {
        _harness.Subscribe("/a/x");
        var (below, beside) = (_harness.Subscribe("/a/b/*"), _harness.Subscribe("/ab/*"));
        _harness.RunAll();
        _harness.Write("/a/b/x");

        _harness.Fail(_harness.Calls.Single());
        _harness.Fail(_harness.Calls.Single());

        Assert.Equal(("/a", null), (Tree.Take(below, 1).Unreachable, Tree.Take(beside, 1).Unreachable));
        _harness.RunAll();
        Assert.Equal("/a/b/x", Take(below));
    }

    [Fact]
    public void Apply_TimeSliceEnds_AcknowledgesAPartAndContinues()
    {
        var subscriber = _harness.Subscribe("/a/*");
        _harness.RunAll();
        _harness.Write("/a/1", "/a/2", "/a/3");
        _harness.Time.AutoAdvanceAmount = TimeSpan.FromMilliseconds(1);

        Assert.Equal(3, _harness.RunAll().Count);

        Assert.True(_harness.Activations["/a"].IsSlow);
        Assert.Equal("/a/1 /a/2 /a/3", Take(subscriber));
    }

    [Fact]
    public void Apply_TimeSliceEndsWhilePushing_WakesTheOtherRecipients()
    {
        Subscriber[] subscribers = [_harness.Subscribe("/a/*"), _harness.Subscribe("/a/*"), _harness.Subscribe("/a/*")];
        _harness.RunAll();
        var woken = Array.ConvertAll(subscribers, subscriber => Tree.Take(subscriber, 1).Woken);
        var pushes = 0;
        Array.ForEach(subscribers, subscriber => subscriber.TryPush = () =>
        {
            pushes++;
            _harness.Time.Advance(TimeSpan.FromMilliseconds(0.3));
            return true;
        });

        _harness.Write("/a/x");
        _harness.RunAll();

        Assert.Equal((2, 1), (pushes, woken.Count(task => task.IsCompleted)));
    }

    [Fact]
    public void Buffers_Overflow_KeepOnlyTheCursors()
    {
        var (busy, last) = (_harness.Subscribe("/a/*"), _harness.Subscribe("/a/last"));
        _harness.RunAll();

        _harness.Write([.. Enumerable.Repeat("/a/x", ChangeBuffer.Capacity), "/a/last"]);

        Assert.All(_harness.RunAll(), call => Assert.Null(call.Batch.Changes));
        Assert.Equal("/a/last", Take(last));
        Assert.Equal(new Revision(1), Tree.Take(busy, 1).HistoryFrom);
        Assert.Equal(0, _harness.Memory.WatchBuffers.Used);
    }

    [Fact]
    public void Subscriber_ChangesAreCompactedBeforeTheyAreRouted_IsSentToTheGap()
    {
        Replace(new(history: 10));
        var subscriber = _harness.Subscribe("/a/x");

        _harness.Write(["/a/x", .. Enumerable.Repeat("/b/x", 10)]);

        Assert.Equal(new Revision(1), Tree.Take(subscriber, 1).HistoryFrom);
        Assert.True(_harness.Machine.History.Oldest > new Revision(1));
    }

    [Fact]
    public void Files_OfADirectoryThatLags_AreThoseOfItsOwnRevision()
    {
        _harness.Subscribe("/a/b/*");
        _harness.RunAll();
        _harness.Write("/a/b/x", "/a/c");
        _harness.RunAll();
        _harness.Write("/other");

        _harness.Write("/a/b/y");

        var files = _harness.Activations["/a/b"].GetFiles(default);
        Assert.Equal(new Revision(3), files.Revision);
        Assert.Equal(["/a/b/x"], files.WalkSteps(Glob.Everything).OfType<DoozerEntry>().Select(file => file.Path));
    }

    [Fact]
    public void Subscribe_BeyondTheBudgetOfDirectories_AttachesToTheNearestAncestor()
    {
        Replace(new(heap: SmallHeap));
        _harness.Subscribe("/t/*");
        var subscriber = _harness.Subscribe([.. Enumerable.Range(0, 1500).Select(number => $"/t/{number}/c")]);

        _harness.Write("/t/1499/c", "/t/0/c");
        _harness.RunAll();

        Assert.Null(Tree.Find("/t/1499"));
        Assert.Null(Tree.Find("/"));
        Assert.InRange(_harness.Memory.Directories.Used, 1, _harness.Memory.Directories.Limit);
        Assert.Equal("/t/1499/c /t/0/c", Take(subscriber));
    }

    [Fact]
    public void Activations_OnlyReadInLargeNumbers_ReplaceEachOtherWithinTheBudget()
    {
        Replace(new(heap: SmallHeap));
        _harness.Subscribe("/kept/*");

        for (var number = 0; number < 5000; number++)
        {
            _harness.Activate($"/d{number}").Use();
        }

        Assert.InRange(_harness.Activations.Count, 1000, 1400);
        Assert.Contains("/d4999", _harness.Activations.Keys);
        Assert.NotNull(Tree.Find("/kept"));
    }

    [Fact]
    public void Sweep_DirectoryUnwatchedForAWholeInterval_DeactivatesOnlyIt()
    {
        _harness.Subscribe("/kept/*");
        var subscription = Tree.Subscribe(Tree.CreateSubscriber(new(1)), Glob.Parse("/a/*"), new(1));
        _harness.RunAll();
        Tree.Unsubscribe(subscription);

        Tree.Sweep();
        Assert.Equal(2, _harness.Activations.Count);
        Tree.Sweep();

        Assert.Equal(["/kept"], _harness.Activations.Keys);
        Assert.Null(Tree.Find("/a"));
    }

    [Fact]
    public void Sweep_QuietDirectoryWithARemovedSubscription_CallsItsGrain()
    {
        _harness.Subscribe("/a/kept");
        var removed = Tree.Subscribe(Tree.CreateSubscriber(new(1)), Glob.Parse("/a/removed"), new(1));
        _harness.RunAll();
        Tree.Unsubscribe(removed);

        Tree.Sweep();

        Assert.Equal("/a", Assert.Single(_harness.Calls).Path);
    }

    [Fact]
    public void Subscribe_AtTheLimit_IsRejectedUntilOneIsRemoved()
    {
        Replace(new(options: new() { MaxWatchers = 3 }));
        _harness.Subscribe("/a", "/b");
        var third = Tree.Subscribe(Tree.CreateSubscriber(new(1)), Glob.Everything, new(1));

        Assert.Equal(DoozerErrorCode.LimitExceeded, Assert.Throws<DoozerException>(() => _harness.Subscribe("/c")).Code);
        Tree.Unsubscribe(third);
        Tree.Unsubscribe(third);
        _harness.Subscribe("/c");
        Assert.Equal(3, Tree.Count);
    }

    private static string PathsOf(IEnumerable<DoozerEvent> changes) => string.Join(' ', changes.Select(change => change.Path));

    /// <summary>Returns the paths of the changes that the grains have delivered.</summary>
    private string Take(Subscriber subscriber) => PathsOf(Tree.Take(subscriber, 100).Events);

    private void Replace(DirectoryHarness harness)
    {
        _harness.Dispose();
        _harness = harness;
    }
}
