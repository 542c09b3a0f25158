namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests the guarantees that the DistributedLock library documents for every implementation of its interfaces.</summary>
/// <remarks>The two transports share a collection, because some tests use fixed lock names.</remarks>
[Collection(nameof(DistributedLockTests))]
[Trait(Tier.Name, Tier.Ci)]
public abstract class DistributedLockTests(SharedCluster shared) : IAsyncLifetime
{
    private readonly string _name = SharedCluster.NewDirectory();
    private readonly DoozerClient _client = shared.NewClient();

    private DoozerLockProvider Provider => new(_client);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Acquire_WhileItIsHeld_TimesOutAndIsNotReentrant()
    {
        var target = Provider.CreateLock(_name);
        await using (await target.AcquireAsync())
        {
            Assert.Null(await target.TryAcquireAsync());
            Assert.Null(target.TryAcquire());
            var late = await Assert.ThrowsAsync<TimeoutException>(
                async () => await target.AcquireAsync(TimeSpan.FromMilliseconds(50)));
            Assert.Contains(_name, late.Message, StringComparison.Ordinal);
        }

        using var handle = target.Acquire();
        Assert.True(handle.HandleLostToken.CanBeCanceled);
    }

    [Fact]
    public async Task Acquire_EmptyName_IsAValidName()
    {
        await using (await Provider.CreateLock("").AcquireAsync())
        await using (await Provider.CreateSemaphore("", 1).AcquireAsync())
        {
            Assert.Null(await Provider.CreateReaderWriterLock("").TryAcquireReadLockAsync());
            Assert.Null(await Provider.CreateSemaphore("", 1).TryAcquireAsync());
        }

        await using var read = await Provider.CreateReaderWriterLock("").AcquireReadLockAsync();
        Assert.Null(await Provider.CreateReaderWriterLock("").TryAcquireWriteLockAsync());
    }

    [Theory]
    [InlineData(994)]
    [InlineData(995)]
    [InlineData(1001)]
    [InlineData(1002)]
    public async Task ReaderWriterLock_NameNearThePathLimit_ReadersAndWritersExcludeEachOther(int length)
    {
        var both = Provider.CreateReaderWriterLock(new string('a', length));
        await using (await both.AcquireReadLockAsync())
        {
            Assert.Null(await both.TryAcquireWriteLockAsync());
        }

        await using var write = await both.AcquireWriteLockAsync();
        Assert.Null(await both.TryAcquireReadLockAsync());
    }

    [Fact]
    public void AcquireAsync_InvalidTimeout_ThrowsFromTheCallItself()
    {
        var (target, invalid) = (Provider.CreateLock(_name), TimeSpan.FromSeconds(-2));

        Assert.Throws<ArgumentOutOfRangeException>(() => { _ = target.AcquireAsync(invalid).AsTask(); });
        Assert.Throws<ArgumentOutOfRangeException>(() => { _ = target.TryAcquireAsync(invalid).AsTask(); });
    }

    [Fact]
    public async Task HandleLostToken_AfterDispose_Throws()
    {
        var handle = await Provider.CreateLock(_name).AcquireAsync();
        await handle.DisposeAsync();

        Assert.Throws<ObjectDisposedException>(() => handle.HandleLostToken);
    }

    [Fact]
    public async Task Acquire_Cancelled_Throws()
    {
        var target = Provider.CreateLock(_name);
        await using var held = await target.AcquireAsync();
        using var stop = new CancellationTokenSource();
        var waiting = target.AcquireAsync(cancellationToken: stop.Token).AsTask();

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task HandleLostToken_WhenTheLockIsBroken_IsCancelled()
    {
        await using var handle = await Provider.CreateLock(_name).AcquireAsync();
        var lost = new TaskCompletionSource();
        await using var registration = handle.HandleLostToken.Register(lost.SetResult);

        var token = ((DoozerLockHandle)handle).Lock.Token;
        await _client.DeleteAsync(DoozerWrite.AppendedPath(LockFile.PathOf(_name), token), token);

        await lost.Task.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task Handle_Abandoned_ReleasesItsLock()
    {
        var target = Provider.CreateLock(_name);
        await AbandonAsync();

        var next = target.AcquireAsync(TestTimes.Hang).AsTask();
        while (!next.IsCompleted)
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            await _client.NopAsync();
        }

        await (await next).DisposeAsync();

        async Task AbandonAsync() => await target.AcquireAsync();
    }

    [Fact]
    public async Task ReaderWriterLock_AndSemaphore_ExcludeConflictingHolders()
    {
        var both = Provider.CreateReaderWriterLock(_name);
        await using (await both.AcquireReadLockAsync())
        await using (await both.AcquireReadLockAsync())
        {
            Assert.Null(await both.TryAcquireWriteLockAsync());
        }

        await using (await both.AcquireWriteLockAsync())
        {
            Assert.Null(await both.TryAcquireReadLockAsync());
        }

        var semaphore = Provider.CreateSemaphore(_name, 2);
        await using var first = await semaphore.AcquireAsync();
        await using var second = await semaphore.AcquireAsync();
        Assert.Null(await semaphore.TryAcquireAsync());
        Assert.Equal(2, semaphore.MaxCount);
    }
}

public sealed class DistributedLockTestsOverOrleans(OverOrleans shared)
    : DistributedLockTests(shared), IClassFixture<OverOrleans>;

public sealed class DistributedLockTestsOverTcp(OverTcp shared) : DistributedLockTests(shared), IClassFixture<OverTcp>;
