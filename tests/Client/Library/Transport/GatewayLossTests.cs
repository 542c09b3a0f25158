using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests calls that are in flight when the client loses a gateway. None of them can time out in these tests.</summary>
public sealed class GatewayLossTests
{
    private static readonly TimeSpan Long = TimeSpan.FromDays(1);
    private readonly ClusterConnection _connection = new() { Retry = RetrySchedule.Default with { Random = new Random(1) } };
    private readonly VirtualTime _time = new();
    private readonly FakeStore _store;
    private readonly DoozerClient _client;

    public GatewayLossTests()
    {
        (var grains, _store) = FakeStore.Create();
        _client = new DoozerClient(
            () => grains, new() { SilenceTimeout = Long, AttemptTimeout = Long, RequestTimeout = Long }, _connection, _time);
    }

    [Fact]
    public async Task Write_InFlightWhenAGatewayIsLost_IsRetriedWithTheSameId()
    {
        _store.OnWrite = attempt => attempt == 0 ? new TaskCompletionSource<WriteReply>().Task : Reply(9);
        var write = _client.NopAsync();
        Assert.Single(_store.Writes);

        _connection.OnGatewayLost();

        Assert.Equal(new Revision(9), await _time.RunAsync(write));
        Assert.Equal(2, _store.Writes.Count);
        Assert.Single(_store.Writes.Select(request => request.Id).Distinct());
    }

    [Fact]
    public async Task Write_AfterAGatewayWasLost_IsSentOnce()
    {
        _connection.OnGatewayLost();
        _store.OnWrite = _ => Reply(3);
        Assert.Equal(new Revision(3), await _client.NopAsync().WaitAsync(TestTimes.Hang));
        Assert.Single(_store.Writes);
    }

    [Fact]
    public async Task Read_InFlightWhenAGatewayIsLost_IsRetried()
    {
        // The first attempt is never answered.
        _store.Answering = new TaskCompletionSource().Task;
        var read = _client.GetAsync("/f");
        _store.Answering = Task.CompletedTask;
        Assert.False(read.IsCompleted);

        _connection.OnGatewayLost();

        Assert.Equal(new Revision(5), (await _time.RunAsync(read))!.Revision);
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
        await _time.WaitForTimerAsync(new DoozerClientOptions().WatchWait + WatchNode.Margin);

        _connection.OnGatewayLost();

        await _time.RunAsync(again.WaitAsync());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch);
    }

    private static Task<WriteReply> Reply(long revision) => Task.FromResult(new WriteReply(DoozerErrorCode.None, null, new Revision(revision), 8));
}
