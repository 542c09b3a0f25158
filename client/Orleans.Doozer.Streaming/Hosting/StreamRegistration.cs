using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>Registers a provider, and lists it for the gauges and the health check.</summary>
/// <param name="Name">The provider's name, which is also the service key of its <see cref="StreamStore"/>.</param>
internal sealed record StreamRegistration(string Name)
{
    public static ISiloBuilder AddTo(ISiloBuilder builder, string name, string? cluster, Action<DoozerStreamOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddServices(builder.Services, name, cluster, configure);
        AddSiloServices(builder.Services, name);
        StateEncoding.AddTo(builder.Services, builder.Configuration);
        builder.Services.AddOptions<DoozerStreamOptions>(name).PostConfigure<IServiceProvider>(ApplyEncryptState);
        return builder.AddPersistentStreams(name, CreateAdapter, static _ => { });
    }

    public static IClientBuilder AddTo(
        IClientBuilder builder, string name, string? cluster, Action<DoozerStreamOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddServices(builder.Services, name, cluster, configure);
        builder.Services.AddSingleton<ILifecycleParticipant<IClusterClientLifecycle>>(
            provider => new ClientLocationCheck(provider, name));
        return builder.AddPersistentStreams(name, CreateAdapter, static _ => { });
    }

    public static List<StreamStore> GetStores(IServiceProvider services) =>
        [.. services.GetServices<StreamRegistration>().Select(each => services.GetRequiredKeyedService<StreamStore>(each.Name))];

    private static StreamAdapter CreateAdapter(IServiceProvider services, string name) => new(services, name);

    // Events follow a storage that encrypts, even if the silo's default is not to.
    private static void ApplyEncryptState(DoozerStreamOptions options, IServiceProvider silo)
    {
        if (!silo.GetServices<StorageEncryption>().Any(static storage => storage is { IsOn: true }))
        {
            options.Encrypt ??= silo.GetRequiredService<StateEncoding>().Encrypt;
        }
    }

    private static void AddSiloServices(IServiceCollection services, string name)
    {
        services.TryAddSingleton(_ => OrleansInternals.Create());
        services.TryAddSingleton<BacklogMeter>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IOutgoingGrainCallFilter, FollowerCountFilter>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IOutgoingGrainCallFilter, ConflictOriginFilter>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigureGrainContextProvider, PublishingGrainGuards>());
        services.TryAddSingleton(provider =>
            new StateTimeouts(() => GetStores(provider).Select(static store => (store.Client.Store, store.Files))));
        services.TryAddSingleton<IStateBelongings>(static provider => provider.GetRequiredService<StateTimeouts>());
        services.TryAddSingleton<IEventEraser, EventEraser>();
        DeclaredStateFactory.AddTo(services);
        StateGuard.AddFilter(services);
        services.AddHostedService(provider => provider.GetRequiredService<BacklogMeter>());
        services.AddKeyedSingleton(name, (provider, _) => new SiloSurvey(provider, StoreOf(provider)));
        services.AddKeyedSingleton(name, (provider, _) => new Withdrawals(StoreOf(provider).Time));
        services.AddKeyedSingleton(name, (provider, _) => new SubscriptionFinder(provider, StoreOf(provider)));
        services.TryAddKeyedTransient<IStreamQueueBalancer>(name, (provider, _) => new QueueBalancer(provider, name));
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => new ProviderUpkeep(provider, name));

        // An agent only owns its queue, so polling its reader would waste a timer.
        services.PostConfigure<StreamPullingAgentOptions>(name, agent => agent.GetQueueMsgsTimerPeriod = TimeSpan.FromHours(1));

        StreamStore StoreOf(IServiceProvider provider) => provider.GetRequiredKeyedService<StreamStore>(name);
    }

    private static void AddServices(
        IServiceCollection services, string name, string? cluster, Action<DoozerStreamOptions>? configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (services.Any(service => service.ServiceType == typeof(StreamStore) && name.Equals(service.ServiceKey)))
        {
            throw new OrleansConfigurationException(
                $"The stream provider '{name}' cannot be added, because it already exists. Add it only once: in code, or in the "
                + "configuration section Orleans:Streaming.");
        }

        // Orleans finds the generated code of these assemblies automatically only in a host that is written in C#.
        services.AddSerializer(serializer =>
            serializer.AddAssembly(typeof(DoozerStreamBatch).Assembly).AddAssembly(typeof(IBatchContainer).Assembly));
        services.Configure(name, configure ?? (_ => { }));
        services.TryAddKeyedSingleton(DoozerClock.ServiceKey, TimeProvider.System);
        services.AddKeyedSingleton(name, (provider, _) => new StreamStore(provider, name, cluster));
        services.AddKeyedSingleton(name, (provider, _) => new StreamEncryption(
            provider.GetRequiredKeyedService<StreamStore>(name),
            provider.GetRequiredService<ILogger<StreamEncryption>>()));
        services.AddSingleton(new StreamRegistration(name));
        services.TryAddSingleton<DeliveryTable>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, ReceiptFilter>());
        services.AddSingleton<IConfigurationValidator>(provider => new StreamSettingsValidator(provider, name, cluster));
    }
}
