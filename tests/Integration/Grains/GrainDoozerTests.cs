using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Grains;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests.Grains;

/// <summary>Tests locks, elections and watches that belong to an activation.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class GrainDoozerTests(GrainDoozerTests.Silo silo) : IClassFixture<GrainDoozerTests.Silo>
{
    private const int History = 200;
    private readonly DoozerTestCluster _cluster = silo.Cluster;
    private readonly string _path = SharedCluster.NewDirectory();
    private readonly Channel<string> _events = Channel.CreateUnbounded<string>();

    [Fact]
    public async Task Watch_DuringACall_RunsAfterItInTheGrainWithoutItsContext()
    {
        var accessor = _cluster.GetService<IGrainContextAccessor>(0);
        RequestContext.Set("tenant", "acme");
        await _cluster.InGrainAsync(async grain =>
        {
            Assert.Same(_cluster.ClientOf(0), grain.Doozer.Client);
            grain.Doozer.Watch(_path, null, (changes, _) =>
                RecordAsync($"{changes[0].Text} {accessor.GrainContext == grain.GrainContext} {RequestContext.Keys.Count()}"));
            var disposed = grain.Doozer.Watch(_path, null, (_, _) => RecordAsync("disposed"));
            for (var i = 0; i < 20; i++)
            {
                await grain.Doozer.Client.WaitAsync(_path, await grain.Doozer.Client.SetAsync(_path, $"{i}", Revision.Clobber));
            }

            disposed.Dispose();
            await RecordAsync("returned");
        });

        await ExpectAsync("returned", "0 True 0");
    }

    [Fact]
    public async Task Deactivation_WithLocks_CancelsLostBeforeTheReleaseUnlessTheGrainDisposedIt()
    {
        IDoozerLock disposed = null!;
        var holder = await _cluster.InGrainAsync(async grain =>
        {
            disposed = await grain.Doozer.AcquireLockAsync(_path + "/other");
            var held = await grain.Doozer.AcquireLockAsync(_path);
            held.Lost.Register(() => _events.Writer.TryWrite($"lost while taken {IsTaken()}"));
            held.Lost.Register(() => throw new InvalidOperationException("The callback fails."));
            grain.Deactivating = async () =>
            {
                await disposed.DisposeAsync();
                await RecordAsync($"lost {held.Lost.IsCancellationRequested}");
            };
        });

        await holder.DeactivateAsync();

        await ExpectAsync("lost False", "lost while taken True");
        Assert.False(IsTaken());
        Assert.False(disposed.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Deactivation_TheReleaseTimesOut_StillWaitsUntilTheLockIsFree()
    {
        var entry = LockFile.PathOf(_path);
        var deletions = 0;
        var repeated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var holder = await _cluster.InGrainAsync(grain => (Task)grain.Doozer.AcquireLockAsync(_path));

        // The first deletion is delayed until the client repeats it.
        silo.BeforeWrite = async request =>
        {
            if (request.Transaction.Then.Any(write => write.Path.StartsWith(entry, StringComparison.Ordinal)))
            {
                if (Interlocked.Increment(ref deletions) == 2)
                {
                    repeated.SetResult();
                }

                await repeated.Task;
            }
        };

        // After a recent timeout, an ordinary release does not wait at all.
        ((ILockStore)holder.Doozer.Client).ReleaseTimeout.RecordTimeout();
        await holder.DeactivateAsync();

        Assert.False(IsTaken());
    }

    [Fact]
    public async Task Campaign_GrainDisposesItsLeadership_CancelsTheTokenButNotLost()
    {
        await _cluster.InGrainAsync(grain => grain.Doozer.Campaign(
            _path,
            default,
            async (leadership, token) =>
            {
                await leadership.DisposeAsync();
                await RecordAsync($"{token.IsCancellationRequested} {leadership.Lost.IsCancellationRequested}");
            },
            () => RecordAsync("lost")));

        await ExpectAsync("True False");
    }

    [Fact]
    public async Task Campaign_CallbackWorksUntilItsTokenIsCanceled_StopsWithEachTerm()
    {
        List<(Leadership Leadership, CancellationToken Token)> terms = [];
        var leader = await _cluster.InGrainAsync(grain => grain.Doozer.Campaign(
            _path,
            default,
            async (leadership, token) =>
            {
                terms.Add((leadership, token));
                await RecordAsync("leads");
                if (terms.Count == 1)
                {
                    await Task.Delay(Timeout.Infinite, token);
                }
            },
            () => RecordAsync("lost")));
        await ExpectAsync("leads");

        await BreakAsync(terms[0].Leadership.Lock);
        await ExpectAsync("lost", "leads");
        Assert.False(terms[1].Token.IsCancellationRequested);
        await leader.DeactivateAsync();

        Assert.True(terms[1].Token.IsCancellationRequested);
        Assert.True(terms[1].Leadership.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Watch_FromBeforeTheHistory_ResetsOrDeactivatesTheGrain()
    {
        var old = await _cluster.Client.CreateAsync(_path, "old");
        for (var i = 0; i < 10; i++)
        {
            await Task.WhenAll(Enumerable.Range(0, History).Select(_ => _cluster.Client.NopAsync()));
        }

        await _cluster.InGrainAsync(grain => grain.Doozer.Watch(
            _path, old, (changes, _) => RecordAsync(changes[0].Text), (all, _) => RecordAsync($"reset {all.Changes[0].Text}")));
        var failing = await _cluster.InGrainAsync(grain => grain.Doozer.Watch(_path, old, (_, _) => Task.CompletedTask));

        await ExpectAsync("reset old");
        await _cluster.Client.SetAsync(_path, "new", Revision.Clobber);
        await ExpectAsync("new");
        await failing.Deactivated;
    }

    [Fact]
    public async Task Follow_CallbackThrows_DeactivatesTheGrainAndReleasesItsLockAfterward()
    {
        var failing = await _cluster.InGrainAsync(async grain =>
        {
            var held = await grain.Doozer.AcquireLockAsync(_path);
            grain.Deactivating = async () => await RecordAsync($"held {(await held.Transaction().CommitAsync()).Succeeded}");
            grain.Doozer.Follow(_path, (_, _) => throw new InvalidOperationException());
        });

        await failing.Deactivated;

        await ExpectAsync("held True");
        Assert.NotNull(await _cluster.Client.TryAcquireLockAsync(_path, TestTimes.Hang));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => failing.Doozer.AcquireLockAsync(_path));
    }

    [Fact]
    public async Task Lock_Lost_RunsTheCallbackOrDeactivatesTheGrain()
    {
        var locks = new List<IDoozerLock>();
        var holder = await _cluster.InGrainAsync(async grain =>
        {
            await (await grain.Doozer.AcquireLockAsync(_path, () => RecordAsync("released"))).DisposeAsync();
            locks.Add(await grain.Doozer.AcquireLockAsync(_path, async () =>
            {
                await locks[0].DisposeAsync();
                locks.Add(await grain.Doozer.AcquireLockAsync(_path));
                await RecordAsync("acquired again");
            }));
        });

        await BreakAsync(locks[0]);
        await ExpectAsync("acquired again");
        await BreakAsync(locks[1]);
        await holder.Deactivated;
    }

    [Fact]
    public async Task Lock_StillAwaitedAtDeactivation_IsCanceled()
    {
        await using var held = await _cluster.Client.AcquireLockAsync(_path);
        Task waiting = null!;
        var waiter = await _cluster.InGrainAsync(grain => { waiting = grain.Doozer.AcquireLockAsync(_path); });

        await waiter.DeactivateAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Campaign_TermLostAndThenGrainDeactivated_CampaignsAgainAndThenResigns()
    {
        Leadership term = null!;
        var first = await CampaignAsync("first");
        await ExpectAsync("first leads");
        await BreakAsync(term.Lock);
        await ExpectAsync("first lost", "first leads");

        await CampaignAsync("second");
        await first.DeactivateAsync();

        await ExpectAsync("second leads");

        Task<ScriptedGrain> CampaignAsync(string name) => _cluster.InGrainAsync(grain => grain.Doozer.Campaign(
            _path,
            default,
            (leadership, _) =>
            {
                term = leadership;
                return RecordAsync($"{name} leads");
            },
            () => RecordAsync($"{name} lost")));
    }

    [Fact]
    public async Task Create_OutsideAGrainsConstructor_ThrowsWithTheRemedy()
    {
        var late = await Assert.ThrowsAsync<InvalidOperationException>(
            () => _cluster.InGrainAsync(grain => _ = new GrainDoozer(grain.Doozer.Client, grain.GrainContext)));
        using var scope = _cluster.Node(0).Services.CreateScope();
        var outside = Assert.Throws<InvalidOperationException>(scope.ServiceProvider.GetService<GrainDoozer>);

        Assert.Contains("in the grain's constructor", late.Message, StringComparison.Ordinal);
        Assert.Contains("Inject IDoozer", outside.Message, StringComparison.Ordinal);
    }

    /// <summary>Deletes a lock's file. The failed transaction lets the holder notice that at once.</summary>
    private async Task BreakAsync(IDoozerLock held)
    {
        var file = DoozerWrite.AppendedPath(LockTarget.Exclusive(held.Name).Path, held.Token);
        await _cluster.Client.DeleteAsync(file, held.Token);
        Assert.False((await held.Transaction().CommitAsync()).Succeeded);
    }

    private bool IsTaken() => _cluster.Nodes[0].Store.Current.Stat(LockFile.PathOf(_path)).Exists;

    private Task RecordAsync(string text) => _events.Writer.WriteAsync(text).AsTask();

    private async Task ExpectAsync(params string[] expected) =>
        Assert.Equal(
            expected,
            await _events.Reader.ReadAllAsync().Take(expected.Length).ToArrayAsync().AsTask().WaitAsync(TestTimes.Hang));

    public sealed class Silo : IAsyncLifetime
    {
        public DoozerTestCluster Cluster { get; private set; } = null!;

        public Func<WriteRequest, Task> BeforeWrite { get; set; } = _ => Task.CompletedTask;

        public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(1, options =>
        {
            options.ConfigureNode = (_, node) => node.History = History;
            options.ConfigureSilo = silo => silo.Configure<DoozerClientOptions>(TestCluster.UseLongTimeouts)
                .AddOutgoingGrainCallFilter(async call =>
                {
                    if (call.Request.GetArgumentCount() > 0 && call.Request.GetArgument(0) is WriteRequest request)
                    {
                        await BeforeWrite(request);
                    }

                    await call.Invoke();
                });
        });

        public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();
    }
}
