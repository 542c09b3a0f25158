using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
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
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Backlog_HandlersWaitThrowAndReject_SharesCallsAndTreatsEachBatchAsAlone(int seed, bool isClient)
    {
        var calls = 0;
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddOutgoingGrainCallFilter(context => Count(context, ref calls).Invoke())
                .AddDoozerStreams(Provider),
        };
        await application.StartAsync();
        int[] odd = [.. Enumerable.Range(10, Events - 10)];
        new Random(seed).Shuffle(odd);
        int[] throwing = odd[..2];
        int[] throwingLater = odd[2..4];
        int[] rejected = odd[4..8];
        int[] waiting = odd[8..16];
        var stream = application.StreamOf(Key, isClient ? Explicit : Implicit);
        if (isClient)
        {
            await stream.SubscribeAsync(application.Inbox.ObserverOf(Key));
        }

        await DrainAsync(application, stream, async number =>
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
        Assert.InRange(calls, 1, Events - 1);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Backlog_HandlerDeactivatesItsGrain_NextEventReachesANewActivation()
    {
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
        var activations = new ConcurrentQueue<ActivationId>();

        await DrainAsync(application, application.StreamOf(Key), number =>
        {
            activations.Enqueue(accessor.GrainContext.ActivationId);
            if (number % 20 == 19)
            {
                accessor.GrainContext.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "done"));
            }

            return Task.CompletedTask;
        });

        await application.UntilFilesAsync(queued: 0);
        Assert.Equal(Enumerable.Repeat(20, Events / 20), activations.CountBy(id => id).Select(each => each.Value));
    }

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData("incoming, before")]
    [InlineData("incoming, after")]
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
            await Count(context, ref calls).Invoke();
            Assert.True(OrleansInternals.FindBatch(context) is null || context.Result is null);
        }
    }

    [Fact]
    public void Table_FollowerHasFailed_AnswersOnlyItsNextCall()
    {
        var table = new DeliveryTable(new FakeTimeProvider());
        var failure = new HandlerRun(Task.FromException<Receipt>(new InvalidOperationException()));

        table.KeepUnreported(CreateBatch(delivery: 2), failure);

        Assert.Null(table.Find(CreateBatch(delivery: 1)));
        Assert.Same(failure, table.Find(CreateBatch(delivery: 2)));
        Assert.Null(table.Find(CreateBatch(delivery: 2)));
    }

    [Fact]
    public void Table_FollowerHangs_AnswersARepeatedCallOfTheFirstBatchAtOnce()
    {
        var time = new FakeTimeProvider();
        var table = new DeliveryTable(time);
        var first = new HandlerRun(Task.FromResult<Receipt>(default)) { HandledFollowers = 3 };

        table.KeepIfSlow(CreateBatch(delivery: 1), first, call: new TaskCompletionSource().Task, time.GetTimestamp());

        Assert.True(table.Find(CreateBatch(delivery: 1)) is { IsHandled: true, HandledFollowers: 3 });
    }

    private static IGrainCallContext Count(IGrainCallContext context, ref int calls)
    {
        if (OrleansInternals.FindBatch(context) is not null)
        {
            Interlocked.Increment(ref calls);
        }

        return context;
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
}
