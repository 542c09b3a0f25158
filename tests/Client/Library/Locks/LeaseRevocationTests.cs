namespace Orleans.Doozer.Client.Tests.Locks;

public sealed class LeaseRevocationTests : LockTest
{
    [Fact]
    public async Task Dispose_Twice_RevokesOnceAndStopsRenewing()
    {
        var lease = await GrantAsync(Ttl);
        var granted = Files.Revision;

        await lease.DisposeAsync();
        await lease.DisposeAsync();
        Time.Advance(Ttl);

        Assert.Equal([(lease.Id.Path, granted)], Store.Revocations.Requests);
        Assert.Equal(0, Store.Renewals.Count);
    }

    [Fact]
    public async Task Dispose_StoreIsUnresponsive_CancelsItsLocksFirstAndUsesTheClientsTimeout()
    {
        var held = await HoldAsync(Writer);
        Store.Revocations.Hold();

        var disposing = held.Entry.Lease.DisposeAsync().AsTask();

        await Store.Revocations.UntilAsync(1);
        Assert.True(held.Lost.IsCancellationRequested);
        await Time.PassAsync(ReleaseTimeout.Duration);
        await disposing.WaitAsync(TestTimes.Hang);
        Assert.True(Store.ReleaseTimeout.HasTimedOut);
    }

    [Fact]
    public async Task Dispose_ACallbackThrows_RevokesAndReportsIt()
    {
        var lease = await GrantAsync(Ttl);
        lease.Lost.Register(() => throw new FormatException());

        await Assert.ThrowsAsync<AggregateException>(() => lease.DisposeAsync().AsTask());

        Assert.Empty(Files.All);
    }

    [Fact]
    public void Revoke_GrantHasFailed_Succeeds() =>
        Assert.True(Lease.RevokeAsync(Task.FromException<Lease>(Failure.Unavailable.ToException())).IsCompletedSuccessfully);

    [Theory]
    [InlineData(Failure.Unavailable)]
    [InlineData(Failure.OutcomeUnknown)]
    public void Delete_DuringAnOutage_RetriesAfterAPause(Failure failure)
    {
        Store.Revocations.Fail(failure);
        var deleting = Lease.DeleteAsync(Store, new(1), Files.Set(new LeaseId(1).Path), Time);
        Store.Revocations.Heal();

        AssertExactlyAfter(Seconds(0.5), () => deleting.IsCompletedSuccessfully);
        Assert.Empty(Files.All);
    }

    [Fact]
    public async Task Delete_OutageLastsAnHour_Stops()
    {
        Store.Revocations.Fail(Failure.Unavailable);
        var deleting = Lease.DeleteAsync(Store, new(1), new(1), Time);
        Time.Advance(TimeSpan.FromMinutes(59));
        Assert.False(deleting.IsCompleted);

        Time.Advance(TimeSpan.FromMinutes(1));

        await deleting.WaitAsync(TestTimes.Hang);
    }

    [Theory]
    [InlineData(Failure.AccessDenied)]
    [InlineData(Failure.Canceled)]
    [InlineData(Failure.Disposed)]
    public void Delete_CannotSucceed_LeavesTheLeaseToExpire(Failure failure)
    {
        Store.Revocations.Fail(failure);

        Assert.True(Lease.DeleteAsync(Store, new(1), new(1), Time).IsCompletedSuccessfully);
    }
}
