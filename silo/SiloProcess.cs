using System.Net;
using Doozer.Cli;
using Doozer.Silo.Boot;
using Doozer.Silo.Waiting;
using Doozer.Silo.Web;
using Orleans.Configuration;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Stores;
using Orleans.Doozer.Viewer;

namespace Doozer.Silo;

/// <summary>One doozerd process: lives of a silo, one after the other, until it is asked to stop.</summary>
internal static class SiloProcess
{
    private const int MinThreads = 4;
    private const int MaxConnections = 4096;

    /// <summary>They print stack traces when another node restarts, or when this one is stopped before it has started. Whoever called hears of it anyway,
    /// and what ends this node is told by Program and DeathWatch. The last two have a line for each question of a prober or browser.</summary>
    private static readonly string[] Repeaters =
    [
        "Orleans.Runtime.GrainCallCancellationManager", "Orleans.Runtime.GrainDirectory.ClientDirectory", "Orleans.Runtime.MembershipService.MembershipTableManager",
        "Orleans.Runtime.Silo", "Microsoft.Extensions.Hosting.Internal.Host", "Microsoft.Extensions.Diagnostics.HealthChecks", "Microsoft.AspNetCore.Antiforgery",
    ];

    /// <summary>Runs until it is asked to stop.</summary>
    /// <returns>Whether it stopped because it was asked to; false when it had to.</returns>
    public static async Task<bool> RunAsync(SiloSettings settings, CancellationToken stop)
    {
        // Probes and heartbeats must find a thread while others wait for a lock. Not more: every thread that finds nothing to do takes the
        // processor from those that have something, on a small machine from the other nodes too.
        ThreadPool.SetMinThreads(Math.Max(MinThreads, Environment.ProcessorCount), MinThreads);
        Refusal.RequireNone(settings.DataDirectory, settings.Restore is not null);
        settings.RequireUnderstood();
        foreach (var port in new[] { settings.Listen.Port, settings.SiloPort, settings.GatewayPort, settings.RegisterPort })
        {
            await FreePorts.RequireAsync(new(settings.Listen.Address, port), TimeProvider.System, stop);
        }

        // At once: it may be why the node waits for others in vain.
        foreach (var notice in settings.Notices.Concat(settings.Doubts).Concat(ProcessLimits.Doubt is { } doubt ? [doubt] : []).Concat(SecurityNotices.Of(settings, TimeProvider.System)))
        {
            Console.Error.WriteLine($"doozerd: {notice}");
        }

        using var metrics = new DoozerMetrics { Expected = new DoozerOptions().Stores };
        using var shown = new ViewerNode();
        await using var web = await WebView.StartAsync(settings, shown, logging => AddLogging(logging, SiloConfiguration.AddLogging(new ConfigurationManager(), Environment.CurrentDirectory)));
        if (await RefoundAsync(settings, stop) is { } done)
        {
            Console.Error.WriteLine($"doozerd: {done}");
        }

        while (true)
        {
            var (again, reason) = await LiveOrJoinAnewAsync(settings, metrics, shown, web, stop);
            if (reason is not null)
            {
                Console.Error.WriteLine($"doozerd: this node had to stop: {(reason.GetBaseException() is OutOfMemoryException ? ProcessLimits.OutOfMemory : reason.Message.ReplaceLineEndings(" "))}");
            }

            if (!again)
            {
                return reason is null;
            }

            shown.Pause(ViewerNode.Restarting, "the other nodes declared this node dead; it restarts");
        }
    }

    /// <summary>Makes a new cluster first, if that is asked for.</summary>
    /// <returns>What the operator should know; null when it is not.</returns>
    private static async Task<string?> RefoundAsync(SiloSettings settings, CancellationToken stop)
    {
        if (!settings.Recover && settings.Restore is null)
        {
            return null;
        }

        using var loggers = LoggerFactory.Create(logging =>
        {
            AddLogging(logging, SiloConfiguration.AddLogging(new ConfigurationManager(), Environment.CurrentDirectory));
            logging.AddFilter("Orleans.Doozer", LogLevel.Warning);
        });
        return settings.Recover ? await Recovery.RunAsync(settings, Console.IsInputRedirected ? null : Console.In, loggers, stop)
            : await Restoration.RunAsync(settings.Restore!, settings, loggers, stop);
    }

