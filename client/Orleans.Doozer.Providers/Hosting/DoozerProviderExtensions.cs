using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Orleans.Hosting;

/// <summary>Adds Orleans providers for membership, reminders and grain storage that use a Doozer cluster.</summary>
public static class DoozerProviderExtensions
{
    /// <summary>Uses a Doozer cluster for membership, reminders and stream subscriptions (<c>PubSubStore</c>). The application's
    /// Orleans clients call <c>client.Services.AddDoozerMembership</c>.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="cluster">One or more nodes of the Doozer cluster: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    public static ISiloBuilder UseDoozer(this ISiloBuilder builder, string cluster) =>
        builder.UseDoozerMembership(cluster)
            .UseDoozerReminderService(cluster)
            .AddDoozerGrainStorage(ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME, cluster);

    /// <summary>Stores the membership table in a Doozer cluster, under the application's
    /// <see cref="ClusterOptions.ClusterId"/>.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="cluster">One or more nodes of the Doozer cluster.</param>
    public static ISiloBuilder UseDoozerMembership(this ISiloBuilder builder, string cluster)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddDoozerMembership(cluster);
        return builder;
    }

    /// <summary>Stores reminders in a Doozer cluster, under the application's <see cref="ClusterOptions.ServiceId"/>.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="cluster">One or more nodes of the Doozer cluster: <c>doozer:?ca=host:8046&amp;ca=host:8046</c>.</param>
    public static ISiloBuilder UseDoozerReminderService(this ISiloBuilder builder, string cluster)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return AddReminderTable(builder, ProviderCluster.At(builder.Services, cluster), waitsAtStart: true);
    }

    /// <summary>Stores reminders through the application's own <see cref="IDoozer"/>, such as that of an embedded store.
    /// Requires <c>AddDoozerClient</c>.</summary>
    public static ISiloBuilder UseDoozerReminderService(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);

        // An embedded store serves only after the silos have started, so their start must not wait for it.
        return AddReminderTable(
            builder, ProviderCluster.OfApplication(builder.Services, nameof(UseDoozerReminderService)), waitsAtStart: false);
    }

    /// <summary>Adds a default grain storage for small state that uses the application's own <see cref="IDoozer"/>, such as
    /// that of an embedded store. Requires <c>AddDoozerClient</c>.</summary>
    public static ISiloBuilder AddDoozerGrainStorageAsDefault(
        this ISiloBuilder builder, Action<DoozerGrainStorageOptions>? configure = null) =>
        builder.AddDoozerGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Adds a named grain storage for small state that uses the application's own <see cref="IDoozer"/>, such as that
    /// of an embedded store. Requires <c>AddDoozerClient</c>.</summary>
    public static ISiloBuilder AddDoozerGrainStorage(
        this ISiloBuilder builder, string name, Action<DoozerGrainStorageOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        return AddStorage(builder, name, ProviderCluster.OfApplication(builder.Services, nameof(AddDoozerGrainStorage)), configure);
    }

    /// <summary>Adds Doozer as the default grain storage, for small state only.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="cluster">One or more nodes of the Doozer cluster.</param>
    /// <param name="configure">Configures the storage.</param>
    public static ISiloBuilder AddDoozerGrainStorageAsDefault(
        this ISiloBuilder builder, string cluster, Action<DoozerGrainStorageOptions>? configure = null) =>
        builder.AddDoozerGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, cluster, configure);

    /// <summary>Adds a named grain storage for small state, such as settings, counters and stream subscriptions. The state is
    /// stored under the application's <see cref="ClusterOptions.ServiceId"/>.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="name">The storage name that grains specify.</param>
    /// <param name="cluster">
    /// One or more nodes of the Doozer cluster. Use a separate store or cluster for frequently written state.
    /// </param>
    /// <param name="configure">Configures the storage.</param>
    public static ISiloBuilder AddDoozerGrainStorage(
        this ISiloBuilder builder, string name, string cluster, Action<DoozerGrainStorageOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        return AddStorage(builder, name, ProviderCluster.At(builder.Services, cluster), configure);
    }

    private static ISiloBuilder AddReminderTable(ISiloBuilder builder, ProviderCluster cluster, bool waitsAtStart)
    {
        var store = cluster.AddStore(
            builder.Services, provider => provider.GetRequiredService<IOptions<DoozerReminderOptions>>().Value.Store);
        GeneratedCode.AddTo(builder.Services, typeof(IReminderTable));
        builder.AddReminders().Services
            .AddSingleton(new RegisteredReminders(store))
            .RemoveAll<IReminderTable>()
            .AddSingleton<IReminderTable>(provider => new DoozerReminderTable(
                store.GetClient(provider),
                new(provider.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId),
                DoozerClock.Of(provider),
                provider.GetRequiredService<ILogger<DoozerReminderTable>>())
            {
                WaitsAtStart = waitsAtStart,
                Stopping = provider.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default,
            });
        return builder;
    }

    private static void AddSiloDefaults(ISiloBuilder builder, string name)
    {
        StateEncoding.AddTo(builder.Services, builder.Configuration);

        // A storage's own options must win, even if they were configured earlier.
        builder.Services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<DoozerGrainStorageOptions>>(provider =>
            new ConfigureNamedOptions<DoozerGrainStorageOptions>(name, options =>
            {
                var silo = provider.GetRequiredService<StateEncoding>();
                options.Compress = silo.Compress;
                options.Encrypt = silo.Encrypt ?? options.Encrypt;
            })));
    }

    private static ISiloBuilder AddStorage(
        ISiloBuilder builder, string name, ProviderCluster cluster, Action<DoozerGrainStorageOptions>? configure)
    {
        AddSiloDefaults(builder, name);
        builder.Services.Configure(name, configure ?? (_ => { }));
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<
            IPostConfigureOptions<DoozerGrainStorageOptions>,
            DefaultStorageProviderSerializerOptionsConfigurator<DoozerGrainStorageOptions>>());
        var store = cluster.AddStore(
            builder.Services,
            provider => provider.GetRequiredService<IOptionsMonitor<DoozerGrainStorageOptions>>().Get(name).Store);
        builder.Services.AddSingleton(new RegisteredStorage(name, store))
            .TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, UnfinishedCopyCheck>());
        builder.Services.AddSingleton<IConfigurationValidator>(provider => new StorageKeyValidator(
            name,
            provider.GetRequiredService<IOptionsMonitor<DoozerGrainStorageOptions>>(),
            provider.GetRequiredService<ILogger<DoozerGrainStorage>>()));
        builder.Services.AddSingleton(provider =>
        {
            var options = provider.GetRequiredService<IOptionsMonitor<DoozerGrainStorageOptions>>().Get(name);
            return new StorageEncryption(options.Encrypt, options.EncryptionKeys);
        });
        builder.Services.AddGrainStorage(name, (provider, storage) => CreateStorage(provider, storage, store.GetClient(provider)));
        return builder;
    }

    private static DoozerGrainStorage CreateStorage(IServiceProvider silo, string name, IDoozer doozer)
    {
        var options = silo.GetRequiredService<IOptionsMonitor<DoozerGrainStorageOptions>>().Get(name);
        var logger = silo.GetRequiredService<ILogger<DoozerGrainStorage>>();
        var files = new StateFiles(silo.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId, name);
        var codec = ValueCodec.Create(options.EncryptionKeys);
        var records = new RecordFiles(doozer, files.Root, codec, logger);
        var serializer = StateJson.Correct(options.GrainStorageSerializer, silo);
        MemberNames? members = null;
        if (serializer is StateJson json)
        {
            members = new(records, json.Resolver, json.Binder, [.. silo.GetServices<AcceptedMember>()], options.Encrypt == true);
            json.OnClass = members.OnClass;
        }

        return new(doozer, files, serializer, silo.GetRequiredService<IActivatorProvider>(), DoozerClock.Of(silo))
        {
            Callers = silo.GetRequiredService<IGrainContextAccessor>(),
            Belongings = silo.GetService<IStateBelongings>(),
            Messages = silo.GetRequiredService<Serializer>(),
            Rejections = new(name, logger, DoozerClock.Of(silo)),
            Codec = codec,
            Compress = options.Compress,
            ReadsBackEveryWrite = silo.GetService<IHostEnvironment>()?.IsDevelopment() == true,
            Encrypt = options.Encrypt,
            Encryption = new(records, options.Encrypt),
            Members = members,
        };
    }
}
