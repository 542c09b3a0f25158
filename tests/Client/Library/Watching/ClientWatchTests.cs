using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests client watches when calls are lost or rejected, or deliver duplicates.</summary>
public sealed class ClientWatchTests
{
    private readonly FakeStore _store;
    private readonly DoozerClient _client;
    private readonly VirtualTime _time = new();

    public ClientWatchTests()
    {
        _store = FakeStore.Create().Store;
        _client = _store.CreateClient(_time, new() { WatchWait = TimeSpan.FromMilliseconds(50), PageSize = 10 });
    }

    [Fact]
    public async Task Stream_CallsAreLost_ResumesOnAnotherNodeAfterTheLastEvent()
    {
        _store.OnFollow =
        [
            () => StreamReply(11, 1, "/d/f@10"),
            () => StreamReply(14, 1),
            () => throw new TimeoutException("the node failed"),
            () => new TaskCompletionSource<WatchStreamReply>().Task,
            () => Refused(DoozerErrorCode.Unavailable),
            () => StreamReply(16, 1, "/d/f@15"),
        ];

        var watch = CollectAsync("/d/*", 10, 2);

        // The node of the unanswered poll responds to two probes, and then the poll times out.
        var silence = new DoozerClientOptions().SilenceTimeout;
        await _time.PassAsync(silence);
        await _time.PassAsync(silence, 2);
        await _time.PassAsync(TimeSpan.FromMilliseconds(50) + WatchNode.Margin - (2 * silence));

        Assert.Equal(["/d/f@10", "/d/f@15"], await watch);

        Assert.Equal([10L, 14, 14, 14], _store.Changes.Select(change => change.Change.Added.Single().From.Value).Take(4));
        Assert.Equal(["default/A", "default/B"], _store.Changes.Select(change => change.Key).Take(2));
        Assert.Equal(4, _store.Changes.Take(4).Select(change => change.Change.Stream).Distinct().Count());
    }

    [Fact]
    public async Task Watch_HealthyNodeLosesTheReplyToAPoll_ResumesWithinFiveSeconds()
    {
        var options = new DoozerClientOptions();
        var client = _store.CreateClient(_time, options);
        _store.OnFollow = [() => new TaskCompletionSource<WatchStreamReply>().Task, () => StreamReply(11, 1, "/d/f@10")];
        var start = _time.GetTimestamp();

        var change = client.WatchAsync("/d/*", new Revision(10)).FirstAsync().AsTask();
        for (var probe = 1; probe <= 7; probe++)
        {
            await _time.PassAsync(options.SilenceTimeout, probe);
        }

        await _time.PassAsync(options.WatchWait - (6 * options.SilenceTimeout));

        Assert.Equal(10, (await _time.RunAsync(change)).Revision.Value);
        Assert.InRange(_time.GetElapsedTime(start).TotalSeconds, 4.6, 4.9);
    }

    [Fact]
    public async Task Watch_NoSiloImplementsTheWatchGrain_WaitsUntilOneDoes()
    {
        var client = _store.CreateClient(_time, new() { FrontDoors = 1 });
        await client.RevisionAsync();
        _store.IsConnected = false;
        _store.OnFollow = [() => StreamReply(11, 1, "/d/f@10")];
        var watch = ReadAsync(client, "/d/*", 10, 1);
        await _time.RunAsync(Task.WhenAny(watch, _store.UntilAsync(() => _store.RouteChannels.Count > 5)));
        Assert.False(watch.IsCompleted);

        _store.IsConnected = true;

        Assert.Equal(["/d/f@10"], await _time.RunAsync(watch));
    }

    [Fact]
    public async Task Stream_SendsDuplicates_DeliversEachEventOnce()
    {
        _store.OnFollow = [() => StreamReply(13, 1, "/d/f@10", "/d/g@12"), () => StreamReply(16, 1, "/d/f@10", "/d/g@12", "/d/h@15")];
        Assert.Equal(["/d/f@10", "/d/g@12", "/d/h@15"], await CollectAsync("/d/*", 10, 3));
    }

