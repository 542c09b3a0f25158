namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>Tests the cleanup of queue entries that outlast their acquisition.</summary>
public sealed class AbandonedEntryTests : QueueEntriesTest
{
    [Theory]
    [InlineData(59, 1)]
    [InlineData(60, 0)]
    public async Task ClearRemnant_EntryOfALostLease_DeletesItOnceWithinAMinute(int age, int deletions)
    {
        var (entry, _) = await AppendAsync();
        entry.Lease.Validity.Expire();
        await Entries.RemoveAsync(entry).Now();
        Time.Advance(Seconds(age));

        await Entries.ClearRemnantAsync(Writer, default).Now();
        await Entries.ClearRemnantAsync(Writer, default).Now();

        Assert.Equal(deletions, Store.Writes.Count);
    }

    [Fact]
    public async Task ClearRemnant_IsCanceled_LeavesItForTheNextAcquisition()
    {
        var (entry, _) = await AppendAsync();
        entry.Lease.Validity.Expire();
        await Entries.RemoveAsync(entry).Now();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Entries.ClearRemnantAsync(Writer, new(true)));
        await Entries.ClearRemnantAsync(Writer, default).Now();

        Assert.Empty(Files.List(Writer.Path));
    }

    [Fact]
    public async Task ClearRemnant_AppendIsPending_WaitsAndDeletesIt()
    {
        var entry = await RegisterAsync(Writer);
        var abandoning = Entries.AbandonAsync(entry);
        var clearing = Entries.ClearRemnantAsync(Writer, default);
        Assert.False(clearing.IsCompleted);

        entry.Complete(Files.Append(entry));

        await clearing.WaitAsync(TestTimes.Hang);
        Assert.Empty(Files.List(Writer.Path));
        await abandoning.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task ClearRemnant_EntryIsAlreadyDeleted_SendsNothing()
    {
        await Entries.AbandonAsync((await AppendAsync()).Entry).Now();

        await Entries.ClearRemnantAsync(Writer, default).Now();

        Assert.Equal(1, Store.Writes.Count);
    }

    [Fact]
    public async Task UnknownAppend_IsAppliedLate_IsDeletedWithoutWaitingForUnrelatedAppends()
    {
        Files.Enqueue(Writer);
        await RegisterAsync("y");
        var entry = await AbandonUnknownAsync();
        await RegisterAsync(Writer);

        var revision = Files.Append(entry);

        Assert.False(Files.Exists(entry.PathAt(revision)));
        Assert.Equal(1, Store.Writes.Count);
    }

    [Fact]
    public async Task UnknownAppend_AnIdenticalAppendIsPending_DeletesOnlyTheAbandonedFile()
    {
        var twin = await RegisterAsync(Writer);
        var entry = await AbandonUnknownAsync();
        var live = Files.Append(twin);
        var abandoned = Files.Append(entry);

        Inline.Run(() => twin.Complete(live));

        Assert.True(Files.Exists(twin.PathAt(live)));
        Assert.False(Files.Exists(entry.PathAt(abandoned)));
    }

    [Theory]
    [InlineData(Failure.Unavailable)]
    [InlineData(Failure.Canceled)]
    [InlineData(Failure.Disposed)]
    public async Task UnknownAppend_SearchFails_ResumesUntilTheLeaseIsLost(Failure failure)
    {
        Store.Walks.Fail(failure);
        var entry = await AbandonUnknownAsync();
        var path = entry.PathAt(Files.Append(entry));
        Store.Walks.Heal();

        AssertExactlyAfter(Ttl / 4, () => !Files.Exists(path));

        entry.Lease.Validity.Expire();
        Assert.True(Store.Watches.AreAllCanceled);
        Assert.Equal(2, Store.Walks.Count);
    }

    private async Task<QueueEntry> AbandonUnknownAsync()
    {
        var entry = await RegisterAsync(Writer);
        entry.Complete(null);
        await Entries.AbandonAsync(entry).Now();
        return entry;
    }
}
