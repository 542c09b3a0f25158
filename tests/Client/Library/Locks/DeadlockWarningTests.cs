namespace Orleans.Doozer.Client.Tests.Locks;

public sealed class DeadlockWarningTests : LockTest
{
    [Fact]
    public async Task Warning_SeveralCallsWaitForTheClientsOwnLock_IsGivenOnce()
    {
        await HoldAsync(Writer);

        Task[] waiters = [AcquireAsync(Writer), AcquireAsync(Writer), AcquireAsync(Writer)];

        AssertExactlyAfter(Seconds(5), () => !Deadlocks.IsEmpty);
        Assert.Equal("x", Assert.Single(Deadlocks));
        Assert.DoesNotContain(waiters, waiter => waiter.IsCompleted);
    }

    [Fact]
    public async Task Warning_AnotherClientHoldsAPlace_IsNotGiven()
    {
        var semaphore = LockTarget.Semaphore("s", 2);
        (await HoldAsync(semaphore)).Entry.Lease.Validity.Expire();
        Files.Delete(Files.History[^1].Path);
        await (await HoldAsync(semaphore)).DisposeAsync();
        await HoldAsync(Writer);
        await HoldAsync(semaphore);
        Files.Enqueue(semaphore);

        var waiter = AcquireAsync(semaphore);
        Time.Advance(Seconds(5));

        Assert.False(waiter.IsCompleted);
        Assert.Empty(Deadlocks);
    }

    [Fact]
    public async Task Warning_SlowCallDoesNotWaitForTheLock_IsNotGiven()
    {
        await HoldAsync(Writer);
        var proceed = Store.Lists.Hold();
        var trying = AcquireAsync(Reader, TimeSpan.Zero);

        Time.Advance(Seconds(5));
        proceed();

        Assert.Null(await trying.Now());
        Assert.Empty(Deadlocks);
    }
}