    [Fact]
    public async Task Stream_GlobsOfAPendingChange_DoNotReceiveLaterRevisionsFirst()
    {
        _store.OnFollow = [() => StreamReply(20, 0, "/d/f@19"), () => StreamReply(20, 1, "/d/f@12", "/d/f@19")];
        Assert.Equal(["/d/f@12", "/d/f@19"], await CollectAsync("/d/*", 10, 2));
    }

    [Fact]
    public async Task Watches_WithTheSamePattern_ShareOneGlobOfOneStream()
    {
        var release = new TaskCompletionSource<WatchStreamReply>();
        _store.OnFollow = [() => release.Task];
        var watches = Enumerable.Range(0, 100).Select(_ => ReadAsync(_client, "/d/*", 10, 1)).ToList();
        release.SetResult(await StreamReply(11, 1, "/d/f@10"));

        foreach (var watch in watches)
        {
            Assert.Equal(["/d/f@10"], await watch.WaitAsync(TestTimes.Hang));
        }

        Assert.Single(_store.Changes.Select(change => change.Change.Stream).Distinct());
        Assert.All(_store.Changes.SelectMany(change => change.Change.Added), added => Assert.Equal(new("/d/*", new(10)), added));
        Assert.Empty(_store.Polls);
    }

    [Fact]
    public async Task Watches_ExceedTheLimitPerChange_AreSplitAcrossChanges()
    {
        var release = new TaskCompletionSource<WatchStreamReply>();
        _store.OnFollow = [() => release.Task];
        var watches = Enumerable.Range(0, 2500).Select(number => ReadAsync(_client, $"/d/{number}", 10, 1)).ToList();

        // There are at most as many changes as watches: a sender that keeps up sends each watch separately.
        var told = await StreamReply(11, 2500, [.. Enumerable.Range(0, 2500).Select(number => $"/d/{number}@10")]);
        await _store.UntilAsync(() => _store.Changes.Sum(change => change.Change.Added.Length) == 2500);
        release.SetResult(told);
        await Task.WhenAll(watches).WaitAsync(TestTimes.Hang);

        Assert.All(_store.Changes, change => Assert.InRange(change.Change.Added.Length, 0, WatchStreamChange.MaxGlobs));
        var opening = _store.Changes.Where(change => change.Change.Added.Length > 0).Select(change => change.Change.Number).ToList();
        Assert.Equal(Enumerable.Range(1, opening.Count).Select(number => (long)number), opening);
    }

    [Fact]
    public async Task Watch_TooSlow_ReadsTheHistoryAndMissesNothing()
    {
        // The buffer holds ten events, so the reader continues from the history where the stream stopped.
        var release = new TaskCompletionSource<WatchStreamReply>();
        _store.OnFollow = [() => release.Task];
        _store.OnWait = poll => poll == 0 ? Events(40, [.. Enumerable.Range(20, 20)]) : new TaskCompletionSource<WatchReply>().Task;

        // The reply arrives while the reader waits. A running reader could drain the buffer while it is being filled.
        var watch = CollectAsync("/d/*", 10, 30);
        release.SetResult(await StreamReply(40, 1, [.. Enumerable.Range(10, 30).Select(revision => $"/d/f@{revision}")]));
        var seen = await watch;

        Assert.Equal(Enumerable.Range(10, 30).Select(revision => $"/d/f@{revision}"), seen);
        Assert.Equal(("default/A", 20L), (_store.Polls.First().Key, _store.Polls.First().Request.From.Value));
    }

    [Fact]
    public async Task Transaction_OtherNodesLag_IsCompletedByTheNodeThatSentItsStart()
    {
        var applied = new ReadStatus(DoozerErrorCode.None, null, new(11), 8);
        _store.OnRoute = () => new RouteReply(_store.Changes.IsEmpty ? "A" : "B", ["A", "B"], applied);
        _store.OnFollow = [() => Task.FromResult(new WatchStreamReply(applied, [Change("/d/f@10")], new(11), 1))];
        _store.OnWait = _ => _store.Polls.Last().Key == "default/A" ? Events(12, 11) : Events(10);

        var transactions = _client.WatchTransactionsAsync("/d/*", new(10), CancellationToken.None);
        var changes = await _time.RunAsync(transactions.FirstAsync().AsTask());

        Assert.Equal([10L, 11], changes.Select(change => change.Revision.Value));
    }

