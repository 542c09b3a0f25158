namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>Tests which contender gets a lock while the store is healthy.</summary>
public sealed class LockQueueTests : LockTest
{
    [Fact]
    public async Task Acquire_LockIsFree_NeedsOnlyTheAppend()
    {
        var held = await HoldAsync(Writer);

        Assert.Equal("2000-01-01T00:00:00Z owner", Files.Get(PathOf(held))?.Text);
        Assert.Equal(0, Store.Lists.Count + Store.Reads.Count);
    }

    /// <summary>Each letter is a contender: a writer, a reader, or a user of a semaphore with two places.</summary>
    [Theory]
    [InlineData("", 'w', true)]
    [InlineData("w", 'w', false)]
    [InlineData("r", 'w', false)]
    [InlineData("w", 'r', false)]
    [InlineData("rr", 'r', true)]
    [InlineData("rw", 'r', false)]
    [InlineData("s", 's', true)]
    [InlineData("ss", 's', false)]
    public async Task TryAcquire_BehindOthers_SucceedsOnlyIfTheyShare(string others, char own, bool succeeds)
    {
        await RentAsync();
        others.Select(TargetOf).ToList().ForEach(target => Files.Enqueue(target));
        var before = Files.All.Length;

        var held = await AcquireAsync(TargetOf(own), TimeSpan.Zero).Now();

        Assert.Equal(succeeds, held is not null);
        Assert.Equal(succeeds ? before + 1 : before, Files.All.Length);
        Assert.DoesNotContain(Store.Lists.Requests, list => list.MayWait);
    }

    [Theory]
    [InlineData("ww", 'w')]
    [InlineData("rr", 'w')]
    [InlineData("rw", 'w')]
    [InlineData("ww", 'r')]
    [InlineData("sss", 's')]
    public async Task Acquire_NearestPredecessorLeavesFirst_KeepsWaitingForTheHolder(string others, char own)
    {
        string[] entries = [.. others.Select(TargetOf).Select(Files.Enqueue)];
        var acquiring = AcquireAsync(TargetOf(own));
        var watches = Store.Watches.Count;

        Files.Delete(entries[^1]);

        await await Task.WhenAny(acquiring, Store.Watches.UntilAsync(watches + 1));
        Assert.False(acquiring.IsCompleted);
        Files.Delete(entries[0]);
        Assert.NotNull(await acquiring);
        Assert.Equal(1, Store.Appends.Count);
    }

    [Fact]
    public async Task Acquire_OneOfTwoReadersMarksItsRelease_KeepsWaitingForTheOther()
    {
        Files.Enqueue(Reader);
        var nearest = Files.Enqueue(Reader);
        var acquiring = AcquireAsync(Writer);

        Files.Release(nearest);

        await await Task.WhenAny(acquiring, Store.Watches.UntilAsync(2));
        Assert.False(acquiring.IsCompleted);
    }

    [Fact]
    public async Task TryAcquire_ExclusiveLockIsHeld_ChangesNothing()
    {
        var held = await HoldAsync(Writer);

        Assert.Null(await AcquireAsync(Writer, TimeSpan.Zero).Now());

        Assert.Equal(held.Token, Files.Revision);
        Assert.Equal(held.Lease, (await RentAsync()).Id);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task TryAcquire_LockStaysHeld_LeavesTheQueueWithoutAMarker(int timeout)
    {
        Files.Enqueue(Writer);
        Store.Lists.Hold();
        var acquiring = AcquireAsync(Writer, Seconds(timeout));

        AssertExactlyAfter(Seconds(timeout), () => acquiring.IsCompleted);

        Assert.Null(await acquiring);
        Assert.Single(Files.List(Writer.Path));
        Assert.Equal(1, Store.Appends.Count);
        Assert.DoesNotContain(Files.History, change => change.Text == "released");
    }

    [Fact]
    public async Task Acquire_HolderMarksItsRelease_NeedsNoFurtherRequest()
    {
        var holder = Files.Enqueue(Writer);
        var acquiring = AcquireAsync(Writer);

        Files.Release(holder);

        Assert.NotNull(await acquiring);
        Assert.True(Assert.Single(Store.Lists.Requests).MayWait);
        Assert.Equal(0, Store.Reads.Count);
        Assert.True(Store.Waits.AreAllCanceled);
    }

    [Theory]
    [InlineData('w', 'w')]
    [InlineData('w', 'r')]
    [InlineData('r', 'w')]
    public async Task Acquire_OwnEntryIsDeletedBeforeTheRelease_QueuesAgain(char other, char own)
    {
        var holder = Files.Enqueue(TargetOf(other));
        var acquiring = AcquireAsync(TargetOf(own));

        Files.Delete(Files.History[^1].Path);
        Files.Release(holder);

        Assert.True(Files.Exists(PathOf(Assert.IsType<HeldLock>(await acquiring))));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    public async Task Acquire_ReplyTakesLongerThanAPollInterval_ReadsItsEntry(int excessTicks, int reads)
    {
        var reply = Store.Appends.HoldReplies();
        var acquiring = AcquireAsync(Writer);
        Time.Advance(PollInterval + (Tick * excessTicks));

        reply();

        Assert.NotNull(await acquiring.Now());
        Assert.Equal(reads, Store.Reads.Count);
    }

    [Fact]
    public async Task Acquire_LeaseIsLostWhileWaiting_QueuesAgainWithANewLease()
    {
        var holder = Files.Enqueue(Writer);
        var lease = await RentAsync();
        var acquiring = AcquireAsync(Writer);

        lease.Validity.Expire();
        await await Task.WhenAny(acquiring, Store.Appends.UntilAsync(2));
        Files.Delete(holder);

        Assert.NotEqual(lease.Id, (await acquiring)!.Lease);
        Assert.Single(Files.List(Writer.Path));
    }

    private static LockTarget TargetOf(char kind) => kind switch
    {
        'w' => Writer,
        'r' => Reader,
        _ => LockTarget.Semaphore("x", 2),
    };
}
