namespace Orleans.Doozer.Client.Tests.Locks;

public sealed class HeldLockTests : LockTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Transaction_EntryIsTakenOverOrNot_WritesOnlyForTheHolder(bool isTakenOver)
    {
        var held = await HoldAsync(Writer);
        Files.Set(PathOf(held), isTakenOver ? new(1) : held.Lease);

        await held.Transaction().Set("/f", default).CommitAsync();

        Assert.Equal(!isTakenOver, Files.Exists("/f"));
        Assert.Equal(isTakenOver ? ["x"] : [], Losses.ToArray());
        Assert.Equal(0, Store.Reads.Count);
    }

    [Fact]
    public async Task Transaction_AnotherConditionFailsAndTheEntryCannotBeRead_KeepsTheLock()
    {
        var held = await HoldAsync(Writer);
        Store.Reads.Fail(Failure.Unavailable);

        Assert.False((await held.Transaction().If("/f").IsAt(new(1)).CommitAsync()).Succeeded);

        Assert.False(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Revoke_WhileHeld_CancelsLostButReportsNoLoss()
    {
        var held = await HoldAsync(Writer);

        await held.RevokeAsync();

        Assert.True(held.Lost.IsCancellationRequested);
        Assert.True(Files.Exists(PathOf(held)));
        Assert.Empty(Losses);
    }

    [Fact]
    public async Task Dispose_Twice_ReleasesOnceAndNeverCancelsLost()
    {
        var held = await HoldAsync(Writer);

        await held.DisposeAsync();
        await held.DisposeAsync();

        Assert.Equal(held.Lease.Path, Assert.Single(Files.All).Path);
        Assert.Equal(1, Store.Writes.Count);
        await held.RevokeAsync();
        await held.Entry.Lease.DisposeAsync();
        Assert.False(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Dispose_ACallbackHasThrown_ReleasesAndReportsIt()
    {
        var held = await HoldAsync(Writer);
        held.Lost.Register(() => throw new FormatException());
        Store.Reads.Fail(Failure.AccessDenied);
        Time.Advance(MonitorDelay);
        await Store.Watches.UntilAsync(1);

        await Assert.ThrowsAsync<AggregateException>(() => held.DisposeAsync().AsTask());

        Assert.False(Files.Exists(PathOf(held)));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Dispose_AfterAWaitOrALongHold_MarksTheRelease(bool hasWaited, bool isLong)
    {
        var other = Files.Enqueue(hasWaited ? Writer : "y");
        var acquiring = AcquireAsync(Writer);
        Files.Release(other);
        var held = Assert.IsType<HeldLock>(await acquiring);
        Time.Advance(isLong ? MonitorDelay : TimeSpan.Zero);

        await held.DisposeAsync();

        Assert.Equal(hasWaited || isLong, Files.History.Any(change => change.Path == PathOf(held) && change.Text == "released"));
    }
}
