namespace Orleans.Doozer.Client.Tests.Locks;

public sealed class LockOwnershipTests : LockTest
{
    private const string Entry = "/lock/x/1";

    [Theory]
    [InlineData(4, 1)]
    [InlineData(40, 2.5)]
    public async Task Poll_FileIsUnchanged_KeepsTheLock(double ttl, double interval)
    {
        var ownership = await MonitorAsync(Seconds(ttl));

        foreach (var count in Enumerable.Range(2, 5))
        {
            AssertExactlyAfter(Seconds(interval), () => Store.Reads.Count == count);
        }

        Assert.False(ownership.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Poll_FileWasReplacedWithoutAnEvent_LosesTheLockAndStops()
    {
        Store.Watches.Hold();
        var ownership = await MonitorAsync(Ttl);
        Files.Set(Entry);

        AssertExactlyAfter(PollInterval, () => ownership.Lost.IsCancellationRequested);

        Time.Advance(PollInterval);
        Assert.Equal(2, Store.Reads.Count);
    }

    [Theory]
    [InlineData(Failure.AccessDenied)]
    [InlineData(Failure.IsDirectory)]
    [InlineData(Failure.NotDirectory)]
    public async Task Poll_FileIsInaccessible_LosesTheLock(Failure failure)
    {
        Store.Reads.Fail(failure);

        Assert.True((await MonitorAsync(Ttl)).Lost.IsCancellationRequested);
    }

    [Theory]
    [InlineData(Failure.Unavailable)]
    [InlineData(Failure.Canceled)]
    [InlineData(Failure.Disposed)]
    public async Task Poll_FailsWhileTheLeaseIsRenewed_RetriesUntilTheLockExpires(Failure failure)
    {
        Store.Reads.Fail(failure);
        var ownership = await MonitorAsync(Seconds(10));

        AssertExactlyAfter(MonitorDelay, () => Store.Reads.Count == 2);
        AssertExactlyAfter(Seconds(8) - (2 * MonitorDelay), () => ownership.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Poll_ReplyIsSlow_CountsFromTheRequest()
    {
        var reply = Store.Reads.HoldReplies();
        var ownership = await MonitorAsync(Seconds(10));
        Time.Advance(Seconds(2));

        reply();

        Store.Reads.Hold();
        AssertExactlyAfter(Seconds(6), () => ownership.Lost.IsCancellationRequested);
    }

    [Theory]
    [InlineData(Failure.TooLate)]
    [InlineData(Failure.Canceled)]
    [InlineData(Failure.Disposed)]
    public async Task Watch_Fails_RestartsAndDetectsADeletionWithoutAPoll(Failure failure)
    {
        Store.Watches.Fail(failure);
        var ownership = await MonitorAsync(Ttl);
        Store.Watches.Heal();
        await Time.PassAsync(MonitorDelay, 2);
        await Store.Watches.UntilAsync(2);
        Assert.False(ownership.Lost.IsCancellationRequested);

        Files.Delete(Entry);

        await UntilCanceledAsync(ownership.Lost);
        await ownership.DisposeAsync();
        Assert.Equal(1, Store.Reads.Count);
        Assert.Equal([Entry, Entry], Store.Watches.Requests);
    }

    [Fact]
    public async Task Dispose_WhileMonitoring_StopsWithoutALoss()
    {
        var ownership = await MonitorAsync(Ttl);

        await ownership.DisposeAsync();
        Time.Advance(Ttl);

        Assert.False(ownership.Lost.IsCancellationRequested);
        Assert.True(Store.Watches.AreAllCanceled);
        Assert.Equal(1, Store.Reads.Count);
    }

    /// <summary>Returns once the first poll and the watch have been sent.</summary>
    private async Task<LockOwnership> MonitorAsync(TimeSpan ttl)
    {
        var ownership = new LockOwnership(Store, Entry, Files.Set(Entry), await GrantAsync(ttl), Time.GetTimestamp(), Time);
        AssertExactlyAfter(MonitorDelay, () => ownership.IsMonitoring);
        await Store.Watches.UntilAsync(1);
        return ownership;
    }
}
