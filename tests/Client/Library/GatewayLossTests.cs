using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests calls that are in flight when the client loses a gateway. None of them can time out in these tests.</summary>
public sealed class GatewayLossTests
{
    private static readonly TimeSpan Long = TimeSpan.FromDays(1);
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(20);
    private readonly ClusterConnection _connection = new();
    private readonly FakeStore _store;
    private readonly DoozerClient _client;

    public GatewayLossTests()
    {
        (var grains, _store) = FakeStore.Create();
        _client = new DoozerClient(
            () => grains, new DoozerClientOptions { SilenceTimeout = Long, AttemptTimeout = Long, RequestTimeout = Long }, _connection, time: null);
    }

    [Fact]
    public async Task Write_InFlightWhenAGatewayIsLost_IsRetriedWithTheSameId()
    {
        _store.OnWrite = attempt => attempt == 0 ? new TaskCompletionSource<WriteReply>().Task : Reply(9);
        var write = _client.NopAsync();
        Assert.Single(_store.Writes);

        _connection.OnGatewayLost();

        Assert.Equal(new Revision(9), await write.WaitAsync(TestTimeout));
        Assert.Equal(2, _store.Writes.Count);
        Assert.Single(_store.Writes.Select(request => request.Id).Distinct());
    }

    [Fact]
    public async Task Write_AfterAGatewayWasLost_IsSentOnce()
    {
        _connection.OnGatewayLost();
        _store.OnWrite = _ => Reply(3);
        Assert.Equal(new Revision(3), await _client.NopAsync().WaitAsync(TestTimeout));
        Assert.Single(_store.Writes);
    }

    [Fact]
    public async Task Read_InFlightWhenAGatewayIsLost_IsRetried()
    {
        using var asked = new SemaphoreSlim(0);
        using var release = new ManualResetEventSlim();
        var gets = 0;
        _store.OnGet = request =>
        {
            if (Interlocked.Increment(ref gets) == 1)
            {
                asked.Release();
                release.Wait();
            }

            return new GetReply(new ReadStatus(DoozerErrorCode.None, null, new Revision(5), 7), new DoozerEntry(request.Path, default, new Revision(5)));
        };
        var read = _client.GetAsync("/f");
        await asked.WaitAsync(TestTimeout);

        _connection.OnGatewayLost();

        Assert.Equal(new Revision(5), (await read.WaitAsync(TestTimeout))!.Revision);
        Assert.Equal(2, gets);
        release.Set();
    }

    [Fact]
    public async Task Watch_WaitingWhenAGatewayIsLost_Resumes()
    {
        using var again = new SemaphoreSlim(0);
        _store.OnFollow =
        [
            () => new TaskCompletionSource<WatchStreamReply>().Task,
            () =>
            {
                again.Release();
                return new TaskCompletionSource<WatchStreamReply>().Task;
            },
        ];
        using var stop = new CancellationTokenSource();
        var watch = Task.Run(async () =>
        {
            await foreach (var _ in _client.WatchAsync("/app/*", new Revision(6), stop.Token))
            {
            }
        });
        await ClientWatchTests.UntilAsync(() => !_store.Changes.IsEmpty);

        _connection.OnGatewayLost();

        Assert.True(await again.WaitAsync(TestTimeout));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch);
    }

    private static Task<WriteReply> Reply(long revision) => Task.FromResult(new WriteReply(DoozerErrorCode.None, null, new Revision(revision), 8));
}
