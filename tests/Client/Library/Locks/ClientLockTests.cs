using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>Tests locks, leases and elections through the whole client. The other classes here test its parts.</summary>
public sealed class ClientLockTests : IAsyncDisposable
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private readonly VirtualTime _time = new();
    private readonly LogLines _log = new();
    private readonly FakeStore _store;
    private readonly DoozerClient _client;
    private bool _isFree = true;
    private readonly TaskCompletionSource _leaseRevoked = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ClientLockTests()
    {
        _store = FakeStore.Create().Store;
        _store.OnWrite = number => Task.FromResult(Answer(_store.Writes.ElementAt(number), number + 1));
        _store.OnLeases = _ => Task.FromResult(new LeaseReply(Status, [10_000]));
        _store.OnGet = request => new GetReply(Status, new DoozerEntry(request.Path, default, new Revision(Convert.ToInt64(request.Path.Split('/')[^1], 10))));
        _client = NewClient(_time, Day);
    }

    private static ReadStatus Status => new(DoozerErrorCode.None, null, new Revision(9), 8);

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public async Task Lock_AcquiredWithinARequest_IsRenewedAndCheckedWithoutItsContext()
    {
        var renewal = new TaskCompletionSource<object?>();
        var check = new TaskCompletionSource<object?>();
        var (renew, get) = (_store.OnLeases, _store.OnGet);
        _store.OnLeases = request =>
        {
            renewal.TrySetResult(RequestContext.Get("tenant"));
            return renew(request);
        };
        _store.OnGet = request =>
        {
            check.TrySetResult(RequestContext.Get("tenant"));
            return get(request);
        };
        RequestContext.Set("tenant", "acme");
        await using var held = await _client.AcquireLockAsync("x");

        _time.Advance(Day / 4);

        Assert.All(await Task.WhenAll(renewal.Task, check.Task).WaitAsync(TestTimes.Hang), Assert.Null);
    }

    [Fact]
    public async Task LockSet_TheLeaseIsLostBetweenItsLocks_AcquiresAllAgain()
    {
        await using var other = (HeldLock)await _client.AcquireLockAsync("other");
        var answer = _store.OnWrite;
        _store.OnWrite = async number =>
        {
            if (_store.Writes.ElementAt(number).Transaction.Then is [{ Path: "/lock/b" }])
            {
                _ = other.Entry.Lease.Validity.LoseAsync();
            }

            return await answer(number);
        };

        var locks = await _client.TryAcquireLocksAsync(["a", "b"], Timeout.InfiniteTimeSpan).WaitAsync(TestTimes.Hang);

        Assert.True(other.Lost.IsCancellationRequested);
        Assert.Equal([false, false], locks!.Select(held => held.Lost.IsCancellationRequested));
    }

    [Fact]
    public async Task Acquire_TheQueueIsEmptyBecauseItsEntryWasDeleted_QueuesAgain()
    {
        string? deleted = null;
        _isFree = false;
        _store.OnGet = _ => new GetReply(Status, null);
        _store.OnList = request =>
        {
            // With a higher limit, a node would wake this waiter for every release.
            Assert.Equal(1, request.Limit);
            deleted = request.Before;
            _isFree = true;
            return new ListReply(Status, [], false);
        };

        await using var held = await _client.AcquireLockAsync("x").WaitAsync(TestTimes.Hang);

        Assert.NotNull(deleted);
        Assert.True(held.Token.Value > Convert.ToInt64(deleted, 10));
    }

    [Fact]
    public async Task ConfirmRelease_ClusterIsUnreachable_EndsWithTheLease()
    {
        var held = (IRevocableLock)await NewClient(_time, Day).AcquireLockAsync("x");
        _store.OnWrite = _ => new TaskCompletionSource<WriteReply>().Task;
        _store.OnLeases = _ => new TaskCompletionSource<LeaseReply>().Task;
        var releasing = held.DisposeAsync().AsTask();
        await _time.PassAsync(ReleaseTimeout.Duration, 2);
        await releasing.WaitAsync(TestTimes.Hang);

        var confirming = held.ConfirmReleaseAsync(default);

        Assert.False(confirming.IsCompleted);
        _time.Advance(Day);
        await confirming.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task Lost_AGuardedWriteIsRefused_IsCancelledBeforeTheAnswer()
    {
        var held = await _client.AcquireLockAsync("x");
        _store.OnWrite = _ => Task.FromResult(new WriteReply(DoozerErrorCode.RevisionMismatch, null, new Revision(9), 8));

        Assert.False((await held.Transaction().Set("/f", default).CommitAsync()).Succeeded);

        Assert.True(held.Lost.IsCancellationRequested);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Lost_AWriteWithAnotherConditionIsRefused_IsCancelledOnlyIfTheLockIsGone(bool isHeld)
    {
        var held = await _client.AcquireLockAsync("x");
        _store.OnWrite = _ => Task.FromResult(new WriteReply(DoozerErrorCode.RevisionMismatch, null, new Revision(9), 8));
        _store.OnGet = isHeld ? _store.OnGet : _ => new GetReply(Status, null);

        Assert.False((await held.Transaction().If("/f").IsMissing().Set("/f", default).CommitAsync()).Succeeded);

        Assert.Equal(!isHeld, held.Lost.IsCancellationRequested);
    }

    /// <summary>Queued behind its own stale entry, the call would report that another client holds the lock.</summary>
    [Fact]
    public async Task TryAcquire_EarlierCallLostItsLeaseAndLeftAQueueEntry_RemovesTheEntryFirst()
    {
        var held = await _client.AcquireLockAsync("x");
        var (lost, renewal) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), _store.OnLeases);
        await using var registration = held.Lost.Register(lost.SetResult);
        _store.OnLeases = _ => Task.FromResult(new LeaseReply(Status, [-1]));

        // The first renewal is due after a quarter of the lease time.
        _time.Advance(Day / 4);
        await lost.Task.WaitAsync(TestTimes.Hang);
        await held.DisposeAsync();
        (_store.OnLeases, var before) = (renewal, _store.Writes.Count);

        await using var again = await _client.TryAcquireLockAsync("x", TimeSpan.Zero);

        var writes = _store.Writes.Skip(before).SelectMany(write => write.Transaction.Then).Where(write => write.Path.StartsWith("/lock/x", StringComparison.Ordinal));
        Assert.Equal([WriteKind.Delete, WriteKind.Append], writes.Select(write => write.Kind));
    }

    /// <summary>Each request has its own timeout, and its error names a file that the caller does not know.</summary>
    [Fact]
    public async Task Call_OfSeveralRequestsDuringAnOutage_TimesOutOnceAndNamesTheOperation()
    {
        await RequireAnswerAsync(client => client.TryAcquireLockAsync("y", TimeSpan.Zero), "lock 'y' is free");
        await RequireAnswerAsync(
            client => client.TryAcquireLockAsync(LockTarget.Semaphore("y", 2), TimeSpan.Zero), "lock 'y' is free");
        await RequireAnswerAsync(client => client.TakeLeaseAsync(TimeSpan.FromSeconds(10)), "grant a lease");

        async Task RequireAnswerAsync(Func<DoozerClient, Task> call, string operation)
        {
            var (time, answer) = (new VirtualTime(), _store.OnWrite);
            var client = NewClient(time, TimeSpan.FromSeconds(10));
            await client.AcquireLockAsync("x");
            _store.OnWrite = _ => new TaskCompletionSource<WriteReply>().Task;

            var calling = call(client);
            await time.PassAsync(Day);

            var error = await Assert.ThrowsAsync<DoozerUnavailableException>(() => calling.WaitAsync(TestTimes.Hang));
            Assert.Matches($"^[^:]*{operation}: ", error.Message);
            _store.OnWrite = answer;
        }
    }

    /// <summary>The request timeout expires at the same moment as the wait.</summary>
    [Fact]
    public async Task TryAcquire_HeldByAnotherClientThroughout_IsNotAnOutage()
    {
        _isFree = false;
        _store.OnList = _ => new ListReply(Status, ["0000000000000002"], false);
        _store.OnWait = _ => new TaskCompletionSource<WatchReply>().Task;

        var taking = _client.TryAcquireLockAsync("x", TimeSpan.FromSeconds(3));

        await _store.UntilAsync(() => !_store.Changes.IsEmpty);
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.Null(await taking.WaitAsync(TestTimes.Hang));
    }

    /// <summary>Otherwise a service that only waits for the lock would stop its application.</summary>
    [Fact]
    public async Task Acquire_DuringALongOutage_KeepsWaiting()
    {
        var answer = _store.OnWrite;
        _store.OnWrite = number => number < 5 ? Task.FromResult(new WriteReply(DoozerErrorCode.Unavailable, "unreachable", default, 8)) : answer(number);

        var taking = _client.AcquireLockAsync("x");

        await _time.RunAsync(taking);
        await using var held = await taking;
    }

    /// <summary>The node that serves the watch is unresponsive.</summary>
    [Theory]
    [InlineData(DoozerErrorCode.None)]
    [InlineData(DoozerErrorCode.AccessDenied)]
    public async Task Lost_FileIsDeletedWithoutAWatchEvent_IsCancelledByTheNextPoll(DoozerErrorCode answer)
    {
        var held = await _client.AcquireLockAsync("x");
        var lost = new TaskCompletionSource();
        await using var registration = held.Lost.Register(lost.SetResult);
        var since = _time.GetTimestamp();
        _store.OnGet = _ => new GetReply(Status with { Error = answer }, null);

        await _time.PassAsync(TimeSpan.FromMilliseconds(100));
        await _time.RunAsync(lost.Task);

        Assert.InRange(_time.GetElapsedTime(since), TimeSpan.Zero, TimeSpan.FromSeconds(2.5));
        await _log.UntilAsync(line => line.StartsWith("The lock 'x' is lost", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Acquire_FileIsDeletedWhileWaiting_QueuesAgain()
    {
        var (answer, get) = (_store.OnWrite, _store.OnGet);
        _store.OnWrite = number =>
        {
            _time.Advance(TimeSpan.FromSeconds(number == 1 ? 3 : 0));
            return answer(number);
        };
        _store.OnGet = request => request.Path.EndsWith('2') ? new GetReply(Status, null) : get(request);

        var held = await _client.AcquireLockAsync("x");

        Assert.True(held.Token > new Revision(2));
        Assert.False(held.Lost.IsCancellationRequested);
    }

    /// <summary>A new leader would reset the lease's TTL, and so extend locks that the process has already abandoned.</summary>
    [Fact]
    public async Task Lease_LostInAnOutage_IsRevokedWhenTheStoreRecovers()
    {
        await using var client = NewClient(_time, TimeSpan.FromSeconds(10));
        var held = await client.AcquireLockAsync("x");
        var lost = new TaskCompletionSource();
        await using var registration = held.Lost.Register(lost.SetResult);
        var answer = _store.OnWrite;
        _store.OnLeases = _ => throw new TimeoutException("unreachable");
        _store.OnWrite = _ => throw new TimeoutException("unreachable");
        _time.Advance(TimeSpan.FromSeconds(8));
        await lost.Task.WaitAsync(TestTimes.Hang);

        // The client revokes the lease after its last renewal has timed out.
        var before = _store.Writes.Count;
        _time.Advance(TimeSpan.FromSeconds(2.5));
        await _store.UntilAsync(() => _store.Writes.Count > before);
        Assert.False(_leaseRevoked.Task.IsCompleted);

        _store.OnWrite = answer;

        await _time.RunAsync(_leaseRevoked.Task);
    }

    [Fact]
    public async Task Dispose_WhileTheFirstLockIsTaken_LeavesNoLease()
    {
        var answering = new TaskCompletionSource();
        _store.Answering = answering.Task;
        var taking = _client.AcquireLockAsync("x");

        var disposing = _client.DisposeAsync();
        answering.SetResult();

        await disposing;
        await _leaseRevoked.Task.WaitAsync(TestTimes.Hang);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => taking);
    }

    [Fact]
    public async Task TakeLease_Cancelled_RevokesTheLeaseWhenItIsGranted()
    {
        var answering = new TaskCompletionSource();
        _store.Answering = answering.Task;
        using var stop = new CancellationTokenSource();
        var taking = _client.TakeLeaseAsync(TimeSpan.FromSeconds(10), stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => taking);

        answering.SetResult();

        await _leaseRevoked.Task.WaitAsync(TestTimes.Hang);
    }

    /// <summary>The candidate has won the election but cannot publish its value.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Campaign_FailsAtItsLastStep_ReleasesTheLock(bool isCancelled)
    {
        var (answer, released, published) = (_store.OnWrite, new TaskCompletionSource(), new TaskCompletionSource<WriteReply>());
        using var stop = new CancellationTokenSource();
        _store.OnWrite = number =>
        {
            var request = _store.Writes.ElementAt(number);
            if (request.Transaction.Then.Any(write => write.Kind == WriteKind.Delete && write.Path.StartsWith(LockFile.Locks, StringComparison.Ordinal)))
            {
                released.TrySetResult();
            }

            if (!request.Transaction.Then.Any(write => write.Kind == WriteKind.Set && write.Path == "/leader/x"))
            {
                return answer(number);
            }

            if (isCancelled)
            {
                stop.Cancel();
                return published.Task;
            }

            return Task.FromResult(new WriteReply(DoozerErrorCode.LimitExceeded, "too large", default, 8));
        };

        await Assert.ThrowsAnyAsync<Exception>(() => _client.CampaignAsync("x", default, stop.Token));
        published.SetResult(new(DoozerErrorCode.None, null, new Revision(3), 8));

        await released.Task.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task Campaign_OutageAtItsLastStep_KeepsWaiting()
    {
        var client = _store.CreateClient(_time, new() { LeaseTime = Day, RequestTimeout = TimeSpan.FromSeconds(1) }, _log);
        var (answer, lost) = (_store.OnWrite, default(RequestId?));
        _store.OnWrite = number =>
        {
            var request = _store.Writes.ElementAt(number);
            lost ??= request.Transaction.Then.Any(write => write.Path == "/leader/x") ? request.Id : null;
            return request.Id == lost ? Task.FromResult(new WriteReply(DoozerErrorCode.Unavailable, "unreachable", default, 8)) : answer(number);
        };

        var waiting = client.CampaignAsync("x", default);

        await _time.RunAsync(waiting);
        Assert.NotNull(lost);
        Assert.False((await waiting).Lost.IsCancellationRequested);
    }

    /// <summary>
    /// A single-instance program acquires a lock and drops the handle. Like the system clock, the virtual clock keeps only
    /// pending timers reachable.
    /// </summary>
    [Fact]
    public async Task Lock_ItsHandleIsCollected_StaysHeld()
    {
        var renewed = new TaskCompletionSource();
        _store.OnLeases = _ =>
        {
            renewed.TrySetResult();
            return Task.FromResult(new LeaseReply(Status, [3_000]));
        };
        await ForgetAsync();

        for (var i = 0; i < 2; i++)
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
        }

        Assert.False(renewed.Task.IsCompleted);
        await _time.PassAsync(TimeSpan.FromSeconds(3) / 4);

        await renewed.Task.WaitAsync(TestTimes.Hang);
        Assert.DoesNotContain(_store.Writes, request => request.Transaction.Then.Any(write => write.Kind == WriteKind.Delete));
    }

    [Fact]
    public async Task Acquire_OfALockThatThisProcessHolds_WarnsAfterSomeSeconds()
    {
        await using var outer = await _client.AcquireLockAsync("stock");
        using var stop = new CancellationTokenSource();
        _isFree = false;
        _store.OnList = _ => new ListReply(Status, ["0000000000000002"], false);

        var inner = _client.AcquireLockAsync("stock", stop.Token);

        var warned = _log.UntilAsync(line =>
            line.Contains("lock 'stock'", StringComparison.Ordinal) && line.Contains("holds itself", StringComparison.Ordinal));
        await _time.PassAsync(TimeSpan.FromSeconds(5));
        await warned;
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => inner);
    }

    /// <summary>A host stops its services sequentially, so separate waits for an unreachable cluster would add up.</summary>
    [Fact]
    public async Task Stop_ClusterIsUnreachable_SharesOneTimeoutForAllReleases()
    {
        var time = new VirtualTime();
        var client = NewClient(time, Day);
        var leadership = await client.CampaignAsync("x", default);
        var held = await client.AcquireLockAsync("y");
        var lease = await client.TakeLeaseAsync(Day);
        _store.OnWrite = _ => new TaskCompletionSource<WriteReply>().Task;

        var stopping = StopAsync();

        // Resigning starts a timer each for the leadership, its lock and the deletion of its files.
        await time.PassAsync(ReleaseTimeout.Duration, 3);

        await stopping.WaitAsync(TestTimes.Hang);
        Assert.True(lease.Lost.IsCancellationRequested);

        async Task StopAsync()
        {
            foreach (var each in new IAsyncDisposable[] { leadership, held, lease, client })
            {
                await each.DisposeAsync();
            }
        }
    }

    /// <summary>Another lock keeps the shared lease alive, so the files would never expire.</summary>
    [Fact]
    public async Task Resign_DuringAnOutageWhileAnotherLockIsHeld_DeletesItsFilesAfterward()
    {
        await using var other = await _client.AcquireLockAsync("other");
        var leadership = await _client.CampaignAsync("x", default);
        var (answer, deleted) = (_store.OnWrite, new TaskCompletionSource<IEnumerable<string>>());
        _store.OnWrite = _ => throw new TimeoutException("unreachable");
        var resigning = leadership.DisposeAsync().AsTask();
        await _time.PassAsync(ReleaseTimeout.Duration, 3);
        await resigning.WaitAsync(TestTimes.Hang);
        _time.Advance(ReleaseTimeout.Duration);

        _store.OnWrite = number =>
        {
            var writes = _store.Writes.ElementAt(number).Transaction.Then;
            deleted.TrySetResult(writes.Where(write => write.Kind == WriteKind.Delete).Select(write => write.Path));
            return answer(number);
        };

        await _time.RunAsync(deleted.Task);
        var entry = DoozerWrite.AppendedPath(LockTarget.Exclusive("leader/x").Path, leadership.Lock.Token);
        Assert.Equal(["/leader/x", entry], await deleted.Task);
    }

    private async Task ForgetAsync()
    {
        var client = NewClient(_time, TimeSpan.FromSeconds(3));
        _ = await client.AcquireLockAsync("once");
    }

    private DoozerClient NewClient(VirtualTime time, TimeSpan lease) =>
        _store.CreateClient(time, new() { LeaseTime = lease, RequestTimeout = Day }, _log);

    private WriteReply Answer(WriteRequest request, long revision)
    {
        if (request.Transaction.Then is [{ Kind: WriteKind.Delete } delete] && LeaseId.TryParsePath(delete.Path, out _))
        {
            _leaseRevoked.TrySetResult();
        }

        var before = _isFree ? 1 : 2;
        return new(
            DoozerErrorCode.None, null, new Revision(revision), 8,
            Found: request.Read is null ? null : [.. request.Read.Select((path, i) => new DoozerFound(path, new(Revision.Directory, i == 0 ? before : 1), default))]);
    }
}
