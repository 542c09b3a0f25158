using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Storage;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>A backlog of one stream, whose batches share calls. That must change nothing for the application.</summary>
public sealed class FollowerTests
{
    private const int Events = 200;
    private const string Key = "busy";

    private readonly ConcurrentQueue<int> _runs = [];

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    public async Task Backlog_HandlersWaitThrowAndReject_SharesCallsAndTreatsEachBatchAsAlone(int seed, int nodes)
    {
        var counter = new CallCounter();
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddOutgoingGrainCallFilter(counter).AddDoozerStreams(Provider),
        };
        await application.StartAsync(nodes);
        int[] odd = [.. Enumerable.Range(10, Events - 10)];
        new Random(seed).Shuffle(odd);
        int[] throwing = odd[..2];
        int[] throwingLater = odd[2..4];
        int[] rejected = odd[4..8];
        int[] waiting = odd[8..16];
        await application.Grain(Key).SubscribeAsync();

        await DrainAsync(application, application.StreamOf(Key, Explicit), async number =>
        {
            if (waiting.Contains(number) || throwingLater.Contains(number))
            {
                await Task.Yield();
            }

            if (rejected.Contains(number))
            {
                throw new EventRejectedException("never");
            }

            if (throwing.Concat(throwingLater).Contains(number) && _runs.Count(run => run == number) == 1)
            {
                throw new InvalidOperationException("once");
            }
        });

        await application.UntilFilesAsync(queued: 0, failed: rejected.Length);
        Assert.Equal(Enumerable.Range(0, Events).Concat(throwing).Concat(throwingLater).Order(), _runs);
        var failed = await application.Store.WalkAsync($"{Root}/failed/*/*").ToListAsync();
        var serializer = application.Cluster.ClusterClient.ServiceProvider.GetRequiredService<Serialization.Serializer>();
        var kept = failed.Select(file => DoozerStreamBatch.Parse(file, serializer).GetEvents<Numbered>().Single().Item1.Number);
        Assert.Equal(rejected.Order(), kept);
        Assert.Distinct(application.Inbox.Deliveries.Select(each => each.Token.SequenceNumber));
        Assert.InRange(counter.Calls.Count, 1, Events - 1);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Backlog_OneHandlerHangs_OnlyItsBatchBlocksTheStreamAndNoneRepeats(int nodes)
    {
        const int Hanging = 150;
        var release = new TaskCompletionSource();
        await using var application = new StreamApplication();
        await application.StartAsync(nodes);
        try
        {
            await DrainAsync(
                application, application.StreamOf(Key), number => number == Hanging ? release.Task : Task.CompletedTask);

            await application.UntilFilesAsync(queued: Events - Hanging);
            await Wait.UntilAsync(
                async () => await application.Store.WalkAsync($"{Root}/blocked/**").AnyAsync(
                    record => record.Text.Contains($":{Hanging},", StringComparison.Ordinal)),
                "the record has the hanging event");
        }
        finally
        {
            release.SetResult();
        }

        await application.UntilFilesAsync(queued: 0);
        Assert.Equal(Enumerable.Range(0, Events), _runs);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Backlog_HandlerEndsItsActivation_NextCallReachesANewOne(bool hasConflict)
    {
        int[] last = [60, 121, 182];
        IGrainContextAccessor accessor = null!;
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider).AddStartupTask((services, _) =>
            {
                accessor = services.GetRequiredService<IGrainContextAccessor>();
                return Task.CompletedTask;
            }),
        };
        await application.StartAsync();
        var ended = new ConcurrentQueue<ActivationId>();
        var lateRuns = 0;

