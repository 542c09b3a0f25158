using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests one consumer. Unless a test replaces them, the queue has two items, and deletions wait for their reply.</summary>
public sealed class BacklogTests : IDisposable
{
    private readonly FakeStore _store = FakeStore.Create().Store;
    private readonly VirtualTime _time = new();
    private readonly CancellationTokenSource _timeout = new();
    private readonly TaskCompletionSource<WriteReply> _deletion = new();
    private readonly DoozerClient _client;

    public BacklogTests()
    {
        DoozerEntry[] items = [new("/mail/1", "first"u8.ToArray(), new(1)), new("/mail/2", "second"u8.ToArray(), new(2))];
        _store.OnWalk = _ => new(_store.OnRoute().Status, items, More: false);
        _store.OnWrite = _ => _deletion.Task;
        _client = _store.CreateClient(_time);
    }

    public void Dispose()
    {
        _client.Dispose();
        _timeout.Dispose();
    }

    [Fact]
    public async Task Take_CanceledDuringADeletionThatSucceedsSlowly_ReturnsTheItem()
    {
        var taking = await TakeAndCancelAsync();

        _time.Advance(TimeSpan.FromSeconds(4));
        _deletion.SetResult(new(DoozerErrorCode.None, null, new(6), 8));

        Assert.Equal("first"u8.ToArray(), (await taking.WaitAsync(TestTimes.Hang)).ToArray());
    }

    [Theory]
    [InlineData(DoozerErrorCode.RevisionMismatch)]
    [InlineData(DoozerErrorCode.AccessDenied)]
    public async Task Take_CanceledDuringADeletionThatFails_IsCanceledAndLeavesTheNextItem(DoozerErrorCode error)
    {
        var taking = await TakeAndCancelAsync();

        _deletion.SetResult(new(error, null, new(6), 8));

        await AssertCanceledAsync(taking);
        Assert.DoesNotContain(_store.Writes, write => write.Transaction.Then[0].Path == "/mail/2");
    }

    [Fact]
    public async Task Take_CanceledDuringADeletionWithoutAReply_ReportsTheUnknownOutcome()
    {
        var taking = await TakeAndCancelAsync();

        _time.Advance(new DoozerClientOptions().RequestTimeout);

        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => taking.WaitAsync(TestTimes.Hang));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(1000)]
    public async Task Take_QueueOfAnyLength_DownloadsOneItem(int length)
    {
        var items = Enumerable.Range(1, length).Select(number => new DoozerEntry($"/mail/{number:d4}", default, new(number)));
        var downloaded = 0;
        _store.OnWalk = request =>
        {
            DoozerEntry[] page = [.. items.Take(request.Limit)];
            downloaded += page.Length;
            return new(_store.OnRoute().Status, page, More: page.Length < length);
        };
        _deletion.SetResult(new(DoozerErrorCode.None, null, new(length + 1), 8));

        await new Backlog(_client, "/mail").TakeAsync().WaitAsync(TestTimes.Hang);

        Assert.Equal(1, downloaded);
    }

    [Fact]
    public async Task Takes_BehindOneThatMeetsAnOutage_FailWithoutARequestAndLaterOnesRun()
    {
        var first = new TaskCompletionSource<int>();
        var turns = new Turns();
        var failing = turns.RunAsync("/mail", () => first.Task, default);
        var waiting = turns.RunAsync("/mail", () => Task.FromResult(2), default);

        first.SetException(new DoozerUnavailableException("no majority"));

        var outage = await Assert.ThrowsAsync<DoozerUnavailableException>(() => failing);
        var shared = await Assert.ThrowsAsync<DoozerUnavailableException>(() => waiting.WaitAsync(TestTimes.Hang));
        Assert.Equal(outage.Message, shared.Message);
        Assert.Equal(3, await turns.RunAsync("/mail", () => Task.FromResult(3), default));
    }

    [Theory]
    [InlineData(DoozerErrorCode.LimitExceeded)]
    [InlineData(DoozerErrorCode.OutcomeUnknown)]
    public async Task Takes_BehindOneThatFailsAlone_StillTakeTurns(DoozerErrorCode code)
    {
        var first = new TaskCompletionSource<int>();
        var second = new TaskCompletionSource<int>();
        var turns = new Turns();
        var failing = turns.RunAsync("/mail", () => first.Task, default);
        var running = turns.RunAsync("/mail", () => second.Task, default);
        first.SetException(DoozerException.From(code, "the deletion failed"));
        await Assert.ThrowsAnyAsync<DoozerException>(() => failing);

        var last = turns.RunAsync("/mail", () => Task.FromResult(3), default);

        Assert.False(last.IsCompleted);
        second.SetResult(2);
        Assert.Equal(2, await running.WaitAsync(TestTimes.Hang));
        Assert.Equal(3, await last.WaitAsync(TestTimes.Hang));
    }

    private async Task<Task<ReadOnlyMemory<byte>>> TakeAndCancelAsync()
    {
        var taking = new Backlog(_client, "/mail").TakeAsync(_timeout.Token);
        await _store.UntilAsync(() => !_store.Writes.IsEmpty);
        await _timeout.CancelAsync();
        return taking;
    }

    private async Task AssertCanceledAsync(Task taking)
    {
        var canceled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => taking.WaitAsync(TestTimes.Hang));
        Assert.Equal(_timeout.Token, canceled.CancellationToken);
    }
}