    private static async Task<(bool Again, Exception? Reason)> LiveOrJoinAnewAsync(
        SiloSettings settings, DoozerMetrics metrics, ViewerNode shown, WebView web, CancellationToken stop)
    {
        try
        {
            var (again, reason) = await LiveAsync(settings, metrics, shown, web, stop);
            return reason is not RegisterConfigurationException { IsReplaced: true } ? (again, reason)
                : throw new SettingsException(settings.DataDirectory is { } data ? await Refusal.NoteAsync(data, reason.Message) : reason.Message);
        }
        catch (RegisterConfigurationException exception) when (exception.IsReplaced && settings.DataDirectory is { } directory)
        {
            if (!JournalFile.DeleteIfEmpty(directory))
            {
                throw new SettingsException(await Refusal.NoteAsync(directory, exception.Message));
            }

            // Its disk was replaced, and before it got anything the cluster was recovered from another node.
            settings.RequireUnderstood();
            return (true, null);
        }
        catch (NameIsFreeException)
        {
            return (true, null);
        }
    }

    private static async Task<(bool Again, Exception? Reason)> LiveAsync(
        SiloSettings settings, DoozerMetrics metrics, ViewerNode shown, WebView web, CancellationToken stop)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "doozerd" });
        SiloConfiguration.AddLogging(builder.Configuration, Environment.CurrentDirectory);
        AddLogging(builder.Logging, builder.Configuration, stop);
        var doozer = new DoozerOptions();
        settings.Apply(doozer);

        using var loggers = LoggerFactory.Create(logging => AddLogging(logging, builder.Configuration));
        var fault = new NodeFault(StopSignals.Stop);
        using var identity = NodeIdentity.Open(doozer);
        await using var journal = new NodeJournal(identity, fault, metrics, loggers);
        using var names = settings.Boot is { } boot
            ? new NameService(boot with { Identity = settings.ClusterIdentity }, settings.ClusterName, TimeProvider.System, loggers.CreateLogger<NameService>()) : null;
        await using var door = new WaitingDoor(settings, identity, () => journal.Journal.IsFull, shown, settings.Attach.Count > 0
            ? $"it looks for its cluster at {string.Join(", ", settings.Attach.Select(register => register.Minus(SiloSettings.RegisterOffset)))}"
            : settings.Boot is not null ? "it looks for its cluster in the boot cluster" : "the node is starting", TimeProvider.System, text => Console.Error.WriteLine($"doozerd: {text}"));
        var beginning = new NewCluster(identity.ClusterId is null, fault, TimeProvider.System);
        var join = await MustJoinAsync(settings, identity, names, stop);
        await journal.FoundClusterAsync(join, stop);
        DeathWatch? death = null;
        var options = CreateRegisterOptions(settings, identity, journal, names);
        options.Replaced = () => death?.OnReplaced();
        options.Displaces = beginning.GiveWay;
        await using var register = new RegisterNode(options, loggers.CreateLogger<RegisterNode>());
        door.Register = register;

        // It asks the register, and so ends before it.
        await using var first = door;
        await register.StartAsync(stop);
        await identity.AdoptClusterAsync(register.ClusterId, CancellationToken.None);
        var called = beginning.AwaitCallAsync(settings, stop);

        builder.Services.AddSingleton(fault).AddSingleton(identity).AddSingleton(journal).AddSingleton(metrics);
        builder.Services.AddSingleton<DeathWatch>().AddSingleton<IFatalErrorHandler>(services => services.GetRequiredService<DeathWatch>());
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(10));
        builder.Host.UseOrleans(silo => silo
            .UseDoozerClustering(register)
            .AddIncomingGrainCallFilter<Farewell>()
            .AddDoozer(options =>
            {
                settings.Apply(options);
                options.Join = join;

                // All that a recovered cluster has is on one disk already, and the other nodes may never come.
                options.FirstVoters = ClusterLineage.IsSuccessor(register.ClusterId) ? 1 : null;
            })
            .Configure<EndpointOptions>(endpoints =>
            {
                endpoints.AdvertisedIPAddress = settings.Address;
                endpoints.SiloPort = settings.SiloPort;
                endpoints.GatewayPort = settings.GatewayPort;
                endpoints.SiloListeningEndpoint = new IPEndPoint(settings.Listen.Address, settings.SiloPort);
                endpoints.GatewayListeningEndpoint = new IPEndPoint(settings.Listen.Address, settings.GatewayPort);
            }));
        builder.Services.AddSingleton<IHostedService>(door).AddHostedService<RegisterKeeper>()
            .AddHostedService(services => ActivatorUtilities.CreateInstance<SecurityWatch>(services, settings));
        if (names is not null)
        {
            builder.Services.AddSingleton(names).AddHostedService<NameKeeper>();
        }

        AddGateway(builder, settings, register);

        await using var app = builder.Build();
        death = app.Services.GetRequiredService<DeathWatch>();
        try
        {
            await called;
            await app.StartAsync(stop);
        }
        catch (Exception cut) when (cut is OperationCanceledException or OrleansLifecycleCanceledException
            && death.HasDied && !stop.IsCancellationRequested)
        {
            // Declared dead before it had started, by a clock that is behind or for a start in the same second as the last one, which Orleans
            // cannot tell apart: the next life begins in another second, with a generation of its own.
            await Task.Delay(TimeSpan.FromSeconds(1), stop);
            return (true, fault.Reason);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            // Each part of a silo that is told to stop while it starts complains in its own way.
            return (false, fault.Reason);
        }

        var store = app.Services.GetRequiredService<IStoreNodes>().Get("default");
        beginning.Store = () => store.HasJoined ? store.Current : null;
        Announce(settings, identity, register, web);
        shown.Serve(app.Services);
        var lifetime = app.Services.GetRequiredService<IHostApplicationLifetime>();
        using (lifetime.ApplicationStopping.Register(() => shown.Pause(
            death.HasDied ? ViewerNode.Restarting : ViewerNode.Stopped, fault.Reason?.Message ?? "the node is stopping")))
        using (stop.Register(lifetime.StopApplication))
        {
            await app.WaitForShutdownAsync(CancellationToken.None);
        }

        // The host ends when one of these fails, and says so only in a log that is silenced here. While it is stopped, what they wait for is gone.
        var failure = stop.IsCancellationRequested ? null : app.Services.GetServices<IHostedService>().OfType<BackgroundService>().Select(service => service.ExecuteTask?.Exception).FirstOrDefault(found => found is not null);
        return (death.HasDied && !stop.IsCancellationRequested, fault.Reason ?? (failure is null ? null : new InvalidOperationException($"a part of it failed: {failure}")));
    }

    /// <summary>Whether the node first looks for a cluster: it was told where, or another node was first to take the cluster's name.</summary>
    private static async Task<bool> MustJoinAsync(
        SiloSettings settings, NodeIdentity identity, NameService? names, CancellationToken cancellationToken) =>
        settings.Attach.Count > 0
        || (names is not null && identity.ClusterId is null && !await names.TakeAsync(identity.Self, settings.Name.ToString(), cancellationToken));

    private static void AddGateway(WebApplicationBuilder builder, SiloSettings settings, RegisterNode register)
    {
        // The other nodes' web views ask for them as well as 'doozer status'.
        builder.Services.AddSingleton(services =>
        {
            // The stores need these words, and may be asked for them while the silo stops.
            var stores = new Lazy<IStoreNodes>(services.GetRequiredService<IStoreNodes>);
            return new NodeWords(
                () => SecurityNotices.Of(settings, TimeProvider.System)
                    .Concat(TokenNotices.Of(settings.Identity, stores.Value.Get("default")))
                    .Concat(NewCluster.NoticesOf(settings, stores.Value.Get("default")))
                    .Concat(DiskNotices.Of($"{settings.Name}", settings.DataDirectory)),
                () => register.Acceptors.Select(acceptor => acceptor.Node.Value))
            {
                FindReplaced = async cancellationToken => (await register.CountAcceptorsAsync(cancellationToken)).Replaced,
                MayGoOn = () => services.GetRequiredService<DeathWatch>().MayGoOnAsync(register),
                IsSilent = register.IsSilent,
                WhyRefused = register.WhyRefused,
                OtherClusterAt = register.OtherClusterAt,
            };
        });
        builder.Services.AddOptions<DoozerGatewayOptions>().Configure<NodeWords>((gateway, words) =>
            (gateway.Notices, gateway.MembershipKeepers) = (words.Notices, words.RegisterKeepers));
        builder.Services.AddHostedService<Rehearsal>();
        Listen(builder, settings);
    }

    /// <summary>Serves Doozer's protocol at the node's port, from the <see cref="IStoreNodes"/> of the host.</summary>
    internal static void Listen(WebApplicationBuilder builder, SiloSettings settings)
    {
        builder.Services.AddDoozerGateway(gateway =>
        {
            gateway.ReadWriteSecret = settings.ReadWriteSecret;
            gateway.ReadOnlySecret = settings.ReadOnlySecret;
        });

        // A request is read, and an answer sent, by the thread that has it: nothing here blocks, and to wake another costs more than the work.
        builder.WebHost.UseKestrelCore().UseSockets(sockets => sockets.UnsafePreferInlineScheduling = true).MindFewFiles(MaxConnections);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(settings.Listen, listen =>
        {
            ConnectionLimit.Use(listen, MaxConnections);
            if (settings.Identity is { } identity)
            {
                listen.UseTls(identity);
            }

            listen.UseDoozerGateway();
        }));
    }

    private static RegisterNodeOptions CreateRegisterOptions(
        SiloSettings settings, NodeIdentity identity, NodeJournal journal, NameService? names)
    {
        var options = new RegisterNodeOptions
        {
            Self = identity.Self,
            ClusterId = identity.ClusterId,
            ClusterName = settings.ClusterName,
            ListenEndpoint = new IPEndPoint(settings.Listen.Address, settings.RegisterPort),
            AdvertisedAddress = settings.RegisterAddress,
            NameOf = address => HostAddress.Parse("-a", address, 0).Minus(SiloSettings.RegisterOffset).ToString(),
            CreateCluster = async cancellationToken =>
            {
                await journal.FoundClusterAsync(join: false, cancellationToken);
                return identity.ClusterId!;
            },
            Identity = settings.ClusterIdentity,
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

    /// <summary>What a node writes into its log, unless its settings say something else.</summary>
    internal static void AddLogging(ILoggingBuilder logging, ConfigurationManager configuration, CancellationToken stop = default)
    {
        logging.AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "yyyy-MM-dd HH:mm:ss.fff ";
        });
        logging.Services.Configure<Microsoft.Extensions.Logging.Console.ConsoleLoggerOptions>(
            console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        logging.SetMinimumLevel(LogLevel.Warning);
        logging.AddFilter("Orleans.Doozer", LogLevel.Information);
        logging.AddFilter("Doozer", LogLevel.Information);

        // What Orleans reports as errors while a peer is down is expected here and told by our own lines. While a node stops, parts of its start may find others gone.
        logging.AddFilter("Orleans", level => level >= LogLevel.Error && !stop.IsCancellationRequested);

        foreach (var category in Repeaters)
        {
            logging.AddFilter(category, LogLevel.Critical);
        }

        logging.AddConfiguration(configuration.GetSection("Logging"));
    }

    private static void Announce(SiloSettings settings, NodeIdentity identity, RegisterNode register, WebView web)
    {
        Console.Error.WriteLine(
            $"doozerd: node {identity.Self} of cluster '{register.ClusterName}' ({register.ClusterId}) serves on {settings.Name}; "
            + (settings.DataDirectory is { } directory ? $"data in {Path.GetFullPath(directory)}" : "no data is kept on disk"));
        if (web.Notice is { } about)
        {
            Console.Error.WriteLine($"doozerd: {about}");
        }
    }
}
