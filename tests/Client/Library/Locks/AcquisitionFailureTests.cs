namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>Tests an acquisition that is canceled, or whose requests are slow or fail.</summary>
public sealed class AcquisitionFailureTests : LockTest
{
    private static readonly TimeSpan ResponseTimeout = Seconds(3);

    [Theory]
    [InlineData(false, 1, 3)]
    [InlineData(true, 1, 3)]
    [InlineData(true, 10, 10)]
    public async Task TryAcquire_StoreIsUnresponsive_ThrowsAfterTheLongerTimeout(bool hasLease, int timeout, int expected)
    {
        Store.WaitsThroughOutages = true;
        (hasLease ? Store.Appends : Store.Grants).Hold();

        var acquiring = AcquireAsync(Writer, Seconds(timeout));

        AssertExactlyAfter(Seconds(expected), () => acquiring.IsCompleted);
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => acquiring);
    }

    [Theory]
    [InlineData(0, 60)]
    [InlineData(Timeout.Infinite, 60)]
    [InlineData(1000, 2.9)]
    public async Task Acquire_FreeLockOnASlowStore_Succeeds(int timeoutMs, double delay)
    {
        var proceed = Store.Appends.Hold();
        var acquiring = AcquireAsync(Writer, TimeSpan.FromMilliseconds(timeoutMs));

        Time.Advance(Seconds(delay));
        proceed();

        Assert.NotNull(await acquiring.Now());
        Assert.Equal(1, Store.Appends.Count);
    }

    [Fact]
    public async Task TryAcquire_EntryOfAFreeLockCannotBeVerified_ReportsAnOutage()
    {
        var reply = Store.Appends.HoldReplies();
        Store.Reads.Hold();
        var acquiring = AcquireAsync(Writer, Seconds(4));
        Time.Advance(Seconds(3));
        reply();

        Time.Advance(Seconds(1));

        await Assert.ThrowsAsync<DoozerUnavailableException>(acquiring.Now);
        Assert.Empty(Files.List(Writer.Path));
    }

    [Fact]
    public async Task TryAcquire_EntryCannotBeVerifiedAfterAWait_ReturnsNullAtItsTimeout()
    {
        var holder = Files.Enqueue(Writer);
        var proceed = Store.Lists.Hold();
        Store.Reads.Hold();
        var acquiring = AcquireAsync(Reader, Seconds(1));
        Files.Delete(holder);
        proceed();

        AssertExactlyAfter(Seconds(1), () => acquiring.IsCompleted);

        Assert.Null(await acquiring);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public async Task TryAcquire_ProcessIsPausedBeyondTheTimeout_RetriesOnce(int excessTicks, bool retries)
    {
        Store.Grants.Hold();
        var acquiring = AcquireAsync(Writer, Seconds(1));

        Time.Advance(ResponseTimeout + RetryDelay + (Tick * excessTicks));

        Assert.Equal(!retries, acquiring.IsCompleted);
        Time.Advance(Seconds(60));
        await Assert.ThrowsAsync<DoozerUnavailableException>(acquiring.Now);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Timeout.Infinite)]
    public async Task Acquire_FailsLateWithoutAResponseTimeout_DoesNotRetry(int timeoutMs)
    {
        var proceed = Store.Grants.Hold();
        Store.Appends.Fail(Failure.Unavailable);
        var acquiring = AcquireAsync(Writer, TimeSpan.FromMilliseconds(timeoutMs));

        Time.Advance(Seconds(60));
        proceed();

        await Assert.ThrowsAsync<DoozerUnavailableException>(acquiring.Now);
        Assert.Equal(1, Store.Appends.Count);
    }

    [Theory]
    [InlineData(Failure.Unavailable)]
    [InlineData(Failure.OutcomeUnknown)]
    public void Acquire_WaitsThroughOutages_RetriesAfterAPause(Failure failure)
    {
        Store.WaitsThroughOutages = true;
        Store.Grants.Fail(failure);
        var acquiring = AcquireAsync(Writer);
        Store.Grants.Heal();

        AssertExactlyAfter(RetryDelay, () => acquiring.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Acquire_IsDenied_ThrowsAndKeepsTheLease()
    {
        var lease = await RentAsync();
        Store.WaitsThroughOutages = true;
        Store.Appends.Fail(Failure.AccessDenied);

        var denial = await Assert.ThrowsAsync<DoozerException>(AcquireAsync(Writer).Now);

        Assert.Equal(DoozerErrorCode.AccessDenied, denial.Code);
        Assert.Same(lease, await RentAsync());
    }

    [Theory]
    [InlineData(Failure.LeaseEnded)]
    [InlineData(Failure.TooLate)]
    public async Task Acquire_StoreNoLongerKnowsTheLease_QueuesAgainWithANewOne(Failure failure)
    {
        var lease = await RentAsync();
        Store.Appends.Fail(failure, append => append.Then[0].Lease == lease.Id);

        Assert.NotEqual(lease.Id, (await HoldAsync(Writer)).Lease);
    }

    [Fact]
    public async Task Acquire_ReplyIsLostWhileTheLeaseIsInUse_DeletesItsEntry()
    {
        var held = await HoldAsync(Writer);
        Store.Appends.LoseReplies();

        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(AcquireAsync(Writer).Now);

        Assert.Single(Files.List(Writer.Path));
        Assert.True(Files.Exists(PathOf(held)));
    }

    [Fact]
    public async Task Acquire_AlreadyCanceled_SendsNothing()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Queue.AcquireAsync(Writer, Seconds(1), new(true)));

        Assert.Equal(0, Store.Grants.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Acquire_CanceledBeforeTheReply_ThrowsAndLeavesNoEntry(bool hasLease)
    {
        using var stop = new CancellationTokenSource();
        var reply = (hasLease ? Store.Appends : Store.Grants).HoldReplies();
        var acquiring = Queue.AcquireAsync(Writer, Seconds(1), stop.Token);

        Inline.Run(stop.Cancel);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(acquiring.Now);
        reply();
        Assert.Empty(Files.List(Writer.Path));
    }

    [Fact]
    public async Task Acquire_ClientCancelsTheGrant_IsNotAnOutage()
    {
        Store.Grants.Fail(Failure.Canceled);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(AcquireAsync(Writer).Now);
    }
}
