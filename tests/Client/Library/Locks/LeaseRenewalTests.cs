namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>A lease of 20 s is renewed every 5 s, and is lost 16 s after its last confirmed request was sent.</summary>
public sealed class LeaseRenewalTests : LockTest
{
    [Fact]
    public async Task Renewal_StoreAnswers_RepeatsEveryQuarterOfTheTtl()
    {
        var lease = await GrantAsync(Seconds(20));

        foreach (var count in Enumerable.Range(1, 5))
        {
            AssertExactlyAfter(Seconds(5), () => Store.Renewals.Count == count);
        }

        Assert.All(Store.Renewals.Requests, request => Assert.Equal((lease.Id, true), request));
        Assert.False(lease.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Renewal_ReplyIsSlow_CountsFromTheRequest()
    {
        var lease = await GrantAsync(Seconds(20));
        var reply = Store.Renewals.HoldReplies();
        Time.Advance(Seconds(5));
        Time.Advance(Seconds(4));

        reply();

        Store.Renewals.Fail(Failure.Unavailable);
        Assert.Equal(Seconds(16), lease.Remaining);
        AssertExactlyAfter(Seconds(1), () => Store.Renewals.Count == 2);
        AssertExactlyAfter(Seconds(11), () => lease.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Renewal_GetsNoReply_IsRepeatedAfterOneInterval()
    {
        var lease = await GrantAsync(Seconds(20));
        Store.Renewals.Hold();
        Time.Advance(Seconds(5));
        Store.Renewals.Heal();

        AssertExactlyAfter(Seconds(5), () => lease.Remaining == Seconds(20));
    }

    [Theory]
    [InlineData(Failure.Unavailable)]
    [InlineData(Failure.Canceled)]
    [InlineData(Failure.Disposed)]
    public async Task Renewal_KeepsFailing_LosesTheLeaseEarlyAndThenRevokesIt(Failure failure)
    {
        var lease = await GrantAsync(Seconds(20));
        Store.Renewals.Fail(failure);

        AssertExactlyAfter(Seconds(16), () => lease.Lost.IsCancellationRequested);
        Time.Advance(Seconds(5));

        Assert.Empty(Files.All);
        await lease.DisposeAsync();
        Assert.Equal(1, Store.Revocations.Count);
    }

    [Fact]
    public async Task Renewal_LeaseDoesNotExpireLocally_SurvivesAnOutage()
    {
        var lease = await Lease.AcquireAsync(Store, Seconds(20), "owner", Time, default, expiresLocally: false);
        Store.Renewals.Fail(Failure.Unavailable);

        Time.Advance(Seconds(100));

        Assert.False(lease.Lost.IsCancellationRequested);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Renewal_LeaseIsGoneOrDenied_LosesItWithoutARevocation(bool isDenied)
    {
        var lease = await GrantAsync(Seconds(20));
        Files.Delete(lease.Id.Path);
        Store.Renewals.Fail(Failure.AccessDenied, _ => isDenied);

        AssertExactlyAfter(Seconds(5), () => lease.Lost.IsCancellationRequested);

        await lease.DisposeAsync();
        Assert.Equal(0, Store.Revocations.Count);
    }

    [Fact]
    public async Task Grant_ReplyIsSlow_CountsFromTheRequestAndRenewsImmediately()
    {
        var reply = Store.Grants.HoldReplies();
        Store.Renewals.Hold();
        var granting = GrantAsync(Seconds(20));
        Time.Advance(Seconds(15));

        reply();

        var lease = await granting.Now();
        Assert.Equal("20000 owner", Assert.Single(Files.All).Text);
        Assert.Equal(1, Store.Renewals.Count);
        AssertExactlyAfter(Seconds(1), () => lease.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Grant_ReplyTakesAllOfTheUsableTime_RequestsAnotherLease()
    {
        var reply = Store.Grants.HoldReplies();
        var granting = GrantAsync(Seconds(20));
        Time.Advance(Seconds(16));

        reply();

        Assert.False((await granting.Now()).Lost.IsCancellationRequested);
        Assert.Equal(2, Store.Grants.Count);
    }

    [Fact]
    public async Task Grant_IdIsTaken_ChoosesAnother()
    {
        var proceed = Store.Grants.Hold();
        var granting = GrantAsync(Seconds(20));
        var taken = Store.Grants.Requests[0].Then[0].Path;
        Files.Set(taken);

        proceed();

        Assert.NotEqual(taken, (await granting.Now()).Id.Path);
    }

    [Fact]
    public async Task Grant_AlreadyCanceled_SendsNothing()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Lease.AcquireAsync(Store, Ttl, "", Time, new(true)));

        Assert.Equal(0, Store.Grants.Count);
    }
}
