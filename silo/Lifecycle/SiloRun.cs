using System.Net;
using System.Runtime.CompilerServices;
using Doozer.Silo.Boot;
using Doozer.Silo.Native;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Transfers;
using Orleans.Doozer.Viewer;
using Orleans.Runtime.MembershipService;
using Orleans.Serialization;

namespace Doozer.Silo;

/// <summary>Takes the steps of one <see cref="NodeRun"/>, with a register that starts before its silo is built.</summary>
internal sealed class SiloRun(
    SiloSettings settings, NodePlan plan, DoozerMetrics metrics, ViewerNode viewer, Action<RegisterNode> onServing)
{
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan GracefulShutdownTimeout = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan FencedShutdownTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Runs the node until it is asked to stop, fails, moves or is declared dead.</summary>
    public async Task<NodeExit> RunAsync(AddressMonitor address, CancellationToken stop)
    {
        // The journal and the monitor may report a fault after this run has ended, so the source is not disposed.
        var shutdown = new CancellationTokenSource();
        using var stopping = stop.Register(shutdown.Cancel);
        var fault = new NodeFault(shutdown.Cancel);
        var watching = address.WatchAsync(shutdown);
        NodeExit exit;
        try
        {
            exit = await TakeStepsAsync(fault, shutdown.Token);
        }
        catch (OperationCanceledException) when (shutdown.IsCancellationRequested || fault.Reason is not null)
        {
            exit = NodeExit.After(fault.Reason);
        }
        catch (RegisterConfigurationException conflict) when (conflict.Decision is not null)
        {
            exit = new(conflict.IsReplaced ? ExitKind.Fenced : ExitKind.Refused, conflict);
        }
        catch (NameIsFreeException)
        {
            exit = new(ExitKind.Restart);
        }

        await shutdown.CancelAsync();
        await watching;
        var moves = exit.Kind == ExitKind.Stopped && address.Next is not null && !stop.IsCancellationRequested;
        return moves ? new(ExitKind.Restart) : exit;
    }

    private async Task<NodeExit> TakeStepsAsync(NodeFault fault, CancellationToken stop)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { ApplicationName = "doozerd" });
        SiloConfiguration.AddLogging(builder.Configuration, Environment.CurrentDirectory);
        NodeLogging.Add(builder.Logging, builder.Configuration, stop);
        var doozer = new DoozerOptions();
        settings.Apply(doozer);

        using var loggers = LoggerFactory.Create(logging => NodeLogging.Add(logging, builder.Configuration));
        using var identity = await NodeRun.OpenDirectoryAsync(plan, doozer, () => settings, viewer, stop);
        await using var journal = new NodeJournal(identity, fault, metrics, loggers);
        using var names = settings.Boot is not { } boot ? null : new NameService(
            boot with { Identity = settings.OrleansIdentity }, settings.ClusterName, TimeProvider.System,
            loggers.CreateLogger<NameService>());
        var options = CreateRegisterOptions(identity, journal, names);
        await using var register = new RegisterNode(options, loggers.CreateLogger<RegisterNode>());
        await using var node = new NodeRun(plan, settings, viewer, identity, journal, fault, register);
        node.PrepareEntry();
        await node.ReportWaitAsync(DescribeSearch());

        var join = await EnterClusterAsync(identity, journal, register, names, stop);
        node.StartMonitors();

        // A new node without a node list serves only after a running cluster would have claimed its address.
        var awaitsClaim = IdentityRules.AwaitsClaim(node.IsNew, settings.HasSource);
        var claimed = awaitsClaim ? Task.Delay(IdentityMonitor.Interval * 2, TimeProvider.System, stop) : Task.CompletedTask;

        // The new silo's generation number must exceed every generation in the membership table, and reading the current table
        // needs a quorum. Waiting here costs nothing, because the silo cannot start without one.
        using var table = new DoozerMembershipTable(register, logger: loggers.CreateLogger<DoozerMembershipTable>());
        await table.InitializeMembershipTableAsync(tryInitTableVersion: false, stop);
        builder.Services.AddSingleton(node).AddSingleton(identity).AddSingleton(journal).AddSingleton(fault);
        var app = Build(builder, register, names, join);
        await using var disposal = (IAsyncDisposable)app;
        await claimed;
        return await ServeAsync(app, register, fault, stop);
    }

    /// <summary>Starts the register in its cluster, and returns whether this node may only join the default store.</summary>
    private async Task<bool> EnterClusterAsync(
        NodeIdentity identity, NodeJournal journal, RegisterNode register, NameService? names, CancellationToken stop)
    {
        if (settings.Served is not null)
        {
            // The register of embedded silos has its own cluster ID, and their stores take theirs from the membership table.
            await register.StartAsync(stop);
            return false;
        }

        var join = await MustJoinAsync(identity, names, stop);
        await journal.BootstrapAsync(join, stop);
        await register.StartAsync(identity.ClusterId, stop);
        await identity.AdoptClusterAsync(register.ClusterId, CancellationToken.None);
        return join;
    }

    private async Task<NodeExit> ServeAsync(IHost app, RegisterNode register, NodeFault fault, CancellationToken stop)
    {
        var fatal = app.Services.GetRequiredService<FatalErrorHandler>();
        var lifetime = app.Services.GetRequiredService<IHostApplicationLifetime>();

        // This also cancels the startup. If the token did so directly, the host would log its canceled services as failed.
        using var stopping = stop.Register(lifetime.StopApplication);
        try
        {
            await app.StartAsync(CancellationToken.None);
        }
        catch (Exception error) when (error is OperationCanceledException or OrleansLifecycleCanceledException
            && fatal.IsDeclaredDead && !stop.IsCancellationRequested)
        {
            // The silo was declared dead before it had started. The delay keeps a persistent cause from making this a busy loop.
            await CleanUpAsync(app);
            await Task.Delay(TimeSpan.FromSeconds(1), stop);
            return NodeExit.After(fault.Reason, restarts: true);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            // Each part of a silo that is stopped during its start fails with an exception of its own.
            await CleanUpAsync(app);
            return NodeExit.After(fault.Reason);
        }
        catch (OrleansClusterConnectivityCheckFailedException)
        {
            // Orleans has tried for minutes, so this is no busy loop. The new silo reads the membership table again.
            plan.Warn("cannot join, because an active node does not answer on its silo port; retrying. "
                + $"Check each node's advertised address, and that its silo port (here {settings.SiloPort}) is open");
            await CleanUpAsync(app);
            return NodeExit.After(fault.Reason, restarts: true);
        }

        if (settings.Served is not null)
        {
            ServedSiloReport.Print(app.Services, register);
        }

        onServing(register);
        Exception? failure;
        using (lifetime.ApplicationStopping.Register(() => OnStopping(app.Services, fatal, fault)))
        {
            failure = await HostShutdown.WaitAsync(app);
        }

        return stop.IsCancellationRequested
            ? NodeExit.After(fault.Reason)
            : NodeExit.After(fault.Reason ?? failure, restarts: fatal.IsDeclaredDead);
    }

    private static Task CleanUpAsync(IHost app)
    {
        // Unless the host is stopping, it logs each background service that its disposal cancels as failed.
        app.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        var silo = app.Services.GetRequiredService<ISiloLifecycleSubject>();
        return app.Services.GetRequiredService<FailedStartCleanup>().RunAsync(silo);
    }

    private void OnStopping(IServiceProvider silo, FatalErrorHandler fatal, NodeFault fault)
    {
        var exit = NodeExit.After(fault.Reason, restarts: fatal.IsDeclaredDead);
        var host = silo.GetRequiredService<IOptions<HostOptions>>().Value;

        // A fenced node must not finish the requests in flight. One that stops on request may have to hand over its vote first.
        host.ShutdownTimeout = exit.Kind switch
        {
            ExitKind.Fenced => FencedShutdownTimeout,
            ExitKind.Stopped => GracefulShutdownTimeout,
            _ => host.ShutdownTimeout,
        };
        var reason = fatal.IsDeclaredDead ? "the other nodes declared this node dead; restarting" : "the node is stopping";
        viewer.Pause(exit.Kind == ExitKind.Restart ? ViewerNode.Restarting : ViewerNode.Stopped, exit.Cause?.Message ?? reason);
    }

    private IHost Build(HostApplicationBuilder builder, RegisterNode register, NameService? names, bool join)
    {
        builder.Services.AddSingleton<NodeSettings>(settings).AddSingleton(viewer).AddSingleton(metrics);
        NodeRun.AddTo(builder.Services);
        builder.Services.AddSingleton<FatalErrorHandler>().AddSingleton<IFatalErrorHandler>(services =>
            services.GetRequiredService<FatalErrorHandler>());
        builder.Services.AddSingleton<FailedStartCleanup>().AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services =>
            services.GetRequiredService<FailedStartCleanup>());
        builder.Services.AddSingleton<IHostLifetime, PassiveLifetime>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = ShutdownTimeout);
        builder.UseOrleans(silo => silo
            .UseDoozerClustering(register)
            .AddStoreNode(options =>
            {
                settings.Apply(options);
                options.JoinsDefaultStore = join;
                options.FirstVoters = IdentityRules.InitialVoters(
                    ((ISiloList)register).Count, ClusterIncarnation.Parse(register.ClusterId).IsRecovered);
            })
            .Configure<EndpointOptions>(endpoints =>
            {
                endpoints.AdvertisedIPAddress = settings.Address;
                endpoints.SiloPort = settings.SiloPort;
                endpoints.SiloListeningEndpoint = new IPEndPoint(settings.Listen!.Address, settings.SiloPort);
                endpoints.GatewayPort = 0;
                if (!NodeCredentials.ClosesGateway(settings))
                {
                    endpoints.GatewayPort = settings.GatewayPort;
                    endpoints.GatewayListeningEndpoint = new IPEndPoint(settings.Listen.Address, settings.GatewayPort);
                }
            }));
        if (settings.Served is { HasGrainPrefix: true })
        {
            builder.UseOrleans(silo => silo.UseDoozerGrainPrefix());
        }

        builder.Services.AddKeyedSingleton<TimeProvider, LateTimers>(TimeProviderNames.Membership)
            .AddKeyedSingleton<TimeProvider, LateTimers>(TimeProviderNames.SystemTimers);
        builder.Services.AddSingleton<ITypeConverter, UnreadableTypes>();
        BoundedGateway.AddTo(builder.Services, TransferBudget.Process);
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            CodecServices.Add(builder.Services);
        }

        if (names is not null)
        {
            builder.Services.AddSingleton(names).AddHostedService<NamePublisher>();
        }

        return builder.Build();
    }

    private string DescribeSearch()
    {
        if (settings.Attach.Count > 0)
        {
            var addresses = settings.Attach.Select(address => address.Minus(SiloSettings.RegisterOffset));
            return $"looking for its cluster at {string.Join(", ", addresses)}";
        }

        return settings.Boot is not null ? "looking for its cluster in the boot cluster" : StartupReporter.Starting;
    }

    /// <summary>
    /// Determines whether the node must first look for a cluster: it has a node list, or another node claimed the name first.
    /// </summary>
    private async Task<bool> MustJoinAsync(NodeIdentity identity, NameService? names, CancellationToken cancellationToken) =>
        IdentityRules.ChooseSource(identity.ClusterId is not null, settings.Attach.Count > 0, names is not null) switch
        {
            ClusterSource.NodeList => true,
            ClusterSource.BootCluster => !await names!.ClaimAsync(identity.Self, settings.Name.ToString(), cancellationToken),
            _ => false,
        };

    private RegisterNodeOptions CreateRegisterOptions(NodeIdentity identity, NodeJournal journal, NameService? names)
    {
        var options = new RegisterNodeOptions
        {
            Self = identity.Self,
            ClusterName = settings.ClusterName,
            ListenEndpoint = new IPEndPoint(settings.Listen!.Address, settings.RegisterPort),
            AdvertisedAddress = settings.RegisterAddress,
            HasDynamicPorts = settings.HasDynamicPorts,
            ListSetting = settings.Served?.PeersSetting ?? "-a",
            NameOf = address => HostAddress.Parse("-a", address, 0).Minus(SiloSettings.RegisterOffset).ToString(),
            CreateCluster = async cancellationToken =>
            {
                if (settings.Served is not null)
                {
                    return DataDirectory.NewClusterId();
                }

                await journal.BootstrapAsync(join: false, cancellationToken);
                return identity.ClusterId!;
            },
            Identity = settings.OrleansIdentity,
            Storage = new RecordedVotes(journal),
            Discover = names is null ? null : cancellationToken => names.FindRegistersAsync(
                settings.Attach.Count == 0 && identity.ClusterId is null ? identity.Self : default, cancellationToken),
        };
        foreach (var address in settings.Attach)
        {
            options.Attach.Add(address.ToString());
        }

        return options;
    }
}
