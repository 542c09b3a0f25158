using System.Runtime.CompilerServices;
using Orleans.Doozer.Integration.Tests;
using Orleans.Providers.Streams.Common;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Subscribers that are late, slow or failing, with Orleans' real agent.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamDeliveryTests
{
    [Fact]
    public async Task Subscriber_HandshakeWaitsUntilItsEventIsDeleted_MissesNothingAndNeitherDoOtherStreams()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var racing = KeysInOneQueue(Explicit, "racing", 4);
        var others = KeysInOneQueue(Implicit, "other", 8);

        // These events precede the subscribers. They make the agent know the streams.
        await application.PublishAsync(racing, [-1], Explicit);
        await application.PublishAsync(others, [0]);
        await application.UntilFilesAsync(queued: 0);
        var calls = Task.WhenAll(racing.Select(key => application.Grain(key).SubscribeAndPublishAsync(0)));
        await Wait.UntilAsync(() => application.Inbox.Published.Count == racing.Length, "the subscribers have published");
        await application.UntilFilesAsync(queued: 0);
        application.Inbox.Gate.SetResult();
        await calls;
        await Task.WhenAll(
            application.PublishAsync(racing, Enumerable.Range(1, 50), Explicit),
            application.PublishAsync(others, Enumerable.Range(1, 50)));

        await application.ExpectAsync([.. racing, .. others], Enumerable.Range(0, 51));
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

        inbox.Work = (_, _) => Task.CompletedTask;
        await application.Store.Transaction()
            .Delete(failed[2].Path).Set(failed[2].Path.Replace("/failed", ""), failed[2].Value).CommitAsync();
        await inbox.ExpectAsync(poisoned, 1, 2, 3, 4, 5, 0);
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
    public async Task Subscriber_Hangs_DelaysNoOtherStreamOfItsQueueAndKeepsOnlyItsFile()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var hung = KeysInOneQueue(Implicit, "hung", 1);
        var others = KeysInOneQueue(Implicit, "other", 16);
        application.Inbox.Work = (key, _) => key == hung[0] ? application.Inbox.Gate.Task : Task.CompletedTask;

        await application.PublishAsync(hung, [0]);
        await application.PublishAsync(others, Enumerable.Range(0, 300));

        await application.ExpectAsync(others, Enumerable.Range(0, 300));
        await application.UntilFilesAsync(queued: 1);
        application.Inbox.Gate.SetResult();
        await application.ExpectAsync(hung, [0]);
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
        await Wait.UntilAsync(async () => !(await store.Client.StatAsync(Root)).Exists, "all files are deleted");

        // A busy machine can exceed the short timeout. Repeated events do not change the first deliveries.
        static Task RepeatAsync(Func<Task> publish) =>
            Wait.UntilAsync(async () => await Record.ExceptionAsync(publish) is null, "the events are acknowledged");
    }
}
