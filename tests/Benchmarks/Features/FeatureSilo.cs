using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Concurrency;
using Orleans.Configuration;
using Orleans.Streams;

namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>An application's silo in this process, whose providers use the node as a separate cluster.</summary>
internal sealed class FeatureSilo : IAsyncDisposable
{
    public const string ServiceId = "shop";
    public const string Streams = "events";
    public const string EncryptedStorage = "encrypted";

    private readonly IHost _host;

    private FeatureSilo(string cluster, string clusterId)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo
            .Configure<ClusterOptions>(ids => (ids.ClusterId, ids.ServiceId) = (clusterId, ServiceId))
            .Configure<SiloMessagingOptions>(messages => messages.ResponseTimeout = TestTimes.Hang)
            .ConfigureEndpoints(IPAddress.Loopback, TestPorts.Take(), gatewayPort: 0)
            .UseDoozer(cluster)
            .AddDoozerGrainStorageAsDefault(cluster)
            .AddDoozerGrainStorage(EncryptedStorage, cluster, storage => (storage.Compress, storage.Encrypt) = (true, true))
            .AddDoozerStreams(Streams, cluster, streams => (streams.MaxAttempts, streams.Encrypt) = (1, false)));

        // An event fails after one call, so that the number of retries does not depend on time.
        builder.Services.Configure<StreamPullingAgentOptions>(
            Streams, agent => agent.MaxEventDeliveryTime = TimeSpan.FromTicks(1));
        builder.Services.AddSingleton(this).AddDoozerClient(cluster);
        _host = builder.Build();
    }

    public IServiceProvider Services => _host.Services;

    public IClusterClient Grains => Services.GetRequiredService<IClusterClient>();

    /// <summary>Gets or sets the handler of all subscribers, which receives the event.</summary>
    public Func<string, Task> OnEvent { get; set; } = _ => Task.CompletedTask;

    /// <summary>Gets the code that a <see cref="FeatureGrain"/> runs. A delegate cannot be an argument of a grain call.</summary>
    public Func<FeatureGrain, int, Task> Work { get; private set; } = (_, _) => Task.CompletedTask;

    public static async Task<FeatureSilo> StartAsync(string cluster, string clusterId)
    {
        var silo = new FeatureSilo(cluster, clusterId);
        await silo._host.StartAsync();
        return silo;
    }

    public IAsyncStream<string> StreamOf(string streamNamespace, string key) =>
        Grains.GetStreamProvider(Streams).GetStream<string>(streamNamespace, key);

    /// <summary>Runs an operation as a call of one grain.</summary>
    public Task RunInGrainAsync(Func<Task> operation)
    {
        Work = (_, _) => operation();
        return Grains.GetGrain<IFeatureGrain>("caller").RunAsync(0);
    }

    /// <summary>Runs code in each of the trial's grains, which are as many as its size.</summary>
    public Task RunInGrainsAsync(Trial trial, Func<FeatureGrain, int, Task> work)
    {
        Work = work;
        return trial.EachAsync(i => Grains.GetGrain<IFeatureGrain>($"{trial.Name}-{trial.Keys[i]}").RunAsync(i));
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
    }
}

internal interface IFeatureGrain : IGrainWithStringKey
{
    Task RunAsync(int number);
}

/// <summary>A grain that offers its facilities to the code of a row.</summary>
[Reentrant]
internal sealed class FeatureGrain(FeatureSilo silo) : Grain, IFeatureGrain, IRemindable
{
    public GrainDoozer Doozer => ServiceProvider.GetRequiredService<GrainDoozer>();

    public Task RunAsync(int number) => silo.Work(this, number);

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}

internal interface IImplicitSubscriberGrain : IGrainWithStringKey;

[ImplicitStreamSubscription(Namespace)]
internal sealed class ImplicitSubscriberGrain(FeatureSilo silo) : Grain, IImplicitSubscriberGrain
{
    public const string Namespace = "features";

    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        silo.StreamOf(Namespace, this.GetPrimaryKeyString()).SubscribeAsync((item, _) => silo.OnEvent(item));
}
