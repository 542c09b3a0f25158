using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Integration.Tests;
using Orleans.Runtime.Placement;
using static Orleans.Doozer.Streaming.Tests.ErasureApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>What <c>EraseGrainAsync</c> removes, and what it leaves to other grains.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class GrainErasureTests
{
    private const string Ann = "ann-4711";
    private const string Bob = "bob-4712";

    [Theory]
    [InlineData("plain")]
    [InlineData("encrypted")]
    [InlineData("long key")]
    [InlineData("slashes")]
    public async Task Erasure_GrainHasFilesOfEachKind_LeavesOnlyThoseOfOthers(string route)
    {
        var key = route switch
        {
            "long key" => $"{new string('k', 300)}{Ann}",
            "slashes" => $"tenant/\"é\"/{Ann}",
            _ => Ann,
        };
        await using var application = await StartAsync(silo => silo.Services.ConfigureAll<DoozerGrainStorageOptions>(
            storage => (storage.Encrypt, storage.EncryptionKeys) = (route == "encrypted", Batches.Keys)),
            streams => streams.EncryptionKeys = Batches.Keys);
        await application.RegisterWithEventsAsync(key);
        await application.RegisterWithEventsAsync(Bob);
        var earlier = await FindAsync(application.Store, Ann);
        var others = await FindAsync(application.Store, Bob);

        await application.EraseAsync(key, Discard());

        await RequireErasedAsync(application.Store, Ann, earlier);
        Assert.Equal(
            others.Select(file => file.Revision), (await FindAsync(application.Store, Bob)).Select(file => file.Revision));
        Assert.Equal(2, await application.CountAsync("applied/*/*/*"));
    }

    [Fact]
    public async Task Erasure_OnlyStatesRemindersAndNamedTimeouts_NeedsNoFlag()
    {
        await using var application = await StartAsync();
        await application.RegisterAsync(Ann);
        await application.RunAsync(Ann, grain => SubscribeAsync(grain, StreamOf(grain, Orders)));
        var earlier = await FindAsync(application.Store, Ann);
        await application.RunAsync(
            Ann, async grain => await (await StreamOf(grain, Orders).GetAllSubscriptionHandles())[0].UnsubscribeAsync());

        await application.EraseAsync(Ann);

        await RequireErasedAsync(application.Store, Ann, earlier);
    }

    [Fact]
    public async Task Erasure_GrainHasAReminder_UnregistersItWithOrleans()
    {
        ConcurrentQueue<string> calls = [];
        await using var application = await StartAsync(silo => silo.AddOutgoingGrainCallFilter(call =>
        {
            calls.Enqueue(call.MethodName);
            return call.Invoke();
        }));
        await application.RegisterAsync(Ann);

        await application.EraseAsync(Ann);

        Assert.Contains(nameof(IReminderService.UnregisterReminder), calls);
    }

    [Fact]
    public async Task Activation_AfterItsErasure_CannotWriteAndIsReplaced()
    {
        await using var application = await StartAsync();
        await application.RunAsync(Ann, grain => grain.CommitAsync(_ => grain.Box.Value = 7));

        await application.RunAsync(Ann, async grain =>
        {
            await grain.EraseGrainAsync();
            await CommitApplication.ThrowsAsync(((OnceGrain)grain).Archive.WriteStateAsync, "EraseGrainAsync");
            await CommitApplication.ThrowsAsync(((OnceGrain)grain).Archive.ClearStateAsync, "EraseGrainAsync");
        });

        var value = -1;
        await application.RunAsync(Ann, grain => Task.FromResult(value = grain.Box.Value));
        Assert.Equal(0, value);
        Assert.Empty(await FindAsync(application.Store, Ann));
    }

    [Fact]
    public async Task Erasure_OthersSubscribeToItsExplicitStream_KeepsTheirEventsAndSubscriptions()
    {
        await using var application = await StartAsync();
        await application.RunAsync(Ann, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all")));
        await application.RunAsync(Bob, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all")));
        await application.RunAsync(
            Bob, grain => grain.CommitAsync(commit => commit.Publish(StreamOf(grain, "news", "all"), new(1), Later)));
        await application.FailAsync("news", "all");
        var earlier = await FindAsync(application.Store, Ann);

        await application.EraseAsync(Ann, Discard());

        await RequireErasedAsync(application.Store, Ann, earlier);
        Assert.Equal((1, 1), (await application.CountAsync("delayed/*/*"), await application.CountAsync("failed/*/*")));
        await application.RunAsync(
            Bob, async grain => Assert.Single(await StreamOf(grain, "news", "all").GetAllSubscriptionHandles()));
    }

    [Fact]
    public async Task Erasure_GrainIsTheOnlySubscriberOfABroadcast_KeepsItsScheduledEvent()
    {
        await using var application = await StartAsync();
        await application.RunAsync(Ann, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all")));
        await application.RunAsync(
            Bob, grain => grain.CommitAsync(commit => commit.Publish(StreamOf(grain, "news", "all"), new(1), Later)));

        await application.EraseAsync(Ann, Discard());

        Assert.Equal(1, await application.CountAsync("delayed/*/*"));
    }

    [Fact]
    public async Task Erasure_ReaderHasLoadedItsBacklog_OnlyALaterEventIsHandled()
    {
        await using var application = await StartAsync();
        var stream = application.Commits.Streams.StreamOf(Ann, Own);
        var handled = Channel.CreateUnbounded<int>();
        var mayErase = new TaskCompletionSource();
        application.Commits.Scripts.Handler = async (grain, number, _) =>
        {
            await mayErase.Task;
            if (number == 1)
            {
                await grain.EraseGrainAsync(Discard());
            }

            handled.Writer.TryWrite(number);
        };
        foreach (var number in Enumerable.Range(0, 8))
        {
            await stream.OnNextAsync(new(number));
        }

        mayErase.SetResult();
        Assert.Equal((0, 1), (await NextAsync(), await NextAsync()));
        await stream.OnNextAsync(new(99));

        Assert.Equal(99, await NextAsync());

        Task<int> NextAsync() => handled.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang);
    }

    [Theory]
    [InlineData(Orders, Ann, false)]
    [InlineData(Own, Ann, true)]
    [InlineData("news", "all", false)]
    public async Task Erasure_DeliveriesWaitForTheGrain_NoneActivatesItAgain(string space, string key, bool isInHandler)
    {
        var sent = Channel.CreateUnbounded<Task>();
        await using var application = await StartAsync(silo => silo.AddOutgoingGrainCallFilter(call =>
        {
            var invocation = call.Invoke();
            if (OrleansInternals.FindBatch(call) is not null)
            {
                sent.Writer.TryWrite(invocation);
            }

            return invocation;
        }));
        var stream = application.Commits.Streams.StreamOf(key, space);
        var mayErase = new TaskCompletionSource();
        var erased = new TaskCompletionSource<IGrainContext>();
        application.Commits.Scripts.Handler = (grain, _, _) => EraseAsync(grain);
        var erasure = Task.CompletedTask;
        if (!isInHandler)
        {
            var isBusy = new TaskCompletionSource();

            // This class is not reentrant, so its deliveries wait.
            erasure = application.Commits.RunAsync<NamedStateGrain>(Ann, async grain =>
            {
                await SubscribeAsync(grain, StreamOf(grain, space, key));
                isBusy.SetResult();
                await EraseAsync(grain);
            });
            await isBusy.Task;
        }

        await Task.WhenAll(Enumerable.Range(0, 8).Select(number => stream.OnNextAsync(new(number))));
        await sent.Reader.WaitToReadAsync();
        mayErase.SetResult();
        await erasure;
        var activation = await erased.Task.WaitAsync(TestTimes.Hang);
        await activation.Deactivated;

        await application.Commits.Streams.UntilFilesAsync(queued: 0, failed: 0);
        while (sent.Reader.TryRead(out var call))
        {
            await Record.ExceptionAsync(() => call);
        }

        var grains = application.Commits.Silo.GetRequiredService<IGrainFactory>();
        var reference = (GrainReference)grains.GetGrain(activation.GrainId);
        Assert.Equal(0, await grains.GetGrain<IManagementGrain>(0).GetGrainActivationCount(reference));

        async Task EraseAsync(ICommitter grain)
        {
            await mayErase.Task;
            await grain.EraseGrainAsync(Discard());
            erased.TrySetResult(grain.GrainContext);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Erasure_HasLeftASharedStreamEarlier_PurgesThatRecordAndNoOther(bool followsAnother)
    {
        await using var application = await StartAsync();
        if (followsAnother)
        {
            await application.EraseAsync("another");
        }

        await application.RunAsync(Bob, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all")));
        await application.RunAsync(Ann, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all")));
        var earlier = await FindAsync(application.Store, Ann);
        await application.RunAsync(
            Ann, async grain => await (await StreamOf(grain, "news", "all").GetAllSubscriptionHandles())[0].UnsubscribeAsync());
        await application.RunAsync(Bob, grain => SubscribeAsync(grain, StreamOf(grain, "sports", "all")));
        var before = await application.Store.RevisionAsync();
        await application.RunAsync("carl", grain => SubscribeAsync(grain, StreamOf(grain, "sports", "all")));

        await application.EraseAsync(Ann);

        await RequireErasedAsync(application.Store, Ann, earlier);
        Assert.Equal(2, await application.Store.WalkAsync("/grain/**", DoozerRead.At(before)).CountAsync(IsRecord));

        static bool IsRecord(DoozerEntry file) => file.Path.Contains("%2Fall/", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Withdrawal_ItsSubscriptionSurvives_LosesNoEvent()
    {
        var time = new FakeTimeProvider();
        await using var application = await StartAsync(silo => silo.Services.AddKeyedSingleton(Provider, new Withdrawals(time)));
        var handled = Channel.CreateUnbounded<int>();
        application.Commits.Scripts.Handler = (_, number, _) => handled.Writer.WriteAsync(number).AsTask();
        await application.RunAsync(Ann, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all")));
        await application.RunAsync(Bob, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all")));
        var stream = application.Commits.Streams.StreamOf("all", "news");
        var search = new ProviderSearch(application.Commits.Silo, StreamRegistration.GetStores(application.Commits.Silo)[0]);
        await search.WithdrawAsync([$"{(await search.GetSubscriptionsAsync(stream.StreamId))[0].SubscriptionId.Guid}"], default);

        await stream.OnNextAsync(new(7));
        await handled.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang);
        time.Advance(Withdrawals.Pause);

        await application.Commits.Streams.UntilFilesAsync(queued: 0, failed: 0);
        Assert.Equal(1, handled.Reader.Count);
    }

    [Fact]
    public async Task Search_TheRecordsHaveALargeHistory_SuspectsAllInsteadOfReadingIt()
    {
        await using var application = await StartAsync();
        await application.RunAsync(Bob, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all")));
        var record = await application.Store.WalkAsync("/grain/*/PubSubStore/*all/*").SingleAsync();
        for (var count = 0; count < 12; count++)
        {
            await application.Store.SetAsync(record.Path, $"\"{new string('x', 500_000)}\"", Revision.Clobber);
        }

        var search = new ProviderSearch(application.Commits.Silo, StreamRegistration.GetStores(application.Commits.Silo)[0]);
        var found = await search.FindRecordsAsync(GrainId.Create("customer", Ann), default);

        Assert.Equal(["/grain/shop/PubSubStore"], found.Earlier);
    }

    [Fact]
    public async Task Search_RecordsAreVersioned_SuspectsTheHistoryOfAll()
    {
        await using var application = await StartAsync();
        var versions = new VersionList([new("/grain")]);
        await application.Store.SetAsync(ControlPaths.VersionedDirectories, versions.Encode(), Revision.Clobber);
        await application.RunAsync(Bob, grain => SubscribeAsync(grain, StreamOf(grain, "news", "all")));
        var search = new ProviderSearch(application.Commits.Silo, StreamRegistration.GetStores(application.Commits.Silo)[0]);

        var found = await search.FindRecordsAsync(GrainId.Create("customer", Ann), default);

        Assert.Equal(["/grain/shop/PubSubStore"], found.Earlier);
    }

    [Fact]
    public async Task Erasure_StreamIsListed_DiscardsItsEventsAndTheSubscriptionsOfOthers()
    {
        await using var application = await StartAsync();
        await application.RunAsync(Bob, grain => SubscribeAsync(grain, StreamOf(grain, "audit", $"of-{Ann}")));
        await application.FailAsync("audit", $"of-{Ann}");
        var earlier = await FindAsync(application.Store, Ann);

        await application.RunAsync(
            Ann, grain => grain.EraseGrainAsync(Discard().AddStream(StreamOf(grain, "audit", $"of-{Ann}"))));

        await RequireErasedAsync(application.Store, Ann, earlier);
    }

    [Theory]
    [InlineData(Own)]
    [InlineData(Orders)]
    public async Task Erasure_InTheGrainsOwnHandler_ErasesThatEventToo(string space)
    {
        await using var application = await StartAsync();
        await application.RegisterAsync(Ann);
        if (space == Orders)
        {
            await application.RunAsync(Ann, grain => SubscribeAsync(grain, StreamOf(grain, Orders)));
        }

        var outcome = new TaskCompletionSource<Task>();
        application.Commits.Scripts.Handler = (grain, _, _) =>
        {
            var erasure = EraseAndCheckAsync(grain);
            outcome.TrySetResult(erasure);
            return erasure;
        };

        await application.Commits.Streams.StreamOf(Ann, space).OnNextAsync(new(1));

        await outcome.Task.Unwrap().WaitAsync(TestTimes.Hang);

        async Task EraseAndCheckAsync(ICommitter grain)
        {
            var earlier = await FindAsync(application.Store, Ann);
            await grain.EraseGrainAsync(new() { DiscardEvents = space == Orders });
            await RequireErasedAsync(application.Store, Ann, earlier);
        }
    }

    [Theory]
    [InlineData("store")]
    [InlineData("cluster")]
    public async Task Erasure_ProviderHasItsOwnPlace_ErasesItsDeliveredAndFailedEvents(string place)
    {
        await using var far =
            await TestCluster.StartAsync(1, options => options.ConfigureNode = (_, node) => node.Stores.Add("second"));
        await using var application = await StartAsync(
            silo => _ = place == "store"
                ? silo.AddDoozerStreams("own", streams => streams.Store = "second")
                : silo.AddDoozerStreams("own", far.ConnectionString),
            configure: options => options.ConfigureNode = (_, node) => node.Stores.Add("second"));
        var store = application.Commits.Silo.GetRequiredKeyedService<StreamStore>("own").Client;
        var start = await store.RevisionAsync();
        await application.RunAsync(Ann, grain => StreamOf(grain, Own, provider: "own").OnNextAsync(new(1)));
        var delivered = await store.WaitAsync("/orleans-stream/shop/own/?/*", start.Next);
        await application.RunAsync(Ann, grain => StreamOf(grain, Own, provider: "own").OnNextAsync(new(-1)));
        await store.WaitAsync("/orleans-stream/shop/own/failed/?/*", start.Next).WaitAsync(TestTimes.Hang);
        var earlier = await FindAsync(store, Ann);

        await application.EraseAsync(Ann, Discard());

        await RequireErasedAsync(store, Ann, [.. earlier, new(delivered.Path, delivered.Value, delivered.Revision)]);
    }

    [Fact]
    public async Task Erasure_OnARoutingSilo_LeavesNothing()
    {
        await using var application = await StartAsync();
        var routing = (await application.Commits.Streams.Cluster.AddRoutingSiloAsync()).SiloAddress;
        var key = "";
        var isRouting = false;
        await Wait.UntilAsync(PlaceAsync, "the new silo gets grains");
        await application.RegisterWithEventsAsync(key);
        var earlier = await FindAsync(application.Store, key);

        await application.EraseAsync(key, Discard());

        await RequireErasedAsync(application.Store, key, earlier);

        async Task<bool> PlaceAsync()
        {
            key = CommitApplication.NewKey();
            RequestContext.Set(IPlacementDirector.PlacementHintKey, routing);
            await application.RunAsync(
                key, grain => Task.FromResult(isRouting = routing.Equals(grain.GrainContext.Address.SiloAddress)));
            return isRouting;
        }
    }

    [Fact]
    public async Task Erasure_StoreIsFull_LeavesNothing()
    {
        await using var application =
            await StartAsync(configure: options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = 1 << 20);
        await application.RegisterWithEventsAsync(Ann);
        var earlier = await FindAsync(application.Store, Ann);
        foreach (var size in new[] { 100_000, 5000, 100 })
        {
            var refusal = await Assert.ThrowsAsync<DoozerException>(() => FillAsync(size));
            Assert.True(refusal.IsFull);
        }

        await application.EraseAsync(Ann, Discard());

        await RequireErasedAsync(application.Store, Ann, earlier);

        async Task FillAsync(int size)
        {
            for (var index = 0; index < 1000; index++)
            {
                await application.Store.CreateAsync($"/filler/{size}-{index}", new byte[size]);
            }
        }
    }

    [Fact]
    public async Task InactiveGrain_StateCannotBeRead_IsErasedByAnother()
    {
        await using var application = await StartAsync();
        await application.RegisterWithEventsAsync(Ann);
        var earlier = await FindAsync(application.Store, Ann);
        IGrainContext activation = null!;
        await application.RunAsync(Ann, grain => Task.FromResult(activation = grain.GrainContext));
        await CommitApplication.ThrowsAsync(EraseAsync, "active");
        Assert.Equal(earlier.Count, (await FindAsync(application.Store, Ann)).Count);
        activation.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "The test needs an inactive grain."));
        await activation.Deactivated;
        var state = earlier.Single(file => file.Path.StartsWith("/grain/shop/Default/", StringComparison.Ordinal));
        await application.Store.SetAsync(state.Path, "{ damaged", state.Revision);

        await EraseAsync();

        await RequireErasedAsync(application.Store, Ann, earlier);

        Task EraseAsync() => application.RunAsync(Bob, grain => grain.EraseInactiveGrainAsync(activation.GrainId, Discard()));
    }

    [Fact]
    public async Task Erasure_EachOfItsWritesFailsOnce_IsCompletedByARepetition()
    {
        await using var application = await StartObservedAsync();
        var hasFailed = true;
        var step = 0;
        while (hasFailed)
        {
            step++;
            var key = CommitApplication.NewKey();
            await application.RegisterWithEventsAsync(key);
            var earlier = await FindAsync(application.Store, key);
            var remaining = step;
            application.Client.BeforeCommit = () =>
                Interlocked.Decrement(ref remaining) == 0
                    ? throw new DoozerUnavailableException("the request was lost")
                    : Task.CompletedTask;

            hasFailed = await Record.ExceptionAsync(() => application.EraseAsync(key, Discard())) is not null;
            if (hasFailed)
            {
                await application.EraseAsync(key, Discard());
            }

            Assert.Equal(remaining <= 0, hasFailed);
            await RequireErasedAsync(application.Store, key, earlier);
        }

        Assert.InRange(step, 10, 40);
    }

    /// <param name="glob">The beginning of the glob after whose read the batch moves.</param>
    [Theory]
    [InlineData("delayed/")]
    [InlineData("?/")]
    [InlineData("blocked/")]
    public async Task Search_BatchMovesToItsQueueMeanwhile_StillFindsIt(string glob)
    {
        await using var application = await StartObservedAsync();
        await application.RunAsync(
            Ann, grain => grain.CommitAsync(commit => commit.Publish(StreamOf(grain, Own), new(-1), Later)));
        var scheduled = await application.Store.WalkAsync($"{StreamApplication.Root}/delayed/*/*").ToListAsync();
        var move = DelayedBatches.PlanMoves(scheduled, DateTimeOffset.MaxValue).Single();
        application.Client.AfterPage = (read, _) => read.StartsWith($"{StreamApplication.Root}/{glob}", StringComparison.Ordinal)
            ? application.Store.CommitAsync(move)
            : Task.CompletedTask;

        await CommitApplication.ThrowsAsync(() => application.EraseAsync(Ann), nameof(GrainErasureOptions.DiscardEvents));

        Assert.Single(await application.Store.WalkAsync("/grain/shop/Default/*/*").ToListAsync());
    }

    [Fact]
    public async Task Erasures_OthersHaveScheduledEvents_DoNotEachReadThem()
    {
        const int Others = 3000;
        const int Erased = 24;
        await using var application = await StartObservedAsync();
        var directory = DelayedBatches.DirectoryOf(StreamApplication.Root, 0, DateTimeOffset.UtcNow + Later);
        var batches =
            Enumerable.Range(0, Others).Select(number => BatchFile.Write(Batches.Stream(number), [1], null, Batches.Serializer));
        var appends = batches.Select(batch => new DoozerWrite(WriteKind.Append, directory, batch));
        foreach (var writes in appends.Chunk(DoozerTransaction.MaxParts))
        {
            await application.Store.CommitAsync(new([], writes, []));
        }

        var read = 0;
        application.Client.AfterPage = (_, page) => Task.FromResult(Interlocked.Add(ref read, page.Entries.Length));

        await Parallel.ForAsync(0, Erased, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (number, _) =>
        {
            await application.RegisterAsync($"{Ann}-{number}");
            await application.EraseAsync($"{Ann}-{number}");
        });

        Assert.InRange(read, Others, 3 * Others);
        Assert.Equal(Others, await application.CountAsync("delayed/*/*"));
        Assert.Empty(await FindAsync(application.Store, Ann));
    }
}
