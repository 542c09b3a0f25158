using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.Operations.Streams;
using Orleans.Doozer.TestingHost;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>An application in the test cluster whose silos and Orleans client have a Doozer stream provider.</summary>
internal sealed class StreamApplication : IAsyncDisposable
{
    public const string Provider = "events";
    public const string Implicit = "implicit-numbers";
    public const string Explicit = "explicit-numbers";
    public const string Guids = "implicit-guids";
    public const string Declined = "implicit-declined";
    public const string Root = "/orleans-stream/shop/events";

    private static readonly HashRingBasedStreamQueueMapper Queues = new(new(), Provider);

    public Inbox Inbox { get; } = new();

    public LogLines Log { get; } = new();

    public DoozerTestCluster Cluster { get; private set; } = null!;

    /// <summary>Gets a client of the store that holds the events.</summary>
    public IDoozer Store => StoreOf(Cluster.ClusterClient.ServiceProvider).Client;

    public Action<ISiloBuilder> AddToSilo { get; init; } = silo => silo.AddDoozerStreams(Provider);

    public Action<IClientBuilder> AddToClient { get; init; } = client => client.AddDoozerStreams(Provider);

    public Action<DoozerTestClusterOptions>? Configure { get; init; }

    /// <summary>Gets the duration of one attempt. By default, no attempt ends during a test.</summary>
    public TimeSpan AttemptTime { get; init; } = TimeSpan.FromHours(1);

    public static StreamStore StoreOf(IServiceProvider services) => services.GetRequiredKeyedService<StreamStore>(Provider);

    /// <summary>Returns the keys of streams that share queue 0.</summary>
    public static string[] KeysInOneQueue(string space, string prefix, int count) =>
    [
        .. Enumerable.InfiniteSequence(0, 1).Select(number => $"{prefix}{number}")
            .Where(key => Queues.GetQueueForStream(StreamId.Create(space, key)).GetNumericId() == 0).Take(count),
    ];

    public async Task StartAsync(int nodes = 1) => Cluster = await TestCluster.StartAsync(nodes, options =>
    {
        options.ConfigureSilo = silo =>
        {
            AddToSilo(silo.AddDoozerGrainStorageAsDefault().AddDoozerGrainStorage("PubSubStore"));
            AddServices(silo.Services);
            silo.Services.Configure<StreamPullingAgentOptions>(Provider, agent => agent.MaxEventDeliveryTime = AttemptTime);
            silo.Configure<SiloMessagingOptions>(messages => messages.ResponseTimeout = TestTimes.Hang);
        };
        options.ConfigureClient = client =>
        {
            AddServices(client.Services);
            AddToClient(client);
        };
        Configure?.Invoke(options);
    });

    public IAsyncStream<Numbered> StreamOf(string key, string space = Implicit, IServiceProvider? producer = null) =>
        (producer?.GetRequiredService<IClusterClient>() ?? Cluster.ClusterClient)
            .GetStreamProvider(Provider).GetStream<Numbered>(space, key);

    public IExplicitSubscriber Grain(string key) => Cluster.ClusterClient.GetGrain<IExplicitSubscriber>(key);

    /// <summary>Publishes events in their order to each stream, and to all streams at once.</summary>
    public Task PublishAsync(string[] keys, IEnumerable<int> numbers, string space = Implicit) => Task.WhenAll(keys.Select(
        async key =>
        {
            foreach (var number in numbers)
            {
                await StreamOf(key, space).OnNextAsync(new(number));
            }
        }));

    public Task ExpectAsync(string[] keys, IEnumerable<int> numbers) =>
        Task.WhenAll(keys.Select(key => Inbox.ExpectAsync(key, numbers)));

    /// <summary>Waits until exactly so many files are queued and failed.</summary>
    public Task UntilFilesAsync(int queued, int failed = 0) => Wait.UntilAsync(
        async () => await Store.WalkAsync($"{Root}/*/*").CountAsync() == queued
            && await Store.WalkAsync($"{Root}/failed/*/*").CountAsync() == failed,
        $"{queued} files are queued, and {failed} have failed");

    /// <summary>Returns what <c>doozer streams</c> reports.</summary>
    public async Task<List<StreamReport>> SurveyAsync()
    {
        var survey = new StreamSurvey(file => ValueCodec.Create(Batches.Keys).Decode(file.Path, file.Value), default);
        await foreach (var file in Store.WalkAsync($"{Root}/**"))
        {
            survey.Add(file);
        }

        return survey.Finish();
    }

    /// <summary>Returns the records of <c>PubSubStore</c> that are not cleared.</summary>
    public async Task<List<DoozerEntry>> ListSubscriptionRecordsAsync() => await Store.WalkAsync("/grain/shop/PubSubStore/**")
        .Where(file => !OrleansFiles.IsLeftByClear(file.Path, file.Value.Span)).ToListAsync();

    /// <summary>Returns the records of the failed batches, in the order of their queues and their publication.</summary>
    public async Task<List<JsonElement>> ReadReasonsAsync() => await Store.WalkAsync($"{Root}/failed/reasons/*/*/*")
        .Select(file => JsonElement.Parse(ValueCodec.Create(Batches.Keys).Decode(file.Path, file.Value).Span)).ToListAsync();

    /// <summary>Waits until one batch has failed and none is queued, and returns its only failure.</summary>
    public async Task<(string? Cause, string? Subscriber, string? Reason)> UntilFailureAsync()
    {
        await UntilFilesAsync(queued: 0, failed: 1);
        var failure = Assert.Single(Assert.Single(await ReadReasonsAsync()).GetProperty("failures").EnumerateArray());
        return (Read("cause"), Read("subscriber"), Read("reason"));

        string? Read(string name) => failure.GetProperty(name).GetString();
    }

    public async ValueTask DisposeAsync()
    {
        Inbox.Gate.TrySetResult();
        if (Cluster is not null)
        {
            await Cluster.DisposeAsync();
        }

        Log.Dispose();
    }

    private void AddServices(IServiceCollection services)
    {
        services.AddSingleton(Inbox).AddSingleton<ILoggerProvider>(Log)
            .PostConfigure<ClusterOptions>(ids => ids.ServiceId = "shop");
        services.AddLogging(logs => logs.AddFilter<LogLines>(level => level >= LogLevel.Warning));
    }
}
