using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.TestingHost;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.CommitApplication;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The routes of delayed events. <see cref="ChainSimulationTests"/> checks their move under faults.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DelayedEventTests : IsolatedStoreTest
{
    private const string Key = "key";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task Publish_WithSeveralDelays_DeliversEachEventOnceItIsDue()
    {
        await using var application = await CommitApplication.StartAsync();
        var store = application.Streams.Cluster.DefaultStore;
        await application.Store.CreateAsync($"{Root}/delayed/-----------------0/file", "foreign");
        RequestContext.Set(Inbox.ContextKey, "c7");

        await application.RunAsync<NamedStateGrain>(Key, grain => grain.CommitAsync(commit =>
        {
            grain.Box.Value++;
            commit.Publish(grain.Stream(), new Numbered(5), 2 * Hour);
            commit.Publish(grain.Stream(), new Numbered(3), Hour);
            commit.Publish(grain.Stream(), new Numbered(4), Hour);
            commit.Publish(grain.Stream(), new Numbered(1), -Hour);
            commit.Publish(grain.Stream(), new Numbered(2));
        }));

        Assert.Equal([1, 2], await DrainAsync(application, store));
        Assert.Equal([1, 2], await DrainAsync(application, store, Hour * 0.9));
        Assert.Equal([1, 2, 3, 4], await DrainAsync(application, store, Hour * 0.1));
        Assert.Equal([1, 2, 3, 4, 5], await DrainAsync(application, store, Hour));
        Assert.All(application.Streams.Inbox.Deliveries, delivery => Assert.Equal("c7", delivery.Context));
        Assert.Equal(1, (await application.ReadAsync(typeof(NamedStateGrain), Key)).Value);
    }

    [Fact]
    public async Task Publish_DelayIsInfiniteOrTooLong_WritesNothing()
    {
        await using var application = await CommitApplication.StartAsync();

        foreach (var delay in (TimeSpan[])[Timeout.InfiniteTimeSpan, TimeSpan.FromDays(3651), TimeSpan.MaxValue])
        {
            await ThrowsAsync(() => DelayAsync<NamedStateGrain>(application, 1, delay), "3650 days");
        }

        await application.ExpectAsync<NamedStateGrain>(Key, 0);
    }

    [Theory]
    [InlineData(-48)]
    [InlineData(48)]
    public async Task Publish_SiloClockIsWrongAndTheTokenIsLimited_FollowsTheStoresClock(int skewHours)
    {
        var token = await Store.CreateTokenAsync("shop", write: ["/grain/shop/**", "/orleans-stream/shop/**"]);
        var limited = Store.Connect(token: token).ConnectionString;
        await using var application = await CommitApplication.StartAsync(silo => silo
            .AddDoozerGrainStorage("far", limited).AddDoozerStreams("far", limited)
            .Services.AddKeyedSingleton<TimeProvider>(DoozerClock.ServiceKey, new SkewedClock(skewHours * Hour)));

        await DelayAsync<FarStateGrain>(application, 2, Hour, "far");
        await DelayAsync<FarStateGrain>(application, 1, TimeSpan.FromMilliseconds(200), "far");

        await application.Streams.Inbox.ExpectAsync(Key, 1);
        Assert.Equal([1], await DrainAsync(application, Store));
        Assert.Equal([1, 2], await DrainAsync(application, Store, Hour));
    }

    [Fact]
    public async Task Publish_ProviderHasItsOwnStoreAndEncrypts_WaitsThereEncrypted()
    {
        await using var application = await CommitApplication.StartAsync(
            silo => silo.AddDoozerGrainStorage("second", storage => storage.Store = "second").AddDoozerStreams("second", streams =>
            {
                streams.Store = "second";
                streams.Encrypt = true;
                streams.EncryptionKeys = Batches.Keys;
            }),
            configure: options => options.ConfigureNode = (_, node) => node.Stores.Add("second"));
        var second = application.Streams.Cluster.ClusterClient.GetDoozer("second");
        var start = await second.RevisionAsync();

        await DelayAsync<SecondStoreGrain>(application, 1, TimeSpan.FromMilliseconds(1), "second");

        var waiting = await second.WaitAsync("/orleans-stream/shop/second/delayed/*/*", start.Next);
        Assert.True(ValueCodec.IsEncrypted(waiting.Value.Span));
        await application.Streams.Inbox.ExpectAsync(Key, 1);
    }

    [Fact]
    public async Task Publish_ReentrantHandlersScheduleEachOther_AppliesEachEventOnce()
    {
        const int Count = 100;
        await using var application = await CommitApplication.StartAsync();
        var store = application.Streams.Cluster.DefaultStore;
        application.Scripts.Handler = (grain, number, token) => grain.CommitOnceAsync(token, commit =>
        {
            grain.Box.Applied.Add(number);
            commit.Publish(grain.Stream(), new Numbered(number), Hour);
        });
        await application.RunAsync<TwoStatesGrain>(Key, grain => Task.WhenAll(Enumerable.Range(0, Count).Select(number =>
        {
            var stream = ((Grain)grain).GetStreamProvider(Provider).GetStream<Numbered>(OnceGrain.First, Key);
            return grain.CommitAsync(commit => commit.Publish(stream, new(number), Hour));
        })));

        Assert.Empty(await DrainAsync(application, store, Hour));
        Assert.Equal(Enumerable.Range(0, Count), (await application.ReadAsync(typeof(OnceGrain), Key)).Applied);
        Assert.Equal(Enumerable.Range(0, Count), await DrainAsync(application, store, Hour));
    }

    [Fact]
    public async Task Move_BatchesBecomeDueWithoutAQuorum_HappensOnceAfterThePartition()
    {
        await using var application = new StreamApplication();
        await application.StartAsync(nodes: 3);
        var store = application.Cluster.DefaultStore;
        var directory = DelayedBatches.DirectoryOf(Root, 0, store.Clock.GetUtcNow() + Hour);
        var stream = StreamId.Create(Implicit, KeysInOneQueue(Implicit, Key, 1)[0]);
        var appends = Enumerable.Range(0, 100)
            .Select(number => BatchFile.Write(stream, [new Numbered(number)], null, Batches.Serializer))
            .Select(file => new DoozerWrite(WriteKind.Append, directory, file));
        var start = (await application.Store.CommitAsync(new([], [.. appends], []))).Revision;

        store.LoseQuorum();
        await store.AdvanceTimeAsync(Hour);
        await store.HealAsync();
        await store.WaitForStreamsAsync();

        await application.Inbox.ExpectAsync(stream.GetKeyAsString(), Enumerable.Range(0, 100));
        var end = await application.Store.CreateAsync($"{Root}/end", "");
        var changes = application.Store.WatchAsync($"{Root}/**", start.Next).TakeWhile(change => change.Revision < end);
        var queued = changes.Where(change => change.Kind == DoozerEventKind.Set && StreamPath.IsQueued(change.Path));
        Assert.Equal(100, await queued.CountAsync());
    }

    [Fact]
    public async Task Publish_DelayedEventsHaveTheirRoom_RefusesOnlyThoseAndMovesThemInAFullStore()
    {
        const int StoreBytes = 1_000_000;
        await using var application = await CommitApplication.StartAsync(
            configure: options => options.ConfigureNode = (_, node) => node.MaxStoreBytes = StoreBytes);
        await application.RunAsync<NamedStateGrain>(Key, grain => grain.CommitAsync(
            commit => commit.Publish(grain.Stream(), new Numbered(2) { Body = new byte[StoreBytes / 8] }, Hour)));

        await ThrowsAsync(() => DelayAsync<NamedStateGrain>(application, 3, Hour), "scheduled events");
        await application.RunAsync<NamedStateGrain>(Key, grain => grain.StepAsync());
        Assert.True(application.Streams.Cluster.Node(0).Store.Status.Capacity.NeedsWarning);
        await application.Store.CreateAsync("/data", new byte[StoreBytes]);

        Assert.Equal([1, 2], await DrainAsync(application, application.Streams.Cluster.DefaultStore, Hour));
    }

    private static Task DelayAsync<TGrain>(CommitApplication application, int number, TimeSpan delay, string provider = Provider) =>
        application.RunAsync<TGrain>(Key, grain => grain.CommitAsync(commit =>
        {
            grain.Box.Value++;
            commit.Publish(grain.Stream(provider), new Numbered(number), delay);
        }));

    /// <summary>Advances the clock, waits for the events that are due, and returns all deliveries so far.</summary>
    private static async Task<List<int>> DrainAsync(CommitApplication application, DoozerTestStore store, TimeSpan time = default)
    {
        await store.AdvanceTimeAsync(time);
        await store.WaitForStreamsAsync();
        return [.. application.Streams.Inbox.Deliveries.Select(delivery => delivery.Number)];
    }

    private sealed class SkewedClock(TimeSpan skew) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + skew;
    }
}
