using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Shutdown;
using Orleans.GrainReferences;
using Orleans.Metadata;
using Orleans.Runtime.Hosting;

namespace Orleans.Hosting;

/// <summary>Extension methods that host a Doozer store in an Orleans cluster.</summary>
public static class DoozerSiloBuilderExtensions
{
    // doozerd exits with the same code after a fatal error.
    private const int FailureExitCode = 2;

    /// <summary>
    /// Makes this silo a node of a Doozer store. The node's ID replaces the silo's name. Use the same call on every storage
    /// silo: one silo bootstraps the store and the others join it.
    /// </summary>
    /// <exception cref="OrleansConfigurationException">Thrown at silo startup if an option is invalid.</exception>
    public static ISiloBuilder AddDoozer(this ISiloBuilder builder, Action<DoozerOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        GeneratedCode.AddTo(builder.Services, typeof(StoreGrain), typeof(Orleans.Doozer.Consensus.Ballot));
        UntracedCallFilter.AddTo(builder.Services);
        builder.Services.AddSingleton<IConfigurationValidator, GrainClassCheck>();
        builder.Services.AddHostedService(provider => provider.GetRequiredService<ShutdownClock>());
        return builder.AddStoreNode(configure);
    }

    /// <summary>Adds a node without the services that only an application's silo needs.</summary>
    internal static ISiloBuilder AddStoreNode(this ISiloBuilder builder, Action<DoozerOptions> configure)
    {
        var services = builder.Services;
        services.Configure(configure);
        ExceptionSerialization.AddTo(services);
        DoozerClock.AddTo(services);
        services.AddSingleton<IConfigurationValidator, DoozerOptionsValidator>();
        services.AddSingleton<DoozerBackup>();
        services.AddSingleton<NodeLocator>();
        services.AddSingleton<IGrainPropertiesProvider>(provider => new StorageSiloProperties(
            StoreTypeOf(provider), provider.GetRequiredService<NodeIdentity>(),
            provider.GetRequiredService<IOptions<DoozerOptions>>()));
        services.AddSingleton<Orleans.Runtime.GrainDirectory.IGrainDirectoryResolver>(
            provider => new StoreGrainDirectory(StoreTypeOf(provider), provider.GetRequiredService<NodeLocator>()));
        GrainNameMonitor.AddTo(services);
        OrleansVersionCheck.AddTo(services);
        services.AddSingleton<SiloConnections>();
        services.AddOptions<SiloConnectionOptions>()
            .Configure<SiloConnections>((options, connections) => connections.Watch(options));
        if (!MemoryBudget.CoversPooledBuffers)
        {
            services.PostConfigure<SiloConnectionOptions>(SmallBlockPipe.Use);
            UnpinnedBuffers.AddTo(services);
        }

        // A host that restarts its silo in-process, or that also votes outside the silo, registers its own instances of these.
        services.TryAddSingleton(provider => new NodeFault(() => StopWithFailure(provider)));
        services.TryAddSingleton(OpenIdentity);
        services.TryAddSingleton<DoozerMetrics>();
        services.TryAddSingleton<AuditTrail>();
        DeferredLoggers.AddTo(services);
        services.TryAddSingleton(provider => new NodeJournal(
            provider.GetRequiredService<NodeIdentity>(), provider.GetRequiredService<NodeFault>(),
            provider.GetRequiredService<DoozerMetrics>(), provider.GetRequiredService<DeferredLoggers>()));
        services.AddSingleton<INodeRecords>(provider => provider.GetRequiredService<NodeJournal>());
        services.AddSingleton<OpenStores>();
        services.AddSingleton<IStoreNodes>(provider => provider.GetRequiredService<OpenStores>());
        services.AddSingleton<IStoreInspectors>(provider => provider.GetRequiredService<OpenStores>());
        services.AddSingleton(provider => NodeServices.Create(provider, DoozerClock.Of(provider)));
        services.AddSingleton(NodeServices.CreateCaller);
        services.AddSingleton<LinkMonitor>();
        services.AddSingleton<StoreFactory>();
        services.AddSingleton<StoreOpener>();
        services.AddSingleton<NodeLifecycle>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<NodeLifecycle>());
        services.AddSingleton<ApplicationGrains>();
        services.AddSingleton<IActivationWorkingSetObserver>(provider => provider.GetRequiredService<ApplicationGrains>());
        services.AddSingleton(provider => new ShutdownClock(provider));
        services.AddSingleton(
            provider => new StoppingSilos(provider.GetRequiredService<IClusterMembershipService>(), TimeProvider.System));
        services.AddSingleton<StoreShutdown>();
        services.AddSingleton<IStoreShutdown>(provider => provider.GetRequiredService<StoreShutdown>());
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<StoreShutdown>());
        FilteredSiloLifecycle.AddTo(services);
        FilteredLifecycle.Add(
            services, provider => new StopHookFilter(provider.GetRequiredService<IOptions<DoozerOptions>>().Value));
        services.AddSingleton<ShutdownDrain>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<ShutdownDrain>());

        // Votes are counted by node id; the directory finds a node's silo by the same name.
        HostSettings.For<SiloOptions>(services).PostConfigure<NodeIdentity, HostSettings>(
            (silo, identity, host) => silo.SiloName = host.ReplaceSiloName(silo.SiloName, identity.Self.Value));
        KubernetesAgentFilter.AddTo(services, _ => true);
        services.AddSingleton<DeadSilos>();
        services.AddSingleton<IIncomingGrainCallFilter, PublicGrainsOnlyFilter>();
        services.AddSingleton<IGrainReferenceActivatorProvider, UnknownObserverReferences>();
        builder.AddGrainDirectory<NodeGrainDirectory>(
            NodeGrainDirectory.Name, (provider, _) => new NodeGrainDirectory(provider.GetRequiredService<NodeLocator>()));
        services.AddOptions<GrainDirectoryOptions>().Configure<IOptions<DoozerOptions>>((directory, options) =>
            directory.CacheSize = options.Value.RefuseOtherGrains ? MemoryBudget.DirectoryCacheEntries : directory.CacheSize);
        builder.AddPlacementDirector<AcceptorQuorumPlacement, AcceptorQuorumPlacementDirector>();
        services.TryAddSingleton<IQuorumPlacementPolicy, BalancedPlacementPolicy>();
        services.AddOptions<DoozerOptions>().PostConfigure<IQuorumPlacementPolicy>(
            (options, policy) => options.Placement = ClusterPlacement.Create(policy, options.Stores));
        return builder;
    }

    /// <summary>
    /// Gives Doozer's grain types the prefix <c>doozer.</c>, which frees the names <c>store</c>, <c>directory</c>, <c>watch</c>,
    /// <c>keystore</c> and <c>acceptor</c> for the application's grains.
    /// </summary>
    /// <remarks>
    /// Make this call on all storage silos or on none. It also works without <c>AddDoozer</c>; routing silos and clients do not
    /// need it. An existing cluster switches during a full stop, after all silos have been upgraded, and keeps its data.
    /// </remarks>
    public static ISiloBuilder UseDoozerGrainPrefix(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IGrainTypeProvider, PrefixedGrainTypes>());
        return builder;
    }

    /// <summary>Replaces <see cref="BalancedPlacementPolicy"/>, which chooses the voters and the preferred leader of each store.
    /// Use the same policy on every silo; rebalancing pauses while they differ.</summary>
    public static ISiloBuilder UseDoozerPlacementPolicy<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TPolicy>(this ISiloBuilder builder)
        where TPolicy : class, IQuorumPlacementPolicy
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.Replace(ServiceDescriptor.Singleton<IQuorumPlacementPolicy, TPolicy>());
        return builder;
    }

    private static void StopWithFailure(IServiceProvider silo)
    {
        if (Environment.ExitCode == 0)
        {
            Environment.ExitCode = FailureExitCode;
        }

        silo.GetService<IHostApplicationLifetime>()?.StopApplication();
    }

    private static GrainType StoreTypeOf(IServiceProvider silo) =>
        silo.GetRequiredService<GrainTypeResolver>().GetGrainType(typeof(StoreGrain));

    private static NodeIdentity OpenIdentity(IServiceProvider silo)
    {
        var options = silo.GetRequiredService<IOptions<DoozerOptions>>().Value;
        if (DoozerOptionsValidator.Describe(options) is { } problem)
        {
            throw new OrleansConfigurationException(problem);
        }

        if (Deployment.IsDeployed(silo.GetService<IHostEnvironment>()) && !options.IsTemporary
            && VolatileDirectory.FindRefusal(options.DataDirectory, $"set {options.TemporarySetting} to true") is { } refusal)
        {
            throw new OrleansConfigurationException($"The silo cannot start: {refusal}.");
        }

        var open = silo.GetService<NodeIdentity.Opener>() ?? NodeIdentity.Open;
        return open(options);
    }
}
