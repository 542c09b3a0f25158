using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Each event reaches the subscribers of its own stream, while handlers and deployments change.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamAddressTests
{
    private const string Refunds = "implicit-refunds";

    [Fact]
    public async Task Streams_HaveTheSameLetters_ReachTheirOwnSubscribers()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();

        // Orleans keeps one object for both streams in each client, so the silo's client uses the second.
        var first = application.StreamOf("23", "tenant1");
        var second = application.StreamOf("3", "tenant12", application.Cluster.Node(0).Services);
        await first.SubscribeAsync(application.Inbox.ObserverOf("first"));
        await second.SubscribeAsync(application.Inbox.ObserverOf("second"));
        application.Inbox.Work = (_, number) => number == 1 ? application.Inbox.Gate.Task : Task.CompletedTask;

        await first.OnNextAsync(new(1));
        await second.OnNextAsync(new(2));

        await application.Inbox.ExpectAsync("second", 2);
        application.Inbox.Gate.SetResult();
        await application.UntilFilesAsync(queued: 0);
        await application.Inbox.ExpectAsync("first", 1);
    }

    [Theory]
    [InlineData("resumes", true, new[] { 1, 2, 3, 4, 5 })]
    [InlineData("resumes", false, new[] { 1, 2, 3, 4, 5 })]
    [InlineData("resumes with a batch handler", true, new[] { 1, 2, 3, 4, 5 })]
    [InlineData("unsubscribes", true, new[] { 1 })]
    public async Task Handler_IsReplacedWithinABatch_SkipsAndRepeatsNothing(string change, bool isGrain, int[] expected)
    {
        await using var application = await CommitApplication.StartAsync();
        var received = new ConcurrentQueue<int>();
        var stream = application.Streams.StreamOf("key", Explicit);
        StreamSubscriptionHandle<Numbered>? handle = null;
        if (isGrain)
        {
            await application.RunAsync<NamedStateGrain>("key", async grain => handle = await ((Grain)grain)
                .GetStreamProvider(Provider).GetStream<Numbered>(Explicit, "key").SubscribeAsync(HandleAsync));
        }
        else
        {
            handle = await stream.SubscribeAsync(HandleAsync);
        }

        await stream.OnNextBatchAsync([new(1), new(2), new(3), new(4)]);
        await stream.OnNextAsync(new(5));

        await application.Streams.UntilFilesAsync(queued: 0);
        Assert.Equal(expected, received);

        async Task HandleAsync(Numbered item, StreamSequenceToken? token)
        {
            received.Enqueue(item.Number);
            if (change == "unsubscribes")
            {
                await handle!.UnsubscribeAsync();
                return;
            }

            handle = await (change == "resumes" ? handle!.ResumeAsync(HandleAsync) : handle!.ResumeAsync(HandleAllAsync));
        }

        Task HandleAllAsync(IList<SequentialItem<Numbered>> items)
        {
            items.ToList().ForEach(each => received.Enqueue(each.Item.Number));
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Namespace_IsAddedToAClassInARollout_WaitsUntilTheOldSiloHasLeft()
    {
        Action<IServiceCollection> version = services =>
            services.PostConfigure<GrainTypeOptions>(types => types.Classes.Remove(typeof(ImplicitSubscriber)));
        await using var application = new StreamApplication
        {
            AddToSilo = silo => version(silo.AddDoozerStreams(Provider).Services),
        };
        await application.StartAsync();
        version = _ => { };
        var old = await application.Cluster.AddRoutingSiloAsync();
        version = services => services.AddSingleton<IGrainPropertiesProvider, RefundsBinding>();
        var upgraded = (await application.Cluster.AddRoutingSiloAsync()).ServiceProvider;
        IServiceProvider[] silos = [application.Cluster.Node(0).Services, old.ServiceProvider, upgraded];
        await Wait.UntilAsync(
            () => silos.All(silo => silo.GetRequiredService<IClusterManifestProvider>().Current.Silos.Count == silos.Length),
            "the silos know each other's classes");
        string[] keys = ["a", "b", "c", "d"];

        await Task.WhenAll(keys.Select(key => application.StreamOf(key, Refunds, upgraded).OnNextAsync(new(1))));

        await application.Log.UntilAsync(line => line.Contains("finish the deployment"));
        await application.StreamOf("unchanged", Implicit, upgraded).OnNextAsync(new(1));
        await application.UntilFilesAsync(queued: keys.Length);
        Assert.Equal("unchanged", Assert.Single(application.Inbox.Deliveries).Subscriber);
        await old.StopSiloAsync(stopGracefully: true);
        await application.ExpectAsync(keys, [1]);
    }

    [Fact]
    public async Task ErrorCallback_AfterEachAttempt_HasThePublishersRequestContext()
    {
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider, streams => streams.MaxAttempts = 2),
            AttemptTime = TimeSpan.FromMilliseconds(1),
        };
        await application.StartAsync();
        application.Inbox.Work = (_, _) => throw new InvalidOperationException("a bug");
        RequestContext.Set(Inbox.ContextKey, "north");

        await application.PublishAsync(["key"], [0]);

        await Wait.UntilAsync(() => application.Inbox.ErrorContexts.Count == 2, "both attempts are reported");
        Assert.Equal(["north", "north"], application.Inbox.ErrorContexts);
    }

    /// <summary>Stands for an attribute that only the new version of the class has.</summary>
    private sealed class RefundsBinding : IGrainPropertiesProvider
    {
        public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
        {
            if (grainClass == typeof(ImplicitSubscriber))
            {
                properties["binding.refunds.type"] = WellKnownGrainTypeProperties.StreamBindingTypeValue;
                properties["binding.refunds.pattern"] = $"namespace:{Refunds}";
                properties["binding.refunds.streamid-mapper"] = DefaultStreamIdMapper.Name;
            }
        }
    }
}
