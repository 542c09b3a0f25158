namespace Orleans.Doozer.Client.Tests.Locks;

public sealed class RevocableLockTests : LockTest
{
    [Fact]
    public async Task From_HandleOfTheLibrary_ReturnsIt()
    {
        var held = await HoldAsync(Writer);

        Assert.Same(held, RevocableLock.From(held));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lost_TheApplicationsHandleIsLost_IsCanceledUnlessReleased(bool isReleased)
    {
        using var lost = new CancellationTokenSource();
        var held = RevocableLock.From(new ApplicationLock(await HoldAsync(Writer), lost.Token));
        if (isReleased)
        {
            await held.DisposeAsync();
            await held.RevokeAsync();
        }

        await lost.CancelAsync();

        Assert.Equal(!isReleased, held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task RevokeAndRelease_ACallbackThrows_ReleasesAndReportsIt()
    {
        var held = new PendingRevocation(await HoldAsync(Writer));
        held.Callbacks.SetException(new FormatException());

        await Assert.ThrowsAsync<FormatException>(() => RevocableLock.RevokeAndReleaseAsync(held, held.DisposeAsync));

        Assert.Empty(Files.List(Writer.Path));
    }

    [Fact]
    public async Task RevokeAndRelease_CallbacksAreRunning_ReleasesAfterThem()
    {
        var held = new PendingRevocation(await HoldAsync(Writer));
        var started = TimeProvider.System.GetTimestamp();

        var releasing = RevocableLock.RevokeAndReleaseAsync(held, held.DisposeAsync);

        // The wait for the callbacks has a limit in real time, which a paused test can reach.
        Assert.True(Store.Writes.Count == 0 || TimeProvider.System.GetElapsedTime(started) > ReleaseTimeout.Duration / 2);
        held.Callbacks.SetResult();
        await releasing;
        Assert.Empty(Files.List(Writer.Path));
    }

    [Fact]
    public async Task RevokeAndRelease_HandleOfTheApplication_CancelsLostBeforeTheRelease()
    {
        var held = RevocableLock.From(new ApplicationLock(await HoldAsync(Writer), default));

        await RevocableLock.RevokeAndReleaseAsync(held, () =>
        {
            Assert.True(held.Lost.IsCancellationRequested);
            return held.DisposeAsync();
        });

        Assert.Empty(Files.List(Writer.Path));
    }

    private class ApplicationLock(IDoozerLock held, CancellationToken lost) : IDoozerLock
    {
        public string Name => held.Name;

        public Revision Token => held.Token;

        public CancellationToken Lost => lost;

        public LeaseId Lease => held.Lease;

        public TransactionBuilder Transaction() => held.Transaction();

        public ValueTask DisposeAsync() => held.DisposeAsync();
    }

    private sealed class PendingRevocation(IDoozerLock held) : ApplicationLock(held, default), IRevocableLock
    {
        public TaskCompletionSource Callbacks { get; } = new();

        public Task RevokeAsync() => Callbacks.Task;

        public Task ConfirmReleaseAsync(CancellationToken cancellationToken) => throw new NotSupportedException();
    }
}
