using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Requests of a client that share a call.</summary>
public sealed class SharedCallTests
{
    private const int Burst = 200;
    private readonly FakeStore _store;
    private readonly DoozerClient _client;

    public SharedCallTests()
    {
        _store = FakeStore.Create().Store;

        // No call times out, so only calls that a test drops are retried.
        _client = _store.CreateClient(new VirtualTime { PausesInRealTime = true });
    }

    [Fact]
    public async Task Write_Alone_HasItsOwnCall()
    {
        await _client.NopAsync();
        await _client.NopAsync();
        Assert.Empty(_store.WriteCalls);
        Assert.Equal(2, _store.Writes.Count);
    }

    [Fact]
    public async Task Writes_Concurrent_ShareCallsAndAreEachAppliedOnce()
    {
        await BurstAsync(number => _client.SetAsync($"/f/{number}", default, Revision.Clobber));
        Assert.NotEmpty(_store.WriteCalls);
        Assert.All(_store.WriteCalls, count => Assert.InRange(count, 2, StoreBatches.MaxRequests));
        Assert.Equal(_store.Writes.Count, _store.Writes.Select(request => request.Id).Distinct().Count());
    }

    [Fact]
    public async Task Writes_WhileACallIsNotAnswered_DoNotWaitForIt()
    {
        var frozen = new TaskCompletionSource<WriteReply>();
        _store.OnWrite = attempt => attempt == 0 ? frozen.Task : Reply(attempt);
        var first = _client.NopAsync();
        await Task.WhenAll(Enumerable.Range(0, Burst).Select(_ => _client.NopAsync())).WaitAsync(TestTimes.Hang);
        Assert.False(first.IsCompleted);
        frozen.SetResult(await Reply(7));
        Assert.Equal(new Revision(7), await first.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Writes_WhoseCallIsLost_AreRetriedWithTheirIds()
    {
        var lost = 0;
        _store.OnWriteAll = requests => Interlocked.Exchange(ref lost, requests.Length) == 0 ? new TimeoutException("lost") : null;
        await BurstAsync(_ => _client.NopAsync());
        Assert.True(_store.Writes.GroupBy(request => request.Id).Count(attempts => attempts.Count() == 2) > 1);
    }

    [Fact]
    public async Task Reads_Concurrent_AreEachAnswered()
    {
        _store.OnGetAll = requests => [.. requests.Select(_store.OnGet)];
        await BurstAsync(ReadAsync);
        Assert.NotEmpty(_store.GetCalls);
    }

    [Fact]
    public async Task Reads_ThatDidNotFitInTheReply_AreRetried()
    {
        _store.OnGetAll = requests => [.. requests.Select((request, index) => index == 0 ? _store.OnGet(request) : null)];
        await BurstAsync(ReadAsync);
        Assert.NotEmpty(_store.GetCalls);
    }

    private async Task ReadAsync(int number) => Assert.Equal($"/f/{number}", (await _client.GetAsync($"/f/{number}"))!.Path);

    /// <summary>Sends concurrent requests. None is answered until some have shared a call.</summary>
    private Task BurstAsync(Func<int, Task> request)
    {
        _store.Answering = _store.Shared.Task;
        return Task.WhenAll(Enumerable.Range(0, Burst).Select(request)).WaitAsync(TestTimes.Hang);
    }

    private static async Task<WriteReply> Reply(int revision)
    {
        // Reply asynchronously; otherwise no request would find another one in flight.
        await Task.Yield();
        return new WriteReply(DoozerErrorCode.None, null, new Revision(revision), revision);
    }
}
