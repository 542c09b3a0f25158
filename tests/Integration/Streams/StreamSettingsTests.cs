using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.Integration.Tests.Embedding;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamSettingsTests
{
    [Theory]
    [InlineData("MaxAttempts")]
    [InlineData("TotalQueueCount")]
    [InlineData("BatchContainerBatchSize")]
    [InlineData("InitialSubscriptionStartPosition")]
    public async Task Start_UnsupportedSetting_FailsAndNamesIt(string setting)
    {
        var error = await FailAsync(silo =>
        {
            var services = silo.AddDoozerStreams(Provider, UnreachableCluster.Uri).Services;
            _ = setting switch
            {
                "MaxAttempts" => services.Configure<DoozerStreamOptions>(Provider, streams => streams.MaxAttempts = 0),
                "TotalQueueCount" =>
                    services.Configure<HashRingStreamQueueMapperOptions>(Provider, ring => ring.TotalQueueCount = 4),
                "BatchContainerBatchSize" =>
                    services.Configure<StreamPullingAgentOptions>(Provider, agent => agent.BatchContainerBatchSize = 2),
                _ => services.Configure<StreamPullingAgentOptions>(
                    Provider,
                    agent => agent.InitialSubscriptionStartPosition = StreamSubscriptionStartPosition.EarliestAvailable),
            };
        });

        Assert.Contains(setting, error.Message);
    }

    [Fact]
    public async Task Start_NoClientAnInvalidUriOrTheSameNameTwice_Fails()
    {
        Assert.Contains("UseEmbeddedDoozer", (await FailAsync(silo => silo.AddDoozerStreams(Provider))).Message);
        Assert.Contains("doozer:?", (await FailAsync(silo => silo.AddDoozerStreams(Provider, "redis://host"))).Message);
        Assert.Contains("once", (await FailAsync(silo => silo.AddDoozerStreams(Provider).AddDoozerStreams(Provider))).Message);
    }

    [Theory]
    [InlineData("PartitionCount", "4")]
    [InlineData("MaxAttempts", "many")]
    [InlineData("Encrypt", "maybe")]
    [InlineData("ConnectionName", "missing")]
    [InlineData("ConnectionString", "")]
    public void Section_InvalidSetting_FailsAndNamesIt(string key, string value)
    {
        var builder = CreateBuilder(($"Orleans:Streaming:events:{key}", value));

        var error = Assert.Throws<OrleansConfigurationException>(() => builder.UseOrleans(_ => { }));

        Assert.Contains(key, error.Message);
    }

    [Theory]
    [InlineData("ServiceKey", false)]
    [InlineData("ServiceKey", true)]
    [InlineData("ConnectionName", false)]
    [InlineData("ConnectionString", true)]
    public async Task Section_OfASiloOrClient_ChoosesTheClusterAndTheOptions(string key, bool isClient)
    {
        await using var store = await (await TestCluster.WithElections.Value).CreateStoreAsync();
        var builder = CreateBuilder(
            ($"Orleans:Streaming:events:{key}", key == "ConnectionString" ? store.ConnectionString : "queues"),
            ("Orleans:Streaming:events:MaxAttempts", "2"),
            ("Orleans:Streaming:events:QueueNames:0", ""),
            ("Orleans:Streaming:other:ProviderType", "Doozer"),
            ("Orleans:Streaming:other:ConnectionName", "queues"),
            ("Orleans:Streaming:other:Store", "second"),
            ("ConnectionStrings:queues", store.ConnectionString));
        _ = isClient
            ? builder.UseOrleansClient(client => client.UseLocalhostClustering())
            : builder.UseOrleans(silo => silo.UseLocalhostClustering().AddMemoryGrainStorage("PubSubStore"));
        using var host = builder.Build();

        var adapter = await host.Services.GetRequiredKeyedService<IQueueAdapterFactory>(Provider).CreateAdapter(default);
        await adapter.QueueMessageBatchAsync(StreamId.Create("space", "key"), [1], null, null);

        Assert.Single(await store.Client.WalkAsync($"{Root}/*/*").ToListAsync());
        Assert.Equal(2, host.Services.GetOptionsByName<DoozerStreamOptions>(Provider).MaxAttempts);
        Assert.Equal("second", host.Services.GetRequiredKeyedService<StreamStore>("other").Client.Store);
        Assert.Equal(isClient, host.Services.GetService<ILocalSiloDetails>() is null);
    }

    [Fact]
    public async Task Client_HasAnotherServiceId_DoesNotStart()
    {
        await using var application = new StreamApplication
        {
            AddToClient = client =>
                client.AddDoozerStreams(Provider).Services.PostConfigure<ClusterOptions>(ids => ids.ServiceId = "x"),
        };

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(() => application.StartAsync());

        Assert.Contains(Root, error.Message);
    }

    [Fact]
    public async Task Client_SiloLacksTheProvider_StartsWithAWarning()
    {
        await using var application = new StreamApplication { AddToSilo = _ => { } };

        await application.StartAsync();

        Assert.Single(application.Log.Of(typeof(ClientLocationCheck).FullName!));
    }

    [Fact]
    public async Task Start_OrleansLacksANonpublicMember_FailsAndNamesIt()
    {
        var other = typeof(IManagementGrain).Assembly;

        var error = await FailAsync(silo => silo.AddDoozerStreams(Provider, UnreachableCluster.Uri)
            .Services.AddSingleton(_ => new OrleansInternals(other, other)));

        Assert.Contains("StreamHandshakeToken", error.Message);
    }

    [Fact]
    public void Package_References_IncludeNoPartOfANode()
    {
        var references = typeof(DoozerStreamBatch).Assembly.GetReferencedAssemblies().Select(assembly => assembly.Name!);

        Assert.Equal(
            ["Orleans.Doozer.Abstractions", "Orleans.Doozer.Client", "Orleans.Doozer.Common"],
            references.Where(name => name.StartsWith("Orleans.Doozer", StringComparison.Ordinal)).Order());
    }

    private static HostApplicationBuilder CreateBuilder(params (string Key, string Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Logging.ClearProviders();
        builder.Services.Configure<DoozerClientOptions>(TestCluster.UseLongTimeouts)
            .PostConfigure<ClusterOptions>(ids => ids.ServiceId = "shop");
        builder.Configuration.AddInMemoryCollection(settings.Append(("Orleans:Streaming:events:ProviderType", "Doozer"))
            .Select(setting => KeyValuePair.Create(setting.Item1, (string?)setting.Item2)));
        return builder;
    }

    private static Task<OrleansConfigurationException> FailAsync(Action<ISiloBuilder> configure) =>
        Assert.ThrowsAsync<OrleansConfigurationException>(async () =>
        {
            using var host = ApplicationSilo.Build(silo => configure(silo.AddMemoryGrainStorage("PubSubStore")));
            await host.StartAsync();
        });
}
