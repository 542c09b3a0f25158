using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests which requests are sent again after a timeout. The store has one node, so no call can move.</summary>
public sealed class ResendTests
{
    // After a failure, the probe of each channel also reads the position.
    private static readonly int ProbeReads = new DoozerClientOptions().FrontDoors;
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(7);
    private static readonly ReadStatus Status = new(DoozerErrorCode.None, null, new(5), 7);
    private readonly VirtualTime _time = new();
    private readonly FakeStore _store = FakeStore.Create().Store;
    private readonly DoozerClient _client;

    public ResendTests()
    {
        _store.OnRoute = () => new("A", ["A"], Status);
        _client = _store.CreateClient(_time, new() { SilenceTimeout = Silence, AttemptTimeout = Day, RequestTimeout = Day });
    }

    [Fact]
    public void Budget_Empty_IsRefilledBySuccessesAndByTime()
    {
        var budget = new RetryBudget(Day, _time);
        Assert.Equal(RetryBudget.Capacity, SpendAll());

        Succeed(2 * RetryBudget.SuccessesPerResend);
        Assert.Equal(2, SpendAll());

        _time.Advance(5 * Day);
        Assert.Equal(1, SpendAll());

        Succeed(1000);
        Assert.Equal(RetryBudget.Capacity, SpendAll());

        int SpendAll() => Enumerable.Range(0, 100).Count(_ => budget.TrySpend(_time.GetTimestamp()));

        void Succeed(int calls)
        {
            for (var i = 0; i < calls; i++)
            {
                budget.RecordSuccess();
            }
        }
    }

    [Fact]
    public async Task Read_FirstAttemptIsAnsweredDuringTheSecond_CompletesWithoutAnotherTimeout()
    {
        var first = new TaskCompletionSource<ReadStatus>();
        var attempts = 0;
        _store.OnPosition = () => attempts++ == 0 ? first.Task : new TaskCompletionSource<ReadStatus>().Task;
        var read = _client.RevisionAsync();
        ExpireFirstAttempts();
        Assert.Equal(2 + ProbeReads, attempts);

        first.SetResult(Status);

        Assert.Equal(Status.Revision, await read.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Reads_BudgetIsEmpty_WaitForTheirFirstAttempts()
    {
        var slow = new TaskCompletionSource<ReadStatus>();
        var reads = ExhaustBudget(slow.Task);

        slow.SetResult(Status);

        Assert.All(await reads.WaitAsync(TestTimes.Hang), revision => Assert.Equal(Status.Revision, revision));
    }

    [Fact]
    public async Task Reads_BudgetIsEmptyAndTheConnectionCloses_AreResent()
    {
        var reads = ExhaustBudget(new TaskCompletionSource<ReadStatus>().Task);
        _store.OnPosition = () => Task.FromResult(Status);

        // The reads learn of the loss on the thread pool. Skipping their pauses until then could reach their deadline, so the
        // clock stops after the pauses that have already begun.
        _time.PausesInRealTime = true;
        _time.Advance(RetrySchedule.Default.Longest);

        _client.Connection.OnGatewayLost();

        Assert.All(await reads.WaitAsync(TestTimes.Hang), revision => Assert.Equal(Status.Revision, revision));
    }

    [Fact]
    public void Renewal_BudgetIsEmpty_IsResent()
    {
        _ = ExhaustBudget(new TaskCompletionSource<ReadStatus>().Task);
        var attempts = 0;
        _store.OnLeases = _ =>
        {
            attempts++;
            return new TaskCompletionSource<LeaseReply>().Task;
        };

        _ = _client.AskLeasesAsync([], prolong: true);
        ExpireFirstAttempts();

        Assert.Equal(2, attempts);
    }

    [Fact]
    public async Task LockPoll_BudgetIsEmptyAndTheStartOfAWatchIsLost_DoesNotWaitForTheBudget()
    {
        using var stop = new CancellationTokenSource();
        var lost = new TaskCompletionSource<ReadStatus>().Task;
        var reads = ExhaustBudget(lost, stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reads);

        // Neither the timers of the canceled attempts nor the reads of further probes may be taken for those of the watch.
        _store.OnRoute = () => throw new TimeoutException("lost");
        _time.Advance(Silence);
        var attempts = 0;
        _store.OnPosition = () => attempts++ == 0 ? lost : Task.FromResult(Status);
        var started = _time.GetTimestamp();

        _ = _client.WatchAsync("/a", null);
        await _time.RunAsync(_client.GetAsync("/lock/a"), timeout => timeout == Silence && attempts < 2);

        Assert.InRange(_time.GetElapsedTime(started), Silence, 2 * Silence);
    }

    [Theory]
    [InlineData("/lock/a", true)]
    [InlineData("/locker", false)]
    public void Read_OfAFile_IsUrgentOnlyForALock(string path, bool isUrgent) =>
        Assert.Equal(isUrgent, UrgentRequests.Includes(new PathRequest(path, DoozerRead.Linearizable)));

    private Task<Revision[]> ExhaustBudget(Task<ReadStatus> reply, CancellationToken stop = default)
    {
        const int Reads = 3 * RetryBudget.Capacity;
        var attempts = 0;
        _store.OnPosition = () =>
        {
            attempts++;
            return reply;
        };
        var reads = Task.WhenAll(Enumerable.Range(0, Reads).Select(_ => _client.RevisionAsync(cancellationToken: stop)));
        ExpireFirstAttempts();
        Assert.Equal(Reads + RetryBudget.Capacity + ProbeReads, attempts);
        return reads;
    }

    /// <summary>Lets the silence timeout and the backoff pass. The client reacts to both on this thread.</summary>
    private void ExpireFirstAttempts()
    {
        _time.Advance(Silence);
        _time.Advance(RetrySchedule.Default.Longest);
    }
}
