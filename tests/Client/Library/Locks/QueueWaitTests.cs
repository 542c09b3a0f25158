namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>Tests the lists and watches of one waiter, also at the limits of a node.</summary>
public sealed class QueueWaitTests : LockTest
{
    private static readonly LockTarget Pair = LockTarget.Semaphore("s", 2);

    [Theory]
    [InlineData(4096, 4096, 1)]
    [InlineData(4097, 4096, 2)]
    [InlineData(4097, 4097, 2)]
    [InlineData(9000, 8999, 3)]
    [InlineData(9000, 9500, 3)]
    public async Task Waiter_PredecessorsFillAList_IsBlockedIfTheyFillThePlaces(int places, int predecessors, int pages)
    {
        var (wait, _) = await JoinAsync(LockTarget.Semaphore("s", places), predecessors);

        var turn = await wait.RunAsync(mayWait: false, default).Now();

        Assert.Equal(predecessors >= places ? QueueTurn.Blocked : QueueTurn.Unverified, turn);
        Assert.Equal(
            Enumerable.Range(0, pages).Select(page => (places - (page * MemoryLockStore.NamesPerPage), Files.Revision, false)),
            Store.Lists.Requests);
    }

    [Theory]
    [InlineData(1, 30, true)]
    [InlineData(2, 17, true)]
    [InlineData(2, 18, false)]
    [InlineData(4096, 1, true)]
    [InlineData(4097, 1, false)]
    public async Task FirstList_IsCheapForTheNode_WaitsThere(int places, int predecessors, bool waits)
    {
        var (wait, _) = await JoinAsync(LockTarget.Semaphore("s", places), predecessors);

        _ = RunAsync(wait);

        Assert.Equal(waits, Assert.Single(Store.Lists.Requests).MayWait);
    }

    [Fact]
    public async Task NextList_APredecessorHasLeft_WaitsAtTheNodeFromThatRevision()
    {
        var (wait, queue) = await JoinAsync(Pair, 18);
        _ = RunAsync(wait);

        var left = Files.Delete(queue[16]);

        await Store.Lists.UntilAsync(2);
        Assert.Equal((2, left, true), Store.Lists.Requests[1]);
    }

    [Fact]
    public async Task Waiter_NearTheFrontOfASemaphore_WatchesEachPredecessorUntilOneLeaves()
    {
        var (wait, queue) = await JoinAsync(LockTarget.Semaphore("s", 8), 8);
        var turn = RunAsync(wait);
        Assert.Equal(queue[..8], Store.Watches.Requests.Order(StringComparer.Ordinal));

        Files.Delete(queue[0]);

        Assert.Equal(QueueTurn.Granted, await turn);
        Assert.True(Store.Watches.AreAllCanceled);
    }

    [Fact]
    public async Task Waiter_OwnWatchesAreRejected_UsesTheSharedWatchAndIgnoresOtherChanges()
    {
        var (wait, queue) = await JoinAsync(Pair, 2);
        Store.Watches.Fail(Failure.LimitExceeded, glob => glob != $"{Pair.Path}/*");
        var turn = RunAsync(wait);
        Assert.Equal($"{Pair.Path}/*", Store.Watches.Requests[^1]);

        Files.Release(Files.Enqueue(Pair));
        Files.Set(queue[0]);
        var left = Files.Delete(queue[0]);

        Assert.Equal(QueueTurn.Granted, await turn);
        Assert.Equal(left, Store.Lists.Requests[2].From);
    }

    [Fact]
    public async Task Waiter_AllWatchesAreRejected_Polls()
    {
        var (wait, queue) = await JoinAsync(Pair, 2);
        Store.Watches.Fail(Failure.LimitExceeded);
        var turn = RunAsync(wait);
        Files.Delete(queue[0]);

        AssertExactlyAfter(Seconds(2), () => turn.IsCompleted);

        Assert.Equal(QueueTurn.Granted, await turn);
    }

    [Fact]
    public async Task Waiter_WatchIsDenied_Throws()
    {
        var (wait, _) = await JoinAsync(Pair, 2);
        Store.Watches.Fail(Failure.AccessDenied);

        await Assert.ThrowsAsync<DoozerException>(RunAsync(wait).Now);
    }

    [Fact]
    public async Task Waiter_OnlyTheFirstDirectoryBlocks_IsBlocked()
    {
        var (wait, _) = await JoinAsync(Writer, 1, Writer.BlockingDirectories);

        Assert.Equal(QueueTurn.Blocked, await wait.RunAsync(mayWait: false, default).Now());
    }

    [Fact]
    public async Task OwnEntry_WasListed_IsWatchedFromThatList()
    {
        var (wait, _) = await JoinAsync(Writer, 1);
        var listed = Files.Set("/other");

        _ = RunAsync(wait);

        Assert.Equal([listed.Next], Store.Waits.Requests);
    }

    [Fact]
    public async Task OwnEntry_WasDeletedBeforeTheList_IsNotGrantedByAMarker()
    {
        var (wait, queue) = await JoinAsync(Writer, 1);
        Files.Delete(queue[1]);
        var turn = RunAsync(wait);

        Files.Release(queue[0]);

        Assert.Equal(QueueTurn.Unverified, await turn);
    }

    [Fact]
    public async Task OwnEntry_CannotBeWatched_IsNotGrantedByAMarker()
    {
        var (wait, queue) = await JoinAsync(Writer, 1);
        Store.Waits.Fail(Failure.LimitExceeded);
        var turn = RunAsync(wait);

        Files.Release(queue[0]);

        Assert.Equal(QueueTurn.Unverified, await turn);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2.5, 0)]
    public async Task OwnEntry_WaitReachesAPollInterval_IsNoLongerWatched(double appendSeconds, int watches)
    {
        var (wait, queue) = await JoinAsync(Writer, 1);
        Time.Advance(Seconds(appendSeconds));
        var turn = RunAsync(wait);
        Time.Advance(PollInterval - Seconds(appendSeconds));

        Files.Release(queue[0]);

        Assert.Equal(QueueTurn.Unverified, await turn);
        Assert.Equal(watches, Store.Waits.Count);
    }

    private static Task<QueueTurn> RunAsync(QueueWait wait) => wait.RunAsync(mayWait: true, default).WaitAsync(TestTimes.Hang);

    /// <summary>Returns the wait, and the paths of the queue with the waiter's own at the end.</summary>
    private async Task<(QueueWait Wait, string[] Queue)> JoinAsync(LockTarget target, int predecessors, string[]? blocking = null)
    {
        var entry = new QueueEntry(target, await RentAsync(), []);
        string[] queue = [.. Enumerable.Repeat(target, predecessors + 1).Select(Files.Enqueue)];
        var position = new QueuePosition(Files.Revision, Time.GetTimestamp(), false, blocking ?? [target.Path], queue.Length);
        return (new(Store, entry, position, Time), queue);
    }
}