    [Fact]
    public async Task Watch_FarBehindTheStream_ReadsTheHistoryFirst()
    {
        var (told, release) = (new TaskCompletionSource(), new TaskCompletionSource<WatchStreamReply>());
        _store.OnFollow = [() => StreamReply(5000, 1, "/e/f@4999"), () => { told.SetResult(); return release.Task; }];
        _store.OnWait = poll => poll == 0 ? Events(5001, 10) : new TaskCompletionSource<WatchReply>().Task;
        _ = ReadAsync(_client, "/e/*", 4999, 2);
        await told.Task.WaitAsync(TestTimes.Hang);

        Assert.Equal(["/d/f@10"], await CollectAsync("/d/*", 10, 1));

        Assert.Equal(10, _store.Polls.Single().Request.From.Value);
        Assert.DoesNotContain(_store.Changes, change => change.Change.Added.Any(added => added.Glob == "/d/*"));
    }

    [Fact]
    public async Task Watch_OneNodeHasLessHistory_QueriesAnotherNode()
    {
        _store.OnChange = RefuseAll;
        _store.OnWait = _ => Events(11, 10);
        Assert.Equal(new Revision(10), (await _time.RunAsync(_client.WaitAsync("/d/*", new Revision(10)))).Revision);
        Assert.Equal("default/A", _store.Changes.First().Key);
        Assert.Equal("default/B", _store.Polls.First().Key);
    }

    [Fact]
    public async Task Watch_AllNodesReportTooLate_Throws()
    {
        _store.OnChange = RefuseAll;
        _store.OnWait = _ => Task.FromResult(new WatchReply(new ReadStatus(DoozerErrorCode.TooLate, "scripted error", default, 0), [], default));
        await Assert.ThrowsAsync<DoozerTooLateException>(() => _time.RunAsync(_client.WaitAsync("/d/*", new Revision(10))));
    }

    [Fact]
    public async Task Watch_TooOldExceptAtANodeThatIsBehind_Throws()
    {
        _store.OnChange = RefuseAll;
        _store.OnWait = _ => _store.Polls.Last().Key == "default/B"
            ? Events(10)
            : Task.FromResult(new WatchReply(new ReadStatus(DoozerErrorCode.TooLate, "scripted error", default, 0), [], default));
        await Assert.ThrowsAsync<DoozerTooLateException>(() => _time.RunAsync(_client.WaitAsync("/d/*", new Revision(10))));
    }

    [Fact]
    public async Task Watch_Ended_IsRemovedFromTheStream()
    {
        var release = new TaskCompletionSource<WatchStreamReply>();
        _store.OnFollow = [() => StreamReply(11, 1, "/d/f@10"), () => release.Task];
        Assert.Equal(["/d/f@10"], await CollectAsync("/d/*", 10, 1));
        await _store.UntilAsync(() => _store.Changes.Any(change => change.Change.Removed.SequenceEqual(["/d/*"])));
    }

    [Fact]
    public async Task Watch_ClusterWasReplaced_ThrowsAndTheNextWatchUsesTheNewCluster()
    {
        var cluster = "old";
        _store.OnPosition = () => Task.FromResult(new ReadStatus(DoozerErrorCode.None, null, new(40), 50, cluster));
        _store.OnRoute = () => new RouteReply("A", ["A"], new ReadStatus(DoozerErrorCode.None, null, new(9), 12, cluster));
        _store.OnFollow = [() => { cluster = "new"; throw new TimeoutException("the node failed"); }, () => StreamReply(11, 1, "/d/f@10")];

        var lost = await Assert.ThrowsAsync<DoozerTooLateException>(
            () => _time.RunAsync(_client.WaitAsync("/d/*", new Revision(41))));

        Assert.StartsWith("this is another store", lost.Message, StringComparison.Ordinal);
        Assert.Equal(["/d/f@10"], await CollectAsync("/d/*", 10, 1));
        await _client.NopAsync();
        Assert.Equal(12, _store.Writes.Single().Id.Since);
    }

