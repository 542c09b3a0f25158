namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public abstract class LockTests(SharedCluster shared) : IAsyncLifetime
{
    private readonly string _name = SharedCluster.NewDirectory() + " any name: 100 % /ä";
    private readonly DoozerClient _first = shared.NewClient();
    private readonly DoozerClient _second = shared.NewClient();

    private string Directory => LockFile.PathOf(_name);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    [Fact]
    public async Task Acquire_OfAFreeLock_HoldsItUntilItIsDisposedOf()
    {
        var held = await _first.AcquireLockAsync(_name);
        Assert.Null(await _second.TryAcquireLockAsync(_name, TimeSpan.Zero));
        Assert.Null(await _second.TryAcquireLockAsync(_name, TimeSpan.FromMilliseconds(50)));

        await held.DisposeAsync();

        await using var next = await _second.TryAcquireLockAsync(_name, TimeSpan.Zero);
        Assert.True(next!.Token > held.Token);
        Assert.False(next.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Acquire_ByMany_GrantsTheLockToEachInTurn()
    {
        var order = new List<Revision>();
        var inside = 0;
        async Task WorkAsync(DoozerClient client)
        {
            await using var held = await client.AcquireLockAsync(_name);
            Assert.Equal(1, Interlocked.Increment(ref inside));
            order.Add(held.Token);
            await client.NopAsync();
            Interlocked.Decrement(ref inside);
        }

        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => WorkAsync(i % 2 == 0 ? _first : _second)));

        Assert.Equal(order.Order(), order);
        Assert.Equal(20, order.Distinct().Count());
    }

    [Fact]
    public async Task Acquire_Cancelled_LeavesNothingBehind()
    {
        await using var held = await _first.AcquireLockAsync(_name);
        using var stop = new CancellationTokenSource();
        var waiting = Enumerable.Range(0, 50).Select(_ => _second.AcquireLockAsync(_name, stop.Token)).ToList();
        await UntilWaitingAsync(25);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
        await shared.Cluster.UntilAsync(
            () => shared.Cluster.Nodes[0].Store.Current.Stat(Directory).Length == 1, "a canceled waiter is still queued");
    }

    [Fact]
    public async Task Transaction_OfALostLock_IsRefused()
    {
        var file = SharedCluster.NewDirectory() + "/guarded";
        var held = await _first.AcquireLockAsync(_name);
        Assert.True((await held.Transaction().Set(file, Bytes.Of("1")).CommitAsync()).Succeeded);

        await _second.DeleteAsync(DoozerWrite.AppendedPath(Directory, held.Token), Revision.Clobber);

        Assert.False((await held.Transaction().Set(file, Bytes.Of("2")).CommitAsync()).Succeeded);
        Assert.Equal("1", (await _second.GetAsync(file)).Text());
        await held.DisposeAsync();
    }

    [Fact]
    public async Task Lost_WhenTheLockIsBroken_IsCancelled()
    {
        await using var held = await _first.AcquireLockAsync(_name);
        var lost = new TaskCompletionSource();
        await using var registration = held.Lost.Register(lost.SetResult);

        await _second.DeleteAsync(DoozerWrite.AppendedPath(Directory, held.Token), Revision.Clobber);

        await lost.Task.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task SharedLock_WithOtherSharedHolders_BlocksOnlyExclusiveRequests()
    {
        var shared = LockTarget.Shared(_name);
        var reader = await _first.AcquireLockAsync(shared);
        await using var other = await _second.TryAcquireLockAsync(shared, TimeSpan.Zero);
        Assert.NotNull(other);
        Assert.Null(await _second.TryAcquireLockAsync(_name, TimeSpan.Zero));
        var writer = _second.AcquireLockAsync(_name);
        await UntilWaitingAsync(1);

        // A reader that arrives after the writer waits for it, so readers cannot starve the writer.
        Assert.Null(await _first.TryAcquireLockAsync(shared, TimeSpan.Zero));

        await reader.DisposeAsync();
        Assert.False(writer.IsCompleted);
        await other.DisposeAsync();
        await (await writer.WaitAsync(TestTimes.Hang)).DisposeAsync();
        await using var last = await _first.TryAcquireLockAsync(shared, TimeSpan.Zero);
        Assert.NotNull(last);
    }

    [Fact]
    public async Task Semaphore_OfThree_AdmitsThreeHolders()
    {
        var target = LockTarget.Semaphore(_name, 3);
        var (inside, most) = (0, 0);
        var gate = new Lock();
        var full = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        async Task WorkAsync(DoozerClient client)
        {
            await using var held = await client.AcquireLockAsync(target);
            lock (gate)
            {
                most = Math.Max(most, ++inside);
                if (inside == 3)
                {
                    full.TrySetResult();
                }
            }

            // No holder releases until three hold the semaphore, however slowly they arrive.
            await full.Task.WaitAsync(TestTimes.Hang);
            await client.NopAsync();
            lock (gate)
            {
                inside--;
            }
        }

        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => WorkAsync(i % 2 == 0 ? _first : _second)));

        Assert.Equal(3, most);
        Assert.Equal(0, inside);
    }

    [Fact]
    public async Task ConfirmRelease_TheClientIsDisposed_DoesNotWaitForTheLease()
    {
        var held = (IRevocableLock)await _first.AcquireLockAsync(_name);
        await _first.DisposeAsync();
        await held.DisposeAsync();

        await held.ConfirmReleaseAsync(default).WaitAsync(TestTimes.Hang);

        Assert.True(((HeldLock)held).Entry.IsSettled);
    }

    [Fact]
    public async Task Dispose_OfAClient_ReleasesItsLocks()
    {
        var held = await _first.AcquireLockAsync(_name);
        var next = _second.AcquireLockAsync(_name);

        await _first.DisposeAsync();

        Assert.True(held.Lost.IsCancellationRequested);
        await (await next.WaitAsync(TestTimes.Hang)).DisposeAsync();
    }

    /// <summary>Waits until the given number of waiters is queued, not counting the holder.</summary>
    private Task UntilWaitingAsync(int count) => shared.Cluster.UntilAsync(
        () => shared.Cluster.Nodes[0].Store.Current.Stat(Directory).Length > count, $"fewer than {count} waiters are queued");
}

public sealed class LockTestsOverOrleans(OverOrleans shared) : LockTests(shared), IClassFixture<OverOrleans>;

public sealed class LockTestsOverTcp(OverTcp shared) : LockTests(shared), IClassFixture<OverTcp>;
