namespace Orleans.Doozer.Client.Tests.Locks;

public sealed class EntryRemovalTests : QueueEntriesTest
{
    private const string Leader = "/leader/x";

    [Fact]
    public async Task Remove_EntryNeverHeldTheLock_WritesNoMarker()
    {
        var (entry, _) = await AppendAsync();
        entry.IsContended = true;

        await Entries.RemoveAsync(entry).Now();

        Assert.Equal(WriteKind.Delete, Assert.Single(Assert.Single(Store.Writes.Requests).Then).Kind);
    }

    [Theory]
    [InlineData(Failure.Unavailable)]
    [InlineData(Failure.OutcomeUnknown)]
    [InlineData(Failure.LimitExceeded)]
    [InlineData(Failure.Canceled)]
    public async Task Remove_FailsOnce_DeletesBothFilesAfterAPauseAndKeepsTheLease(Failure failure)
    {
        var (entry, _) = await AppendAsync();
        entry.Published = (Leader, Files.Set(Leader, entry.Lease.Id));
        Store.Writes.Fail(failure);
        var removing = Entries.RemoveAsync(entry);
        Store.Writes.Heal();

        AssertExactlyAfter(RetryDelay, () => removing.IsCompletedSuccessfully);

        Assert.Equal(entry.Lease.Id.Path, Assert.Single(Files.All).Path);
        Assert.Equal(2, Store.Writes.Count);
        Assert.Same(entry.Lease, await RentAsync());
        Assert.False(Store.ReleaseTimeout.HasTimedOut);
    }

    [Fact]
    public async Task Remove_TimesOut_RetiresTheLeaseAndContinuesWithoutAMarker()
    {
        var (entry, _) = await AppendAsync();
        entry.WasHolder = true;
        entry.IsContended = true;
        var proceed = Store.Writes.Hold();
        var removing = Entries.RemoveAsync(entry);

        AssertExactlyAfter(ReleaseTimeout.Duration, () => removing.IsCompletedSuccessfully);
        proceed();

        Assert.Empty(Files.List(Writer.Path));
        Assert.DoesNotContain(Files.History, change => change.Text == "released");
        Assert.True(Store.ReleaseTimeout.HasTimedOut);
        Assert.NotSame(entry.Lease, await RentAsync());
        Assert.Equal(0, Store.Walks.Count);
    }

    [Fact]
    public async Task Remove_LeaseIsLostMeanwhile_StopsWithoutATimeout()
    {
        var (entry, _) = await AppendAsync();
        Store.Writes.Fail(Failure.Unavailable);
        var removing = Entries.RemoveAsync(entry);

        entry.Lease.Validity.Expire();
        Time.Advance(RetryDelay);

        await removing.Now();
        Assert.Equal(1, Store.Writes.Count);
        Assert.False(Store.ReleaseTimeout.HasTimedOut);
    }

    [Fact]
    public async Task Remove_PathBelongsToAnotherLease_KeepsTheFile()
    {
        var (entry, revision) = await AppendAsync();
        Files.Set(entry.PathAt(revision), new(1));

        await Entries.RemoveAsync(entry).Now();

        Assert.True(Files.Exists(entry.PathAt(revision)));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Remove_LockWasBroken_DeletesOnlyItsOwnPublishedFile(bool isOwnLease, bool isOwnRevision)
    {
        var (entry, revision) = await AppendAsync();
        var written = Files.Set(Leader, isOwnLease ? entry.Lease.Id : new(1));
        entry.Published = (Leader, isOwnRevision ? written : revision);
        Files.Delete(entry.PathAt(revision));

        await Entries.RemoveAsync(entry).Now();

        Assert.Equal(isOwnLease && isOwnRevision, !Files.Exists(Leader));
    }

    [Fact]
    public async Task ConfirmRelease_PublishedFileIsDenied_StillDeletesTheEntry()
    {
        var (entry, revision) = await AppendAsync();
        entry.Published = (Leader, Files.Set(Leader, entry.Lease.Id));
        Store.Writes.Fail(Failure.AccessDenied, transaction => transaction.Then.Any(write => write.Path == Leader));

        var confirming = Entries.ConfirmReleaseAsync(entry, revision, default);

        AssertExactlyAfter(RetryDelay, () => confirming.IsCompletedSuccessfully);
        Assert.Empty(Files.List(Writer.Path));
    }

    [Theory]
    [InlineData(Failure.AccessDenied, true)]
    [InlineData(Failure.Disposed, true)]
    [InlineData(Failure.LimitExceeded, false)]
    [InlineData(Failure.Unavailable, false)]
    public async Task ConfirmRelease_DeletionFails_StopsOnlyIfItCanNeverSucceed(Failure failure, bool stops)
    {
        var (entry, revision) = await AppendAsync();
        Store.Writes.Fail(failure);
        var confirming = Entries.ConfirmReleaseAsync(entry, revision, default);

        Time.Advance(RetryDelay);

        Assert.Equal(stops, confirming.IsCompletedSuccessfully);
        Assert.Equal(stops ? 1 : 2, Store.Writes.Count);
    }

    [Fact]
    public async Task ConfirmRelease_StoreIsUnresponsive_WaitsForTheWholeTtlUnlessCanceled()
    {
        var (entry, revision) = await AppendAsync();
        Store.Writes.Hold();
        Store.Renewals.Hold();
        await Entries.ConfirmReleaseAsync(entry, revision, new(true)).Now();

        var confirming = Entries.ConfirmReleaseAsync(entry, revision, default);

        AssertExactlyAfter(Ttl, () => confirming.IsCompletedSuccessfully);
    }
}