    [Fact]
    public async Task Stream_NodeIsFrozen_FailsOverAfterTwiceTheSilenceTimeout()
    {
        var silence = new DoozerClientOptions().SilenceTimeout;
        _store.OnFollow = [() => StreamReply(10, 1), () => new TaskCompletionSource<WatchStreamReply>().Task, () => StreamReply(11, 1, "/d/f@10")];
        var watch = CollectAsync("/d/*", 10, 1, _store.CreateClient(_time));
        await _store.UntilAsync(() => !_store.Changes.IsEmpty);
        _store.FrozenNodes = ["default/A"];

        await _time.PassAsync(silence);
        await _time.PassAsync(silence, 2);

        Assert.Equal(["/d/f@10"], await watch);
        Assert.Equal("default/B", _store.Changes.Last().Key);
    }

    [Fact]
    public async Task Stream_NothingChanges_StaysOpenWithOneCallForAllWatches()
    {
        var silence = new DoozerClientOptions().SilenceTimeout;
        var release = new TaskCompletionSource<WatchStreamReply>();
        _store.OnFollow = [() => release.Task];
        var client = _store.CreateClient(_time);
        var watches = Enumerable.Range(0, 100).Select(_ => ReadAsync(client, "/d/*", 10, 1)).ToList();
        await _store.UntilAsync(() => !_store.Changes.IsEmpty);

        await _time.PassAsync(silence);
        await _store.UntilAsync(() => _store.LivenessProbes.Count == 1);
        release.SetResult(await StreamReply(11, 1, "/d/f@10"));
        await Task.WhenAll(watches).WaitAsync(TestTimes.Hang);

        Assert.Equal(["default/A"], _store.LivenessProbes);
        Assert.Single(_store.Changes.Select(change => change.Change.Stream).Distinct());
    }

    [Fact]
    public async Task History_NodeIsFrozen_FailsOverAfterTwiceTheSilenceTimeout()
    {
        var silence = new DoozerClientOptions().SilenceTimeout;
        _store.OnChange = RefuseAll;
        _store.OnWait = poll => poll == 0 ? new TaskCompletionSource<WatchReply>().Task : Events(11, 10);
        _store.OnRoute = () => new RouteReply("C", ["A", "B", "C"], new ReadStatus(DoozerErrorCode.None, null, new Revision(5), 7));
        var watch = _store.CreateClient(_time).WaitAsync("/d/*", new Revision(5));
        await _store.UntilAsync(() => !_store.Polls.IsEmpty);
        _store.FrozenNodes = [_store.Polls.First().Key];

        // The stream on the node that rejected the watch is also idle, but that node responds.
        await _time.PassAsync(silence, 2);
        await _time.PassAsync(silence, 4);

        Assert.Equal(new Revision(10), (await _time.RunAsync(watch)).Revision);
        Assert.NotEqual(_store.Polls.First().Key, _store.Polls.Last().Key);
    }

    [Fact]
    public void Watch_AfterAnEarlierRevisionOfItsPatternWasRefused_RewindsTheStream()
    {
        var (time, interests) = (new FakeTimeProvider(), new WatchGroups());
        var node = new WatchNode(
            "A", () => new HeldChanges(), FakeStore.CreateChannels(time), new(new(), new(), time), TimeSpan.FromSeconds(1));
        var connection = new WatchConnection(node, _ => { }, (_, _, _) => { });
        Subscription Watch(long from) => new(Glob.Parse("/d/*"), new(from), 10);
        var (first, refused, later) = (Watch(50), Watch(1), Watch(40));
        interests.Add(first, null);
        interests.Add(refused, connection);
        interests.Refuse("/d/*", refused.UpdateNumber, new("A", DoozerErrorCode.TooLate, null), connection);

        // A full batch ensures that the next pattern goes into another change.
        for (var i = 0; i < 2 * WatchStreamChange.MaxGlobs; i++)
        {
            connection.Remove($"/other/{i}");
        }

        interests.Add(later, connection);

        Assert.True(later.UpdateNumber > refused.UpdateNumber);
    }