        await DrainAsync(application, application.StreamOf(Key), number =>
        {
            var activation = accessor.GrainContext;
            lateRuns += ended.Count(id => id == activation.ActivationId);
            if (!last.Contains(number) || _runs.Count(run => run == number) > 1)
            {
                return Task.CompletedTask;
            }

            ended.Enqueue(activation.ActivationId);
            if (hasConflict)
            {
                throw new InconsistentStateException("stale");
            }

            activation.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "done"));
            return Task.CompletedTask;
        });

        await application.UntilFilesAsync(queued: 0);
        Assert.Equal(last.Length, ended.Count);
        Assert.Equal(0, lateRuns);
        Assert.Equal(Enumerable.Range(0, Events).Concat(hasConflict ? last : []).Order(), _runs);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Backlog_HandlerHasAConflict_TheWaitingCallsAreServed()
    {
        // Orleans forwards a call only twice.
        int[] conflicting = [60, 121];
        var waiting = new ConcurrentQueue<Task>();
        await using var application = new StreamApplication();
        await application.StartAsync();
        var silo = application.Cluster.Node(0).Services;
        var subscriber = silo.GetRequiredService<IGrainFactory>().GetGrain<IImplicitSubscriber>(Key);

        await DrainAsync(application, application.StreamOf(Key), async number =>
        {
            if (conflicting.Contains(number) && _runs.Count(run => run == number) == 1)
            {
                var activation = silo.GetRequiredService<IGrainContextAccessor>().GrainContext;
                waiting.Enqueue(Task.Run(subscriber.PingAsync));
                await Wait.UntilAsync(() => CommitApplication.CountWaitingCalls(activation) > 0, "a call waits");
                throw new InconsistentStateException("stale");
            }
        });

        await application.UntilFilesAsync(queued: 0);
        await Task.WhenAll(waiting);
        Assert.Equal(conflicting.Length, waiting.Count);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Backlog_CalledGrainHasAConflict_SubscriberKeepsItsActivation()
    {
        int[] conflicting = [60, 121, 182];
        var activations = 0;
        await using var application = new StreamApplication();
        await application.StartAsync();
        application.Inbox.Activate = () => Task.FromResult(Interlocked.Increment(ref activations));
        var other = application.Cluster.Node(0).Services.GetRequiredService<IGrainFactory>().GetGrain<IConflictingGrain>(Key);

        await DrainAsync(application, application.StreamOf(Key), number =>
            conflicting.Contains(number) && _runs.Count(run => run == number) == 1 ? other.WriteAsync() : Task.CompletedTask);

        await application.UntilFilesAsync(queued: 0);
        Assert.Equal(Enumerable.Range(0, Events).Concat(conflicting).Order(), _runs);
        Assert.Equal(1, activations);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData("incoming, before")]
    [InlineData("incoming, after")]
    [InlineData("outgoing, before")]
    [InlineData("outgoing, after")]
    public async Task Backlog_ApplicationHasACallFilter_FilterSeesEachBatchAndItsResult(string place)
    {
        var calls = 0;
        await using var application = new StreamApplication
        {
            AddToSilo = silo => _ = place switch
            {
                "incoming, before" => silo.AddIncomingGrainCallFilter(ObserveAsync).AddDoozerStreams(Provider),
                "incoming, after" => silo.AddDoozerStreams(Provider).AddIncomingGrainCallFilter(ObserveAsync),
                "outgoing, before" => silo.AddOutgoingGrainCallFilter(ObserveAsync).AddDoozerStreams(Provider),
                _ => silo.AddDoozerStreams(Provider).AddOutgoingGrainCallFilter(ObserveAsync),
            },
        };
        await application.StartAsync();

        await DrainAsync(application, application.StreamOf(Key), _ => Task.CompletedTask);

        await application.UntilFilesAsync(queued: 0);
        Assert.Equal(Enumerable.Range(0, Events), _runs);
        Assert.Equal(Events, calls);

        async Task ObserveAsync(IGrainCallContext context)
        {
            // Orleans clears a request's arguments when the call ends.
            var isDelivery = OrleansInternals.FindBatch(context) is not null;
            await context.Invoke();
            if (isDelivery)
            {
                Assert.Null(context.Result);
                Interlocked.Increment(ref calls);
            }
        }
    }

    [Fact]
    public void Table_FollowerHasFailed_AnswersOnlyItsNextCall()
    {
        var table = new DeliveryTable(new FakeTimeProvider());
        var failure = new HandlerRun(Task.FromException<Receipt>(new InvalidOperationException()), startedAt: 0);

        table.KeepUnreported(CreateBatch(delivery: 2), failure);

        Assert.Null(table.Find(CreateBatch(delivery: 1)));
        Assert.Same(failure, table.Find(CreateBatch(delivery: 2)));
        Assert.Null(table.Find(CreateBatch(delivery: 2)));
    }

    [Fact]
    public void Table_FollowerFailsWhileItsOwnCallWaits_RunsTheHandlerForTheRetry()
    {
        var table = new DeliveryTable(new FakeTimeProvider());
        var follower = CreateBatch(delivery: 2);
        var handler = new TaskCompletionSource<Receipt>();
        var run = new HandlerRun(handler.Task, startedAt: 0);
        table.Add(follower, run);
        Assert.Same(run, table.Find(follower));

        handler.SetException(new InvalidOperationException());
        table.Complete(follower, run);
        table.KeepUnreported(follower, run);

        Assert.Null(table.Find(follower));
    }

    [Fact]
    public void Table_CallBecomesSlow_ReportsItsCountOnlyOnceItsRunningFollowerWillBeKept()
    {
        var time = new FakeTimeProvider();
        var table = new DeliveryTable(time);
        table.Add(CreateBatch(delivery: 1), new(Task.FromResult<Receipt>(default), time.GetTimestamp()) { HandledFollowers = 3 });
        table.Add(CreateBatch(delivery: 5), new(new TaskCompletionSource<Receipt>().Task, time.GetTimestamp()));
        Assert.Null(table.CountHandledFollowers(delivery: 1));

        time.Advance(DeliveryTable.SlowTime);

        Assert.Equal(3, table.CountHandledFollowers(delivery: 1));
        Assert.Null(table.CountHandledFollowers(delivery: 5));
    }

    private static DoozerStreamBatch CreateBatch(long delivery) =>
        DoozerStreamBatch.Parse(Batches.File(1, Batches.Stream(0)), Batches.Serializer)
            .CopyFor(Provider, delivery, new(1), isImplicit: false);

    /// <summary>Holds the first event's handler until all events are published.</summary>
    private async Task DrainAsync(StreamApplication application, IAsyncStream<Numbered> stream, Func<int, Task> work)
    {
        application.Inbox.Work = async (_, number) =>
        {
            await application.Inbox.Gate.Task;
            _runs.Enqueue(number);
            await work(number);
        };
        for (var number = 0; number < Events; number++)
        {
            await stream.OnNextAsync(new(number));
        }

        application.Inbox.Gate.SetResult();
    }

    /// <summary>Counts deliveries. By the name of its assembly, it passes for one of Doozer's own filters.</summary>
    private sealed class CallCounter : IOutgoingGrainCallFilter
    {
        public ConcurrentQueue<DoozerStreamBatch> Calls { get; } = [];

        public Task Invoke(IOutgoingGrainCallContext context)
        {
            if (OrleansInternals.FindBatch(context) is { } batch)
            {
                Calls.Enqueue(batch);
            }

            return context.Invoke();
        }
    }
}
