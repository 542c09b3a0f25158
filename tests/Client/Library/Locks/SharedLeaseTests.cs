namespace Orleans.Doozer.Client.Tests.Locks;

public sealed class SharedLeaseTests : LockTest
{
    [Fact]
    public async Task Rent_DuringAndAfterTheGrant_SharesOneLease()
    {
        var proceed = Store.Grants.Hold();
        var renting = Task.WhenAll(Leases.RentAsync(default), Leases.RentAsync(default));
        proceed();
        foreach (var lease in await renting.WaitAsync(TestTimes.Hang))
        {
            await Leases.ReturnAsync(lease, isClean: true);
        }

        Assert.False((await RentAsync()).Lost.IsCancellationRequested);
        Assert.Equal(1, Store.Grants.Count);
    }

    [Fact]
    public async Task Rent_GrantedLeaseIsAlreadyLost_RequestsAnother()
    {
        var lost = await GrantAsync(Ttl);
        lost.Validity.Expire();
        var grants = new Queue<Task<Lease>>([Task.FromResult(lost), GrantAsync(Ttl)]);

        var lease = await new SharedLease(grants.Dequeue, Store.ReleaseTimeout).RentAsync(default);

        Assert.NotSame(lost, lease);
    }

    [Theory]
    [InlineData(Failure.Unavailable, true)]
    [InlineData(Failure.OutcomeUnknown, true)]
    [InlineData(Failure.AccessDenied, false)]
    public void Rent_AnotherCallersGrantFails_RetriesOnceAfterAnOutage(Failure failure, bool retries)
    {
        TaskCompletionSource<Lease>[] replies = [new(), new(), new()];
        var grants = new Queue<Task<Lease>>(replies.Select(reply => reply.Task));
        var leases = new SharedLease(grants.Dequeue, Store.ReleaseTimeout);

        // A task runs only its first awaiter inline, but all waits that can be canceled.
        using var stop = new CancellationTokenSource();
        Task[] callers = [.. Enumerable.Range(0, 3).Select(_ => leases.RentAsync(stop.Token))];

        Inline.Run(() => replies[0].SetException(failure.ToException()));
        Assert.Equal([true, !retries, !retries], callers.Select(caller => caller.IsFaulted));

        Inline.Run(() => replies[1].SetException(failure.ToException()));
        Assert.All(callers, caller => Assert.NotNull(caller.Exception));
    }

    [Fact]
    public async Task Return_WithAnUntrackedFile_ReplacesTheLeaseAndRevokesItAfterItsLastLock()
    {
        var lease = await RentAsync();
        await RentAsync();

        await Leases.ReturnAsync(lease, isClean: false);

        var next = await RentAsync();
        Assert.NotSame(lease, next);
        Assert.True(Files.Exists(lease.Id.Path));
        await Leases.ReturnAsync(lease, isClean: true);
        Assert.Equal(next.Id.Path, Assert.Single(Files.All).Path);
    }

    [Fact]
    public async Task Return_OfAReplacedLease_KeepsTheCurrentOne()
    {
        var lost = await RentAsync();
        lost.Validity.Expire();
        var current = await RentAsync();

        await Leases.ReturnAsync(lost, isClean: false);

        Assert.Same(current, await RentAsync());
    }

    [Fact]
    public async Task RevokeIfIdle_LeaseIsRequestedOrUsed_KeepsItUntilItIsIdle()
    {
        var proceed = Store.Grants.Hold();
        var renting = Leases.RentAsync(default);
        await Leases.RevokeIfIdleAsync().Now();
        proceed();
        var lease = await renting.WaitAsync(TestTimes.Hang);
        await Leases.RevokeIfIdleAsync();
        Assert.Single(Files.All);

        await Leases.ReturnAsync(lease, isClean: true);
        await Leases.RevokeIfIdleAsync();

        Assert.Empty(Files.All);
    }

    [Fact]
    public async Task Dispose_WithAReplacedAndAnIdleLease_RevokesBothAndRequestsNoMore()
    {
        await RentAsync();
        await Leases.ReturnAsync(await RentAsync(), isClean: false);
        await Leases.ReturnAsync(await RentAsync(), isClean: true);

        await Leases.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(RentAsync);
        Assert.Empty(Files.All);
        Assert.Equal(2, Store.Grants.Count);
    }

    [Fact]
    public async Task Dispose_GrantIsPending_WaitsOnceAndRevokesItLater()
    {
        var reply = Store.Grants.HoldReplies();
        var renting = Leases.RentAsync(default);

        var disposing = Leases.DisposeAsync().AsTask();

        await Leases.DisposeAsync().AsTask().Now();
        AssertExactlyAfter(ReleaseTimeout.Duration, () => disposing.IsCompleted);
        reply();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => renting.WaitAsync(TestTimes.Hang));
        await Store.Revocations.UntilAsync(1);
    }
}
