using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests where a watch without a revision starts, and which calls wait until that revision is known.</summary>
public sealed class WatchStartTests : IDisposable
{
    private readonly List<TaskCompletionSource<ReadStatus>> _questions = [];
    private readonly SemaphoreSlim _asked = new(0);
    private readonly FakeStore _store;
    private readonly DoozerClient _client;

    public WatchStartTests()
    {
        _store = FakeStore.Create().Store;
        _client = _store.CreateClient(new VirtualTime());
        _store.OnPosition = () =>
        {
            var question = new TaskCompletionSource<ReadStatus>();
            _questions.Add(question);
            _asked.Release();
            return question.Task;
        };
    }

    public void Dispose() => _asked.Dispose();

    [Fact]
    public async Task Watch_Called_WritesAndReadsWaitForItsRevisionAndLocalReadsDoNot()
    {
        _ = _client.WatchAsync("/x/**");
        var write = _client.NopAsync();
        var read = _client.GetAsync("/x/a");
        Assert.NotNull(await _client.GetAsync("/x/a", DoozerRead.Local).WaitAsync(TestTimes.Hang));
        Assert.True(await _asked.WaitAsync(TestTimes.Hang));
        Assert.False(read.IsCompleted);
        Assert.Empty(_store.Writes);

        _questions[0].SetResult(new(DoozerErrorCode.None, null, new(5), 7));

        await write.WaitAsync(TestTimes.Hang);
        Assert.NotNull(await read.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Watches_CalledWhileARevisionQueryIsInFlight_ShareTheNextOne()
    {
        _ = _client.WatchAsync("/x/**");
        Assert.True(await _asked.WaitAsync(TestTimes.Hang));
        var later = Enumerable.Range(0, 100).Select(_ => _client.WatchAsync("/x/**")).ToList();
        _questions[0].SetResult(new(DoozerErrorCode.None, null, new(5), 7));
        Assert.True(await _asked.WaitAsync(TestTimes.Hang));
        _questions[1].SetResult(new(DoozerErrorCode.None, null, new(9), 7));

        using var stop = new CancellationTokenSource();
        var next = later[99].GetAsyncEnumerator(stop.Token).MoveNextAsync().AsTask();

        await _store.UntilAsync(() => !_store.Changes.IsEmpty);
        Assert.Equal(new("/x/**", new(10)), _store.Changes.First().Change.Added.Single());
        Assert.Equal(2, _questions.Count);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);
    }

    [Fact]
    public async Task Watch_NeverEnumeratedAndNotAnswered_BlocksNoCallAndLeavesNoUnobservedException()
    {
        const string Mark = "the unobserved error of this test";
        var surfaced = false;
        void Note(object? sender, UnobservedTaskExceptionEventArgs unobserved) => surfaced |= unobserved.Exception.ToString().Contains(Mark, StringComparison.Ordinal);
        TaskScheduler.UnobservedTaskException += Note;
        try
        {
            _ = _client.WatchAsync("/x/**");
            Assert.True(await _asked.WaitAsync(TestTimes.Hang));
            _questions[0].SetResult(new(DoozerErrorCode.Other, Mark, default, 0));
            _questions.Clear();

            await _client.NopAsync().WaitAsync(TestTimes.Hang);

            GC.Collect();
            GC.WaitForPendingFinalizers();
            Assert.False(surfaced);
        }
        finally
        {
            TaskScheduler.UnobservedTaskException -= Note;
        }
    }
}
