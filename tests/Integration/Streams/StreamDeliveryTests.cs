using System.Runtime.CompilerServices;
using Orleans.Doozer.Integration.Tests;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using Orleans.Streams.Filtering;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Subscribers that are late, slow or failing, in real silos.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamDeliveryTests
{
    [Fact]
    public async Task NewSubscriber_KeepsItsTurn_MissesNothingAndDelaysNoOtherStream()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var racing = KeysInOneQueue(Explicit, "racing", 4);
        var others = KeysInOneQueue(Implicit, "other", 8);
        await application.PublishAsync(racing, [-1], Explicit);
        await application.UntilFilesAsync(queued: 0);

        var calls = Task.WhenAll(racing.Select(key => application.Grain(key).SubscribeAndPublishAsync(0)));
        await Wait.UntilAsync(() => application.Inbox.Published.Count == racing.Length, "the subscribers have published");
        await Task.WhenAll(others.Select(key => application.StreamOf(key).OnNextAsync(new(0) { Body = new byte[300_000] })));
        await application.UntilFilesAsync(queued: racing.Length);
        application.Inbox.Gate.SetResult();
        await calls;

        await application.ExpectAsync([.. racing, .. others], [0]);
    }

    [Theory]
    [InlineData("a/b *", 1, false)]
    [InlineData("\u00e9", 300, false)]
    [InlineData("n", 20, false)]
    [InlineData("n", 300, false)]
    [InlineData("", 0, false)]
    [InlineData("n", 1, true)]
    public async Task FirstSubscription_OfANamespaceThatWasJustRead_GetsTheNextEvent(string part, int repeats, bool isInMemory)
    {
        await using var application = new StreamApplication
        {
            AddToSilo = silo => (isInMemory ? silo.AddMemoryGrainStorage(Provider) : silo).AddDoozerStreams(Provider),
        };
        await application.StartAsync();
        var stream = application.StreamOf(new('k', 300), string.Concat(Enumerable.Repeat(part, repeats)));
        await stream.OnNextAsync(new(0));
        await application.UntilFilesAsync(queued: 0);

        await stream.SubscribeAsync(application.Inbox.ObserverOf("first"));
        await stream.OnNextAsync(new(1));

        await application.UntilFilesAsync(queued: 0);
        Assert.Equal(1, Assert.Single(application.Inbox.Deliveries).Number);
    }

    [Fact]
    public async Task Subscriber_UnsubscribesWhileItFails_ReleasesItsEventsAndTheOtherGetsAll()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        application.Inbox.Work = (key, _) => key == "leaves" ? throw new InvalidOperationException("a bug") : Task.CompletedTask;
        await application.Grain("leaves").SubscribeAsync();
        await application.StreamOf("leaves", Explicit).SubscribeAsync(application.Inbox.ObserverOf("stays"));
        await application.PublishAsync(["leaves"], [0, 1, 2], Explicit);
        await application.Inbox.ExpectAsync("stays", 0, 1, 2);
        await application.UntilFilesAsync(queued: 3);

        await application.Grain("leaves").UnsubscribeAsync();

        await application.UntilFilesAsync(queued: 0);
    }

    [Fact]
    public async Task Client_HasLeftWithoutUnsubscribing_LosesItsSubscriptionAndFailsNoBatch()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var departed = await application.Cluster.AddRoutingSiloAsync();
        await application.StreamOf("room", Explicit, departed.ServiceProvider)
            .SubscribeAsync(application.Inbox.ObserverOf("left"));
        await departed.StopSiloAsync(stopGracefully: true);

        await application.PublishAsync(["room"], [0, 1], Explicit);

        await application.UntilFilesAsync(queued: 0);
        Assert.Empty(await application.ListSubscriptionRecordsAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Event_HasAnotherTypeThanItsSubscription_FailsUnlessThatTypeIsIgnored(bool isIgnored)
    {
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(
                Provider, streams => streams.IgnoredEventTypes.Add(isIgnored ? typeof(IConvertible) : typeof(Uri))),
        };
        await application.StartAsync();

        await application.Cluster.GetService<IClusterClient>(0).GetStreamProvider(Provider).GetStream<string>(Implicit, "key")
            .OnNextAsync("text");
        await application.PublishAsync(["key"], [0]);

        await application.Inbox.ExpectAsync("key", 0);
        await application.UntilFilesAsync(queued: 0, failed: isIgnored ? 0 : 1);
        Assert.All(await application.ReadReasonsAsync(), record => Assert.Contains("System.String", record.ToString()));
    }

    [Fact]
    public async Task Event_IsNull_IsRejectedWithItsWholeBatch()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();

        await Assert.ThrowsAsync<ArgumentException>(() => application.StreamOf("key").OnNextAsync(null!));
        await Assert.ThrowsAsync<ArgumentException>(() => application.StreamOf("key").OnNextBatchAsync([new(0), null!]));

        await application.PublishAsync(["key"], [1]);
        await application.Inbox.ExpectAsync("key", 1);
    }

    [Fact]
    public async Task ClientSubscription_TakesAnotherType_FailsTheBatchAlthoughAGrainHasHandledIt()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        await application.Cluster.ClusterClient.GetStreamProvider(Provider).GetStream<string>(Implicit, "key")
            .SubscribeAsync((_, _) => Task.CompletedTask);

        await application.StreamOf("key", Implicit, application.Cluster.Node(0).Services).OnNextAsync(new(0));

        await application.Inbox.ExpectAsync("key", 0);
        Assert.Equal("Rejected", (await application.UntilFailureAsync()).Cause);
    }

    [Fact]
    public async Task Subscription_IsNotResumed_FailsItsBatchUnlessTheGrainHasSubscribedAgain()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var grain = application.Grain("forgetful");
        application.Inbox.Resumes = false;
        await grain.SubscribeAsync();
        await grain.DeactivateAsync();

        await application.PublishAsync(["forgetful"], [0], Explicit);
        var failure = await application.UntilFailureAsync();
        await grain.SubscribeAsync();
        await application.PublishAsync(["forgetful"], [1], Explicit);

        Assert.Equal(("NoHandler", $"{grain.GetGrainId()}"), (failure.Cause, failure.Subscriber));
        await application.Inbox.ExpectAsync("forgetful", 1);
        await application.UntilFilesAsync(queued: 0, failed: 1);
    }

    [Fact]
    public async Task ImplicitSubscriber_HasNoHandler_FailsItsBatchUnlessItHasUnsubscribed()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();

        await application.PublishAsync(["declines"], [0, 1, 2], Declined);
        await application.PublishAsync(["never"], [0], Declined);

        var failure = await application.UntilFailureAsync();
        Assert.Equal(("NoHandler", "decliningsubscriber/never"), (failure.Cause, failure.Subscriber));
        Assert.Contains(nameof(StreamPubSubType.ExplicitGrainBasedOnly), failure.Reason);
    }

    [Fact]
    public async Task Key_DoesNotFitAnImplicitSubscriber_FailsOnlyItsOwnBatchForThatSubscriber()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var mistyped = KeysInOneQueue(Guids, "no-guid", 1);
        string[] others = [.. KeysInOneQueue(Implicit, "other", 4), ""];
        await application.StreamOf(mistyped[0], Guids).SubscribeAsync(application.Inbox.ObserverOf("client"));
        await application.StreamOf("", Explicit).SubscribeAsync(application.Inbox.ObserverOf(""));

        await application.PublishAsync(mistyped, [0], Guids);
        await application.PublishAsync(others[..^1], [0]);
        await application.PublishAsync([""], [0], Explicit);

        await application.ExpectAsync([.. others, "client"], [0]);
        Assert.Equal("Rejected", (await application.UntilFailureAsync()).Cause);
    }

    [Fact]
    public async Task Handler_OutlastsTheTimeoutOfItsCall_RunsOnce()
    {
        var timeouts = 0;
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider).AddOutgoingGrainCallFilter(context =>
                OrleansInternals.FindBatch(context) is null ? context.Invoke() : TimeOutAsync(context)),
        };
        await application.StartAsync();
        application.Inbox.Work = (_, _) => application.Inbox.Gate.Task;

        // The fourth call follows three pauses, so the handler counts as slow.
        await application.PublishAsync(["slow"], [0]);
        await Wait.UntilAsync(() => Volatile.Read(ref timeouts) >= 4, "the calls have timed out");
        application.Inbox.Gate.SetResult();

        await application.UntilFilesAsync(queued: 0);
        Assert.Single(application.Inbox.Deliveries);

        Task TimeOutAsync(IOutgoingGrainCallContext context)
        {
            var call = context.Invoke();
            return Interlocked.Increment(ref timeouts) < 4 ? Task.FromException(new TimeoutException()) : call;
        }
    }

    [Fact]
    public async Task Readers_StopWhileCallsHangOrFail_DoNotWaitForThem()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var calls = 0;
        application.Inbox.Work = (key, _) =>
        {
            Interlocked.Increment(ref calls);
            return key == "hangs" ? application.Inbox.Gate.Task : throw new InvalidOperationException("a bug");
        };
        await application.PublishAsync(["hangs", "throws"], [0]);
        await Wait.UntilAsync(() => Volatile.Read(ref calls) >= 3, "the subscribers were called");

        await application.Cluster.ClusterClient.GetGrain<IManagementGrain>(0)
            .SendControlCommandToProvider<PersistentStreamProvider>(
                Provider, (int)PersistentStreamProviderCommand.StopAgents, null)
            .WaitAsync(TestTimes.Hang / 2);

        await application.UntilFilesAsync(queued: 2);
    }

    [Fact]
    public async Task Filter_RejectsEventsByASubscriptionsData_DeliversTheOthersAndFailsNone()
    {
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider).AddStreamFilter<NumberFilter>(Provider),
        };
        await application.StartAsync();
        await application.StreamOf("key", Explicit).SubscribeAsync(application.Inbox.ObserverOf("one"), token: null, "1");
        await application.StreamOf("key", Explicit)
            .SubscribeAsync(application.Inbox.ObserverOf("two"), StreamSubscriptionStartPosition.Latest, "2");

        await application.PublishAsync(["key"], [0, 1, 2], Explicit);

        await application.UntilFilesAsync(queued: 0);
        await application.Inbox.ExpectAsync("one", 1);
        await application.Inbox.ExpectAsync("two", 2);
    }

    [Fact]
    public async Task Subscription_WithAToken_ThrowsAndResumesWithoutOne()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var grain = application.Grain("saver");

        await Assert.ThrowsAnyAsync<ArgumentException>(() => grain.SubscribeAtAsync(1));
        await Assert.ThrowsAsync<ArgumentException>(
            () => application.StreamOf("saver").OnNextAsync(new(0), new EventSequenceTokenV2(1)));

        await grain.SubscribeAsync();
        for (var turn = 0; turn < 3; turn++)
        {
            await application.PublishAsync(["saver"], Enumerable.Range(5 * turn, 5), Explicit);
            await application.Inbox.ExpectAsync("saver", Enumerable.Range(0, 5 * (turn + 1)));
            await grain.DeactivateAsync();
        }
    }

    [Fact]
    public async Task Subscribers_ThrowOrCannotDecode_AreRetriedInOrderOrTheirBatchesAreKeptAsFailed()
    {
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider, streams => streams.MaxAttempts = 3),
            AttemptTime = TimeSpan.FromMilliseconds(200),
        };
        await application.StartAsync();
        var inbox = application.Inbox;
        var keys = KeysInOneQueue(Implicit, "key", 11);
        var (transient, poisoned, undecodable) = (keys[0], keys[1], keys[2]);
        inbox.Work = (key, number) =>
        {
            var fails = key == poisoned || (key == transient && !inbox.Errors.Contains(key));
            return fails && number == 0 ? throw new InvalidOperationException("the subscriber fails") : Task.CompletedTask;
        };

        await application.StreamOf(undecodable).OnNextAsync(new Undecodable());
        await application.Store.Transaction().Append($"{Root}/0", "junk"u8.ToArray()).CommitAsync();
        await application.PublishAsync(keys, Enumerable.Range(0, 6));

        await application.ExpectAsync([.. keys.Except([poisoned])], Enumerable.Range(0, 6));
        await inbox.ExpectAsync(poisoned, 1, 2, 3, 4, 5);
        await application.UntilFilesAsync(queued: 0, failed: 3);
        var failed = await application.Store.WalkAsync($"{Root}/failed/0/*").ToListAsync();
        Assert.Equal("junk", failed[1].Text);
        await application.Log.UntilAsync(line => line.Contains(poisoned) && line.Contains(failed[2].Path));
        var record = (await application.ReadReasonsAsync())[2];
        var failure = record.GetProperty("failures")[0];
        Assert.Equal((poisoned, 3), (record.GetProperty("key").GetString(), failure.GetProperty("attempts").GetInt32()));
        Assert.InRange(record.GetProperty("published").GetDateTimeOffset(), DateTimeOffset.UnixEpoch, failed[2].Time!.Value);
        Assert.EndsWith($"/{poisoned}", failure.GetProperty("subscriber").GetString());
        Assert.Contains("the subscriber fails", failure.GetProperty("reason").GetString());

        inbox.Work = (_, _) => Task.CompletedTask;
        await application.Store.Transaction()
            .Delete(failed[2].Path).Set(failed[2].Path.Replace("/failed", ""), failed[2].Value).CommitAsync();
        await inbox.ExpectAsync(poisoned, 1, 2, 3, 4, 5, 0);
        await Wait.UntilAsync(async () => (await application.ReadReasonsAsync()).Count == 2, "the batch's record is deleted");
    }

    [Theory]
    [InlineData(Implicit)]
    [InlineData(Explicit)]
    public async Task Subscriber_CallsAClientThatHasLeft_KeepsItsSubscriptionAndItsBatch(string space)
    {
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider, streams => streams.MaxAttempts = 2),
            AttemptTime = TimeSpan.FromMilliseconds(200),
        };
        await application.StartAsync();
        if (space == Explicit)
        {
            await application.Grain("notifier").SubscribeAsync();
        }

        // The exception has no public constructor.
        var departed = (Exception)RuntimeHelpers.GetUninitializedObject(typeof(ClientNotAvailableException));
        application.Inbox.Work = (_, number) => number == 1 ? Task.FromException(departed) : Task.CompletedTask;
        await application.PublishAsync(["notifier"], [0], space);
        await application.UntilFilesAsync(queued: 0);

        await application.PublishAsync(["notifier"], [1, 2], space);

        await application.Inbox.ExpectAsync("notifier", 0, 2);
        await application.UntilFilesAsync(queued: 0, failed: 1);
    }

    [Fact]
    public async Task Subscriber_CallsAClientThatHasLeftWhileItActivates_GetsItsEventsLater()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var departed = (Exception)RuntimeHelpers.GetUninitializedObject(typeof(ClientNotAvailableException));
        var activations = 0;
        application.Inbox.Activate = () =>
            Interlocked.Increment(ref activations) == 1 ? Task.FromException(departed) : Task.CompletedTask;

        await application.PublishAsync(["notifier"], [0, 1]);

        await application.Inbox.ExpectAsync("notifier", 0, 1);
        Assert.Equal(2, activations);
    }

    [Fact]
    public async Task Subscriber_HangsWithMoreThanTheCacheHolds_DelaysNoOtherStreamOfItsQueue()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var hung = KeysInOneQueue(Implicit, "hung", 1);
        var others = KeysInOneQueue(Implicit, "other", 16);
        application.Inbox.Work = (key, _) => key == hung[0] ? application.Inbox.Gate.Task : Task.CompletedTask;

        for (var number = 0; number < 12; number++)
        {
            await application.StreamOf(hung[0]).OnNextAsync(new(number) { Body = new byte[500_000] });
        }

        await application.PublishAsync(others, Enumerable.Range(0, 300));

        await application.ExpectAsync(others, Enumerable.Range(0, 300));
        await application.UntilFilesAsync(queued: 12);
        application.Inbox.Gate.SetResult();
        await application.ExpectAsync(hung, Enumerable.Range(0, 12));
    }

    [Fact]
    public async Task Silo_RestartsWithABacklog_DeliversTheRestWithTheSameTokens()
    {
        await using var application = new StreamApplication
        {
            AttemptTime = TimeSpan.FromMilliseconds(200),
            AddToSilo = silo => silo.AddDoozerStreams(Provider, streams => streams.MaxAttempts = int.MaxValue),
            Configure = options => options.OnDisk = true,
        };
        await application.StartAsync();
        string[] keys = ["a", "b", "c", "d"];
        application.Inbox.Work = (_, number) => number < 5 ? Task.CompletedTask : throw new InvalidOperationException("not yet");
        await application.PublishAsync(keys, Enumerable.Range(0, 20));
        await application.UntilFilesAsync(queued: 60);
        var revisions = await application.Store.WalkAsync($"{Root}/*/*").Select(file => file.Revision.Value).ToListAsync();

        await application.Cluster.StopNodeAsync(0);
        application.Inbox.Work = (_, _) => Task.CompletedTask;
        await application.Cluster.StartNodeAsync(0);

        await application.ExpectAsync(keys, Enumerable.Range(0, 20));
        var late = application.Inbox.Deliveries.Where(each => each.Number >= 5).Select(each => each.Token.SequenceNumber);
        Assert.Equal(revisions.Order(), late.Distinct().Order());
    }

    [Fact]
    public async Task Store_LosesItsMajority_RejectsEventsAndThenDeliversAllAcknowledgedOnes()
    {
        await using var store = await (await TestCluster.WithElections.Value).CreateStoreAsync();
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider, store.ConnectionString),
            AddToClient = client => client.AddDoozerStreams(Provider, store.ConnectionString),
            Configure = options => options.ConfigureDoozerClient = client => client.RequestTimeout = TimeSpan.FromSeconds(3),
        };
        await application.StartAsync();
        string[] keys = ["a", "b", "c", "d"];
        application.Inbox.Work = (_, _) => application.Inbox.Gate.Task;
        await RepeatAsync(() => application.PublishAsync(keys, [0, 1, 2]));

        store.LoseQuorum();
        application.Inbox.Gate.SetResult();
        await Assert.ThrowsAnyAsync<DoozerException>(() => application.PublishAsync(["unacknowledged"], [0]));
        await application.Log.UntilAsync(line => line.Contains($"{Root}/"));
        await store.HealAsync();
        await RepeatAsync(() => application.PublishAsync(keys, [3, 4]));

        await application.ExpectAsync(keys, Enumerable.Range(0, 5));
        await Wait.UntilAsync(async () => !await store.Client.WalkAsync($"{Root}/*/*").AnyAsync(), "all files are deleted");

        // A busy machine can exceed the short timeout. Repeated events do not change the first deliveries.
        static Task RepeatAsync(Func<Task> publish) =>
            Wait.UntilAsync(async () => await Record.ExceptionAsync(publish) is null, "the events are acknowledged");
    }

    private sealed class NumberFilter : IStreamFilter
    {
        public bool ShouldDeliver(StreamId streamId, object item, string? filterData) =>
            $"{((Numbered)item).Number}" == filterData;
    }
}
