using System.Collections.Concurrent;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public abstract class RecipeTests(SharedCluster shared) : IAsyncLifetime
{
    private readonly string _name = SharedCluster.NewDirectory();
    private readonly DoozerClient _first = shared.NewClient();
    private readonly DoozerClient _second = shared.NewClient();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    [Fact]
    public async Task Election_ALeaderResigns_TheNextLeadsAndAllAreNotified()
    {
        await using var leaders = _second.WatchLeaderAsync(_name).GetAsyncEnumerator();
        Assert.Null(await NextAsync());
        var leader = await _first.CampaignAsync(_name, Bytes.Of("first"));
        Assert.Equal("first", (await NextAsync()).Text());
        Assert.True(await leader.TryPublishAsync(Bytes.Of("first, busy")));
        Assert.Equal("first, busy", (await NextAsync()).Text());
        var next = _second.CampaignAsync(_name, Bytes.Of("second"));

        await leader.DisposeAsync();

        Assert.Null(await NextAsync());
        Assert.Equal("second", (await NextAsync()).Text());
        await using var second = await next;
        Assert.True(second.Lock.Token > leader.Lock.Token);
        Assert.False(await leader.TryPublishAsync(Bytes.Of("still here")));

        async Task<DoozerEntry?> NextAsync()
        {
            Assert.True(await leaders.MoveNextAsync().AsTask().WaitAsync(TestTimes.Hang));
            return leaders.Current;
        }
    }

    [Fact]
    public async Task DoubleBarrier_EnteredAgainWhileTheLostLeaseStillExists_CountsTheProcessOnce()
    {
        await using var lost = (Lease)await _first.TakeLeaseAsync(TestCluster.LongLease);
        await using var next = await _first.TakeLeaseAsync(TestCluster.LongLease);
        var from = await _second.RevisionAsync();
        var entering = new DoubleBarrier(_first, _name, 2).EnterAsync(lost);
        var entry = await _second.WaitAsync(_name + "/member/*", from.Next);
        await lost.Validity.LoseAsync();
        await Assert.ThrowsAsync<DoozerException>(() => entering.WaitAsync(TestTimes.Hang));

        entering = new DoubleBarrier(_first, _name, 2).EnterAsync(next);

        Assert.Equal(DoozerEventKind.Delete, (await _second.WaitAsync(_name + "/member/*", entry.Revision.Next)).Kind);
        await Task.WhenAll(entering, new DoubleBarrier(_second, _name, 2).EnterAsync(next)).WaitAsync(TestTimes.Hang);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task DoubleBarrier_EnteredAgainAfterACancellation_ResumesItsEntry(bool isWritten)
    {
        await using var lease = await _first.TakeLeaseAsync(TestCluster.LongLease);
        var from = await _second.RevisionAsync();
        var written = _second.WaitAsync(_name + "/member/*", from.Next);
        await EnterAndCancelAsync(lease, isWritten ? written : Task.CompletedTask);
        await EnterAndCancelAsync(lease, Task.CompletedTask);

        var resumed = new DoubleBarrier(_first, _name, 2).EnterAsync(lease);
        var concurrent = new DoubleBarrier(_first, _name, 2).EnterAsync(lease);

        await Task.WhenAll(resumed, concurrent).WaitAsync(TestTimes.Hang);
        Assert.Contains((await written).Revision, await Task.WhenAll(resumed, concurrent));
        Assert.Equal(2, (await _second.ListAsync(_name + "/member")).Count);
    }

    [Fact]
    public async Task DoubleBarrier_GroupHasPassedSinceTheCancellation_LetsTheProcessJoinThatRound()
    {
        await using var lease = await _first.TakeLeaseAsync(TestCluster.LongLease);
        await using var other = await _second.TakeLeaseAsync(TestCluster.LongLease);
        var barrier = new DoubleBarrier(_first, _name, 2);
        var written = _second.WaitAsync(_name + "/member/*", (await _second.RevisionAsync()).Next);
        await EnterAndCancelAsync(lease, written);
        var passed = await barrier.EnterAsync(other).WaitAsync(TestTimes.Hang);

        var resumed = await barrier.EnterAsync(lease).WaitAsync(TestTimes.Hang);

        await Task.WhenAll(barrier.LeaveAsync(passed), barrier.LeaveAsync(resumed)).WaitAsync(TestTimes.Hang);
        Assert.False((await _second.StatAsync(_name + "/member")).Exists);
    }

    [Fact]
    public async Task DoubleBarrier_LastArrivalIsCanceled_StillOpens()
    {
        await using var lease = await _first.TakeLeaseAsync(TestCluster.LongLease);
        await using var other = await _second.TakeLeaseAsync(TestCluster.LongLease);
        var from = (await _second.RevisionAsync()).Next;
        await EnterAndCancelAsync(lease, _second.WaitAsync(_name + "/member/*", from));
        using var cancellation = new CancellationTokenSource();

        Task last = new DoubleBarrier(_second, _name, 2).EnterAsync(other, cancellation.Token);
        await cancellation.CancelAsync();
        await last.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        // Waiting processes watch only this file.
        var opening = await _second.WaitAsync(_name + "/ready", from).WaitAsync(TestTimes.Hang);
        Assert.Equal(2, await _second.WalkAsync(_name + "/member/*").CountAsync(entry => entry.Revision < opening.Revision));
    }

    [Fact]
    public async Task DoubleBarrier_CanceledEntryWasDeleted_EntersAgain()
    {
        await using var lease = await _first.TakeLeaseAsync(TestCluster.LongLease);
        var written = _second.WaitAsync(_name + "/member/*", (await _second.RevisionAsync()).Next);
        await EnterAndCancelAsync(lease, written);
        var deleted = await _first.DeleteAsync((await written).Path, Revision.Clobber);
        var barrier = new DoubleBarrier(_first, _name, 2);

        var places = await Task.WhenAll(barrier.EnterAsync(lease), barrier.EnterAsync(lease)).WaitAsync(TestTimes.Hang);

        Assert.All(places, place => Assert.True(place > deleted));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Queue_ConsumersPollWithShortTimeouts_DeliversEachItemOnce()
    {
        const int Items = 10_000;
        var taken = new ConcurrentQueue<int>();
        var producing = ProduceAsync();

        await Task.WhenAll(Enumerable.Range(0, 3).Select(PollAsync)).WaitAsync(10 * TestTimes.Hang);

        await producing;
        Assert.Equal(Enumerable.Range(0, Items), taken.Order());

        async Task ProduceAsync()
        {
            foreach (var item in Enumerable.Range(0, Items))
            {
                await new Backlog(_first, _name).AddAsync(BitConverter.GetBytes(item));
            }
        }

        async Task PollAsync(int seed)
        {
            var random = new Random(seed);
            var backlog = new Backlog(shared.NewClient(), _name);
            while (true)
            {
                using var timeout = new CancellationTokenSource(random.Next(1, 101));
                try
                {
                    taken.Enqueue(BitConverter.ToInt32((await backlog.TakeAsync(timeout.Token)).Span));
                }
                catch (OperationCanceledException)
                {
                    if (producing.IsCompleted && !(await _first.StatAsync(_name)).Exists)
                    {
                        return;
                    }
                }
            }
        }
    }

    [Fact]
    public async Task RunJob_AnEarlierReleaseAbandonsAPausedJobsRun_SupersedesIt()
    {
        var job = DoozerPath.Escape(_name);
        var due = DateTimeOffset.UnixEpoch;
        var state = new JobState { Plan = new("0 0 1 1 *", "UTC"), IsPaused = true, Turn = new(due, due, 1, 1) };
        var claimed = await _second.Transaction().Set(JobFiles.ClaimOf(job), "old").Set(JobFiles.StateOf(job), state.Format())
            .CommitAsync();
        using var stop = new CancellationTokenSource();
        var running = _first.RunJobAsync(_name, stop.Token);

        // The request needs fewer round trips than these to find the claim.
        for (var i = 0; i < 20; i++)
        {
            await _first.NopAsync();
        }

        await _second.DeleteAsync(JobFiles.ClaimOf(job), Revision.Clobber);

        var requested = await _second.WaitAsync(JobFiles.StateOf(job), claimed.Revision.Next).WaitAsync(TestTimes.Hang);
        Assert.Equal(0, JobState.Parse(requested.Value.Span)!.Turn!.Count);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task DoubleBarrier_ItsLeaseEndsDuringTheWait_Fails()
    {
        var lease = await _first.TakeLeaseAsync(TestCluster.LongLease);
        var from = await _second.RevisionAsync();
        var entering = new DoubleBarrier(_first, _name, 2).EnterAsync(lease);
        await _second.WaitAsync(_name + "/member/*", from.Next);

        await lease.DisposeAsync();

        var error = await Assert.ThrowsAsync<DoozerException>(() => entering.WaitAsync(TestTimes.Hang));
        Assert.Equal(DoozerErrorCode.LeaseEnded, error.Code);
    }

    [Fact]
    public async Task Election_ItsLockIsBroken_RemovesOnlyItsOwnValue()
    {
        var path = "/leader/" + DoozerPath.Escape(_name);
        var leader = await _first.CampaignAsync(_name, Bytes.Of("first"));
        await _second.DeleteAsync(
            DoozerWrite.AppendedPath(LockFile.PathOf("leader/" + _name), leader.Lock.Token), Revision.Clobber);
        await shared.Cluster.UntilAsync(
            () => leader.Lost.IsCancellationRequested, "the leader did not detect the loss of its lock");

        await leader.DisposeAsync();

        Assert.Null(await _second.GetAsync(path));
        await using var next = await _second.CampaignAsync(_name, Bytes.Of("second"));
        await leader.DisposeAsync();
        Assert.Equal("second", (await _second.GetAsync(path)).Text());
    }

    [Fact]
    public async Task Locks_TakenTogether_AreAllHeldOrNone()
    {
        string[] names = [_name + "b", _name + "a", _name + "b"];
        var both = await _first.TryAcquireLocksAsync(names, TestTimes.Hang);
        Assert.Equal([_name + "a", _name + "b"], both!.Select(held => held.Name));
        Assert.Null(await _second.TryAcquireLocksAsync([_name + "0", _name + "b"], TimeSpan.Zero));
        await using var free = await _second.TryAcquireLockAsync(_name + "0", TimeSpan.Zero);
        Assert.NotNull(free);
        await both![0].DisposeAsync();
        await both[1].DisposeAsync();
    }

    [Fact]
    public async Task Counter_ChangedByMany_LosesNothing()
    {
        var counters = new[] { new Counter(_first, _name + "/n"), new Counter(_second, _name + "/n") };

        await Task.WhenAll(Enumerable.Range(0, 10).Select(i => counters[i % 2].AddAsync(i)));

        Assert.Equal(45, await counters[0].AddAsync(0));
    }

    [Fact]
    public async Task Counter_OfManyCallers_ReturnsEachValueOnce()
    {
        var counter = new Counter(_first, _name);

        var values = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => counter.AddAsync(1)));

        Assert.Equal(Enumerable.Range(1, 200).Select(value => (long)value), values.Order());
    }

    [Theory]
    [InlineData("seven", typeof(FormatException))]
    [InlineData("", typeof(FormatException))]
    [InlineData("7\n", typeof(FormatException))]
    [InlineData("9223372036854775807", typeof(OverflowException))]
    public async Task Counter_WithAnInvalidValue_ThrowsAndChangesNothing(string value, Type exception)
    {
        await _first.CreateAsync(_name, value);

        await Assert.ThrowsAsync(exception, () => new Counter(_first, _name).AddAsync(1));

        Assert.Equal(value, (await _first.GetAsync(_name))!.Text);
    }

    [Fact]
    public async Task Add_InATransaction_IsWatchedAsASetOfTheSum()
    {
        var created = await _first.CreateAsync(_name, "+040");

        await _first.CommitAsync(new([], [new(WriteKind.Add, _name, "-42"u8.ToArray())], []));

        var change = await _second.WaitAsync(_name, created.Next);
        Assert.Equal((DoozerEventKind.Set, "-2"), (change.Kind, change.Text));
    }

    [Fact]
    public async Task Add_ToAControlFile_IsRejected()
    {
        DoozerWrite addition = new(WriteKind.Add, "/ctl/versions/purged", "1"u8.ToArray());

        var rejection = await Assert.ThrowsAsync<DoozerException>(() => _first.CommitAsync(new([], [addition], [])));

        Assert.Equal(DoozerErrorCode.BadCounter, rejection.Code);
    }

    [Fact]
    public async Task Queue_WithManyConsumers_DeliversEachItemOnce()
    {
        var (left, right) = (new Backlog(_first, _name), new Backlog(_second, _name));
        var taken = Enumerable.Range(0, 10).Select(i => (i % 2 == 0 ? left : right).TakeAsync()).ToList();

        foreach (var item in Enumerable.Range(0, 10))
        {
            await left.AddAsync(new[] { (byte)item });
        }

        var items = await Task.WhenAll(taken).WaitAsync(TestTimes.Hang);
        Assert.Equal(Enumerable.Range(0, 10), items.Select(item => (int)item.Span[0]).Order());
    }

    [Fact]
    public async Task Barrier_Opened_ReleasesAllWaiters()
    {
        var barrier = new Barrier(_first, _name);
        await barrier.CloseAsync();
        var waiting = new Barrier(_second, _name).WaitAsync();
        Assert.False(waiting.IsCompleted);

        await barrier.OpenAsync();

        await waiting.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task DoubleBarrier_OfThree_EntersAndLeavesTogether()
    {
        await using var lease = await _first.TakeLeaseAsync(TestCluster.LongLease);
        var barrier = new DoubleBarrier(_second, _name, 3);
        var entering = new[] { barrier.EnterAsync(lease), barrier.EnterAsync(lease) };
        await _first.NopAsync();
        Assert.DoesNotContain(entering, each => each.IsCompleted);

        var last = await barrier.EnterAsync(lease);
        var places = await Task.WhenAll(entering).WaitAsync(TestTimes.Hang);

        var leaving = places.Select(place => barrier.LeaveAsync(place)).ToList();
        await _first.NopAsync();
        Assert.DoesNotContain(leaving, each => each.IsCompleted);
        await barrier.LeaveAsync(last);
        await Task.WhenAll(leaving).WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task DoubleBarrier_AFasterProcessHasEnteredTheNextRound_LetsTheOthersLeave()
    {
        await using var lease = await _first.TakeLeaseAsync(TestCluster.LongLease);
        var barrier = new DoubleBarrier(_first, _name, 2);
        var places = await Task.WhenAll(barrier.EnterAsync(lease), barrier.EnterAsync(lease)).WaitAsync(TestTimes.Hang);
        await _second.DeleteAsync(DoozerWrite.AppendedPath(_name + "/member", places[0]), Revision.Clobber);
        await _second.Transaction().Append(_name + "/member", default, lease.Id).CommitAsync();

        await barrier.LeaveAsync(places[1]).WaitAsync(TestTimes.Hang);

        Assert.True(await barrier.EnterAsync(lease).WaitAsync(TestTimes.Hang) > places.Max());
    }

    /// <summary>Enters a barrier for two, and cancels that call once a task has completed.</summary>
    private async Task EnterAndCancelAsync(IDoozerLease lease, Task after)
    {
        using var timeout = new CancellationTokenSource();
        var entering = new DoubleBarrier(_first, _name, 2).EnterAsync(lease, timeout.Token);
        await after.WaitAsync(TestTimes.Hang);
        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => entering.WaitAsync(TestTimes.Hang));
    }
}

public sealed class RecipeTestsOverOrleans(OverOrleans shared) : RecipeTests(shared), IClassFixture<OverOrleans>;

public sealed class RecipeTestsOverTcp(OverTcp shared) : RecipeTests(shared), IClassFixture<OverTcp>;