    [Fact]
    public void PollTimeout_SlowNodeAnswersQuicklyAgain_ShrinksButOutlastsTheWaitForALostPage()
    {
        var time = new FakeTimeProvider();
        var wait = new DoozerClientOptions().WatchWait;
        var node = new WatchNode(
            "A", () => new HeldChanges(), FakeStore.CreateChannels(time), new(new(), new(), time), TimeSpan.FromSeconds(3));
        Assert.Equal(wait + WatchNode.Margin, node.PollTimeout(wait));

        node.RecordRoundTrip(time.GetTimestamp());

        Assert.Equal(TimeSpan.FromSeconds(4.6), node.PollTimeout(wait));
        Assert.True(wait + OrderedPages.GapTimeout < node.PollTimeout(wait));
    }

    [Fact]
    public async Task Stream_ReplyOvertakesAChangeAcknowledgement_WaitsForTheAcknowledgement()
    {
        var (time, channel) = (new FakeTimeProvider(), new HeldChanges());
        var connection = new WatchConnection(
            new("A", () => channel, FakeStore.CreateChannels(time), new(new(), new(), time), TimeSpan.FromSeconds(1)),
            _ => { },
            (_, _, _) => { });
        connection.Add("/a", new(5));
        await connection.FollowAsync(TestTimes.Hang, 10).WaitAsync(TestTimes.Hang);
        connection.Add("/b", new(1));
        await channel.SecondChange.Task.WaitAsync(TestTimes.Hang);

        var following = connection.FollowAsync(TestTimes.Hang, 10);

        Assert.False(following.IsCompleted);
        channel.Answer.SetResult(new(default, []));
        Assert.True(await following.WaitAsync(TestTimes.Hang));
    }

    private static WatchStreamChanged RefuseAll(WatchStreamChange change) => new(
        default, [.. change.Added.Select(added => new RefusedGlob(added.Glob, DoozerErrorCode.TooLate, "scripted error"))]);

    /// <summary>Collects each change as "/path@revision", and lets the client's backoffs elapse.</summary>
    private Task<List<string>> CollectAsync(string glob, long from, int count, DoozerClient? client = null) =>
        _time.RunAsync(ReadAsync(client ?? _client, glob, from, count));

    private static async Task<List<string>> ReadAsync(DoozerClient client, string glob, long from, int count)
    {
        var seen = new List<string>();
        await foreach (var change in client.WatchAsync(glob, new Revision(from)))
        {
            seen.Add($"{change.Path}@{change.Revision}");
            if (seen.Count == count)
            {
                break;
            }
        }

        return seen;
    }

    private static Task<WatchStreamReply> StreamReply(long next, long changes, params string[] events) =>
        Task.FromResult(new WatchStreamReply(default, [.. events.Select(Change)], new(next), changes));

    private static Task<WatchStreamReply> Refused(DoozerErrorCode error) =>
        Task.FromResult(new WatchStreamReply(new(error, "scripted error", default, 0), [], default, 0));

    private static Task<WatchReply> Events(long next, params int[] revisions) => Task.FromResult(
        new WatchReply(new(DoozerErrorCode.None, null, new(next - 1), 8), [.. revisions.Select(revision => Change($"/d/f@{revision}"))], new(next))
        {
            CompleteThrough = new(next - 1),
        });

    private static DoozerEvent Change(string text)
    {
        var parts = text.Split('@');
        return new(DoozerEventKind.Set, parts[0], default, new(long.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture)), null);
    }

    /// <summary>Applies each change immediately, but acknowledges only the first automatically.</summary>
    private sealed class HeldChanges : IWatchChannel
    {
        private long _changes;

        public long Changes => Volatile.Read(ref _changes);

        public TaskCompletionSource<WatchStreamChanged> Answer { get; } = new();

        public TaskCompletionSource SecondChange { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<WatchStreamChanged> Change(WatchStreamChange change)
        {
            if (Interlocked.Increment(ref _changes) == 1)
            {
                return Task.FromResult(new WatchStreamChanged(default, []));
            }

            SecondChange.TrySetResult();
            return Answer.Task;
        }

        public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) => StreamReply(9, Changes);

        public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();
    }
}
